//! Runs `kraftsim diagnose` on every recorded outage: a state in which real Kafka had no leader, or a server had exited.

use std::path::Path;

use serde::Deserialize;

use super::cell::{Cell, UnpackedCell};
use super::kraftsim::Kraftsim;
use super::rehearsed::{newest_record_time, node_args};
use crate::cli::unpack_saved;
use crate::recorded::golden::Phase;
use crate::recorded::lived::{self, Operation, StartNodes};
use crate::recorded::{self, ReadError};

/// The number of seeds for the unchanged nodes, and for each recovery procedure.
const SEEDS: &str = "4";

/// An outage with its diagnosis.
#[derive(Clone, Debug)]
pub struct DiagnosedOutage {
    pub cell: String,
    /// `phase 2`, or `end` of a cluster history.
    pub moment: String,
    /// The outcome in real Kafka: `no leader`, `exited`, `node 3 exited`.
    pub outcome: String,
    pub diagnosis: Diagnosis,
    /// Whether real Kafka had a leader after a recovery procedure.
    pub recovered_in_kafka: bool,
}

/// The fields of `diagnose --json` that are checked here.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Diagnosis {
    pub findings: Vec<Finding>,
    pub ways_out: Vec<Procedure>,
}

/// A finding.
#[derive(Clone, Debug, Deserialize)]
pub struct Finding {
    pub cause: String,
    pub sentence: String,
}

/// A recovery procedure that was verified on copies.
#[derive(Clone, Debug, Deserialize)]
pub struct Procedure {
    #[serde(rename = "do")]
    pub words: String,
    pub only_if: Option<String>,
}

impl DiagnosedOutage {
    pub fn has_cause(&self) -> bool {
        !self.diagnosis.findings.is_empty()
    }
}

/// Diagnoses each outage in a cell of `tests/golden` or `tests/lived`.
pub fn explain(kraftsim: &Kraftsim, cell: &Cell) -> Result<Vec<DiagnosedOutage>, String> {
    let failed = |error: ReadError| error.to_string();
    if cell.folder().join("controllers.tar.xz").is_file() {
        let outcome: lived::Outcome =
            recorded::read(&cell.folder().join("result.json")).map_err(failed)?;
        return final_outage(kraftsim, cell, &outcome);
    }
    let unpacked = cell.unpack().map_err(failed)?;
    let phases = unpacked.outcome.phases.iter().enumerate();
    let outages = phases.filter_map(|(at, phase)| Some((at, phase, outage_of(phase)?)));
    outages
        .map(|(at, phase, outcome)| {
            Ok(DiagnosedOutage {
                cell: cell.id(),
                moment: format!("phase {}", at + 1),
                outcome,
                diagnosis: diagnose_phase(kraftsim, &unpacked, at, phase)?,
                recovered_in_kafka: was_recovered(&unpacked, at),
            })
        })
        .collect()
}

/// What was wrong at the end of a phase; `None` where a controller was active and every server ran.
fn outage_of(phase: &Phase) -> Option<String> {
    let exited = phase.nodes.iter().filter(|(_, node)| node.exited);
    let exited: Vec<&str> = exited.map(|(id, _)| id.as_str()).collect();
    match (phase.leader, exited.as_slice()) {
        (Some(_), []) => None,
        (_, exited) if exited.len() == phase.nodes.len() => Some("exited".to_owned()),
        (Some(_), exited) => Some(format!("node {} exited", exited.join(", "))),
        (None, _) => Some("no leader".to_owned()),
    }
}

/// Whether a recovery procedure followed this phase, and resulted in a leader with all servers running.
fn was_recovered(cell: &UnpackedCell, at: usize) -> bool {
    let next = cell.outcome.phases.get(at + 1);
    cell.spec.way_out.is_some() && next.is_some_and(|next| outage_of(next).is_none())
}

/// The diagnosis of the directories before a phase.
pub fn diagnose_phase(
    kraftsim: &Kraftsim,
    cell: &UnpackedCell,
    at: usize,
    phase: &Phase,
) -> Result<Diagnosis, String> {
    let base = cell.work().join(format!("phase-{}", at + 1));
    let node_args = node_args(&base, phase, &cell.spec.phases[at])?;
    diagnose(kraftsim, &base, node_args)
}

/// The outage at the end of a cluster history; `None` if the cluster had a leader.
fn final_outage(
    kraftsim: &Kraftsim,
    cell: &Cell,
    outcome: &lived::Outcome,
) -> Result<Vec<DiagnosedOutage>, String> {
    if outcome
        .actions
        .last()
        .is_none_or(|last| last.leader.is_some())
    {
        return Ok(Vec::new());
    }
    let spec: lived::Spec = recorded::read(&cell.folder().join("spec.json"))
        .map_err(|error: ReadError| error.to_string())?;
    let started = outcome.actions.iter().rev();
    let release = started
        .clone()
        .find_map(|done| match &done.action.operation {
            Operation::Start(StartNodes { version, .. }) => version.clone(),
            _ => None,
        });
    let (work, configs) = unpack_saved(cell.folder(), "final");
    let configs = configs.into_iter().flat_map(|path| ["-c".to_owned(), path]);
    let release_args = ["--on".to_owned(), release.unwrap_or(spec.version)];
    let diagnosis = diagnose(kraftsim, work.path(), configs.chain(release_args).collect())?;
    Ok(vec![DiagnosedOutage {
        cell: cell.id(),
        moment: "end".to_owned(),
        outcome: "no leader".to_owned(),
        diagnosis,
        recovered_in_kafka: false,
    }])
}

fn diagnose(kraftsim: &Kraftsim, base: &Path, node_args: Vec<String>) -> Result<Diagnosis, String> {
    let mut arguments = ["diagnose", "--json", "--seeds", SEEDS]
        .map(str::to_owned)
        .to_vec();
    arguments.extend(node_args);
    if let Some(now) = newest_record_time(base) {
        arguments.extend(["--now".to_owned(), now]);
    }
    let answer = kraftsim.ask(&arguments);
    let text = String::from_utf8_lossy(&answer.out).replace(&base.display().to_string(), "");
    serde_json::from_str(&text)
        .map_err(|error| format!("exit {:?}, {error}: {}", answer.exit, answer.stderr_tail))
}
