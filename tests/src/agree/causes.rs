//! Runs `kraftsim diagnose` on every recorded outage: a state in which real Kafka had no leader, or a server had exited.

use std::path::Path;

use serde::Deserialize;

use super::cell::{Cell, UnpackedCell};
use super::kraftsim::Kraftsim;
use super::rehearsed::{copies, newest_record};
use crate::cli::saved_work;
use crate::recorded::golden::Phase;
use crate::recorded::lived::{self, Operation, StartNodes};
use crate::recorded::{self, ReadError};

/// The number of seeds for the unchanged nodes, and for each recovery procedure.
const SEEDS: &str = "4";

/// An outage with its diagnosis.
#[derive(Clone, Debug)]
pub struct Explained {
    pub cell: String,
    /// `phase 2`, or `end` of a cluster history.
    pub moment: String,
    /// The outcome in real Kafka: `no leader`, `exited`, `node 3 exited`.
    pub outcome: String,
    pub diagnosis: Diagnosis,
    /// Whether real Kafka had a leader after a recovery procedure.
    pub tried_for_real: bool,
}

/// The fields of `diagnose --json` that are checked here.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Diagnosis {
    pub findings: Vec<Found>,
    pub ways_out: Vec<Way>,
}

/// A finding.
#[derive(Clone, Debug, Deserialize)]
pub struct Found {
    pub cause: String,
    pub sentence: String,
}

/// A recovery procedure that was verified on copies.
#[derive(Clone, Debug, Deserialize)]
pub struct Way {
    #[serde(rename = "do")]
    pub words: String,
    pub only_if: Option<String>,
}

impl Explained {
    pub fn has_cause(&self) -> bool {
        !self.diagnosis.findings.is_empty()
    }
}

/// Diagnoses each outage in a cell of `tests/golden` or `tests/lived`.
pub fn explain(kraftsim: &Kraftsim, cell: &Cell) -> Result<Vec<Explained>, String> {
    let failed = |error: ReadError| error.to_string();
    if cell.folder().join("controllers.tar.xz").is_file() {
        let outcome: lived::Outcome =
            recorded::read(&cell.folder().join("result.json")).map_err(failed)?;
        return final_outage(kraftsim, cell, &outcome);
    }
    let unpacked = cell.unpack().map_err(failed)?;
    let phases = unpacked.outcome.phases.iter().enumerate();
    let outages = phases.filter_map(|(at, phase)| Some((at, phase, outcome_of(phase)?)));
    outages
        .map(|(at, phase, outcome)| {
            Ok(Explained {
                cell: cell.id(),
                moment: format!("phase {}", at + 1),
                outcome,
                diagnosis: of_phase(kraftsim, &unpacked, at, phase)?,
                tried_for_real: was_recovered(&unpacked, at),
            })
        })
        .collect()
}

/// What was wrong at the end of a phase; `None` where a controller was active and every server ran.
fn outcome_of(phase: &Phase) -> Option<String> {
    let ended = phase.nodes.iter().filter(|(_, node)| node.exited);
    let ended: Vec<&str> = ended.map(|(id, _)| id.as_str()).collect();
    match (phase.leader, ended.as_slice()) {
        (Some(_), []) => None,
        (_, ended) if ended.len() == phase.nodes.len() => Some("exited".to_owned()),
        (Some(_), ended) => Some(format!("node {} exited", ended.join(", "))),
        (None, _) => Some("no leader".to_owned()),
    }
}

/// Whether a recovery procedure followed this phase, and resulted in a leader with all servers running.
fn was_recovered(cell: &UnpackedCell, at: usize) -> bool {
    let next = cell.outcome.phases.get(at + 1);
    cell.spec.way_out.is_some() && next.is_some_and(|next| outcome_of(next).is_none())
}

/// The diagnosis of the directories before a phase.
pub fn of_phase(
    kraftsim: &Kraftsim,
    cell: &UnpackedCell,
    at: usize,
    phase: &Phase,
) -> Result<Diagnosis, String> {
    let base = cell.work().join(format!("phase-{}", at + 1));
    let copies = copies(&base, phase, &cell.spec.phases[at])?;
    diagnose(kraftsim, &base, copies)
}

/// The outage at the end of a cluster history; `None` if the cluster had a leader.
fn final_outage(
    kraftsim: &Kraftsim,
    cell: &Cell,
    outcome: &lived::Outcome,
) -> Result<Vec<Explained>, String> {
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
    let release = started.clone().find_map(|done| match &done.action.deed {
        Operation::Start(StartNodes { version, .. }) => version.clone(),
        _ => None,
    });
    let (work, configs) = saved_work(cell.folder(), "final");
    let configs = configs.into_iter().flat_map(|path| ["-c".to_owned(), path]);
    let release_args = ["--on".to_owned(), release.unwrap_or(spec.version)];
    let diagnosis = diagnose(kraftsim, work.path(), configs.chain(release_args).collect())?;
    Ok(vec![Explained {
        cell: cell.id(),
        moment: "end".to_owned(),
        outcome: "no leader".to_owned(),
        diagnosis,
        tried_for_real: false,
    }])
}

fn diagnose(kraftsim: &Kraftsim, base: &Path, copies: Vec<String>) -> Result<Diagnosis, String> {
    let mut arguments = ["diagnose", "--json", "--seeds", SEEDS]
        .map(str::to_owned)
        .to_vec();
    arguments.extend(copies);
    if let Some(now) = newest_record(base) {
        arguments.extend(["--now".to_owned(), now]);
    }
    let answer = kraftsim.ask(&arguments);
    let text = String::from_utf8_lossy(&answer.out).replace(&base.display().to_string(), "");
    serde_json::from_str(&text)
        .map_err(|error| format!("exit {:?}, {error}: {}", answer.exit, answer.complaint))
}
