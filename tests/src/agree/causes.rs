//! Why nothing worked: what `kraftsim diagnose` says of every moment in which real Kafka had no leader, or in which a
//! server had ended by itself.

use std::path::Path;

use serde::Deserialize;

use super::cell::{Cell, UnpackedCell};
use super::kraftsim::Kraftsim;
use super::rehearsed::{copies, newest_record};
use crate::cli::saved_work;
use crate::recorded::golden::Phase;
use crate::recorded::lived::{self, Deed, StartNodes};
use crate::recorded::{self, ReadError};

/// So many timings are tried of the nodes as they are, and of each way out.
const SEEDS: &str = "4";

/// A moment without a leader, or with a server that had ended, and what is said of it.
#[derive(Clone, Debug)]
pub struct Explained {
    pub cell: String,
    /// `phase 2`, or `end` of a lived-in cluster.
    pub moment: String,
    /// What real Kafka came to: `no leader`, `exited`, `node 3 exited`.
    pub outcome: String,
    pub diagnosis: Diagnosis,
    /// Whether real Kafka had a leader after a way out was taken.
    pub tried_for_real: bool,
}

/// What `diagnose --json` prints, as far as it is looked at here.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Diagnosis {
    pub findings: Vec<Found>,
    pub ways_out: Vec<Way>,
}

/// Something that is wrong.
#[derive(Clone, Debug, Deserialize)]
pub struct Found {
    pub cause: String,
    pub sentence: String,
}

/// What helps, as tried on copies.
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

/// What is said of each such moment of a cell of `tests/golden` or `tests/lived`.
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

/// Whether a way out was taken after this phase, and led to a leader with all its servers.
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

/// A lived-in cluster that had no leader in the end.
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
        Deed::Start(StartNodes { version, .. }) => version.clone(),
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
