//! Runs `kraftsim diagnose` on every recorded outage: a state in which real Kafka had no leader, or a server had exited.

use std::path::Path;

use serde::Deserialize;

use super::case::{RecordedCase, UnpackedCase};
use super::kraftsim::Kraftsim;
use super::phases::{newest_record_time, node_args};
use crate::cli::unpack_saved;
use crate::recorded::golden::Phase;
use crate::recorded::histories::{self, Operation, StartNodes};
use crate::recorded::{self, ReadError};

/// The number of seeds with which `diagnose` simulates the outage and each recovery procedure.
const SEED_COUNT: &str = "4";

#[derive(Clone, Debug)]
pub struct DiagnosedOutage {
    pub case_id: String,
    /// When the outage occurred: `phase N` of a case in `tests/kafka-recordings/restarts`, or the `end` of a cluster history in `tests/kafka-recordings/histories`.
    pub stage: String,
    /// The outcome in real Kafka: `no leader`, `exited` (all servers), or for example `node 3 exited`.
    pub outcome: String,
    pub diagnosis: Diagnosis,
    /// Whether real Kafka had a leader after a recovery procedure.
    pub recovered_in_kafka: bool,
}

/// The fields of `diagnose --json` that the tests check.
#[derive(Clone, Debug, Default, Deserialize)]
pub struct Diagnosis {
    pub findings: Vec<Finding>,
    pub procedures: Vec<Procedure>,
}

/// A diagnosed cause, with a one-sentence explanation.
#[derive(Clone, Debug, Deserialize)]
pub struct Finding {
    pub cause: String,
    pub description: String,
}

/// A recovery procedure that was verified on copies of the log directories.
#[derive(Clone, Debug, Deserialize)]
pub struct Procedure {
    #[serde(rename = "do")]
    pub description: String,
    /// A precondition that the operator must check first.
    pub only_if: Option<String>,
}

impl DiagnosedOutage {
    pub fn has_cause(&self) -> bool {
        !self.diagnosis.findings.is_empty()
    }
}

/// Diagnoses each outage in a case of `tests/kafka-recordings/restarts` (server runs, called phases) or of `tests/kafka-recordings/histories` (a cluster history).
pub fn diagnose_outages(
    kraftsim: &Kraftsim,
    case: &RecordedCase,
) -> Result<Vec<DiagnosedOutage>, String> {
    let to_message = |error: ReadError| error.to_string();
    if case.folder().join("controllers.tar.xz").is_file() {
        let outcome: histories::Outcome =
            recorded::read(&case.folder().join("result.json")).map_err(to_message)?;
        return final_outage(kraftsim, case, &outcome);
    }
    let unpacked = case.unpack().map_err(to_message)?;
    let phases = unpacked.outcome.phases.iter().enumerate();
    let outages = phases.filter_map(|(index, phase)| Some((index, phase, outage_of(phase)?)));
    outages
        .map(|(index, phase, outcome)| {
            Ok(DiagnosedOutage {
                case_id: case.id(),
                stage: format!("phase {}", index + 1),
                outcome,
                diagnosis: diagnose_phase(kraftsim, &unpacked, index, phase)?,
                recovered_in_kafka: recovered_after(&unpacked, index),
            })
        })
        .collect()
}

/// Describes the outage at the end of a phase; `None` if there was a leader and no server exited.
fn outage_of(phase: &Phase) -> Option<String> {
    let exited_nodes = phase.nodes.iter().filter(|(_, node)| node.exited);
    let exited_nodes: Vec<&str> = exited_nodes.map(|(id, _)| id.as_str()).collect();
    match (phase.leader, exited_nodes.as_slice()) {
        (Some(_), []) => None,
        (_, exited_nodes) if exited_nodes.len() == phase.nodes.len() => Some("exited".to_owned()),
        (Some(_), exited_nodes) => Some(format!("node {} exited", exited_nodes.join(", "))),
        (None, _) => Some("no leader".to_owned()),
    }
}

/// Whether a recovery procedure followed this phase, and resulted in a leader with all servers running.
fn recovered_after(case: &UnpackedCase, index: usize) -> bool {
    let next = case.outcome.phases.get(index + 1);
    case.spec.recovery_procedure.is_some() && next.is_some_and(|next| outage_of(next).is_none())
}

/// Runs `diagnose` on the log directories as they were before the phase at `index`.
pub fn diagnose_phase(
    kraftsim: &Kraftsim,
    case: &UnpackedCase,
    index: usize,
    phase: &Phase,
) -> Result<Diagnosis, String> {
    let base = case.work_dir().join(format!("phase-{}", index + 1));
    let node_args = node_args(&base, phase, &case.spec.phases[index])?;
    diagnose(kraftsim, &base, node_args)
}

/// The outage at the end of a cluster history; empty if the cluster had a leader.
fn final_outage(
    kraftsim: &Kraftsim,
    case: &RecordedCase,
    outcome: &histories::Outcome,
) -> Result<Vec<DiagnosedOutage>, String> {
    if outcome
        .actions
        .last()
        .is_none_or(|last| last.leader.is_some())
    {
        return Ok(Vec::new());
    }
    let spec: histories::Spec = recorded::read(&case.folder().join("spec.json"))
        .map_err(|error: ReadError| error.to_string())?;
    let release = outcome
        .actions
        .iter()
        .rev()
        .find_map(|entry| match &entry.action.operation {
            Operation::Start(StartNodes { version, .. }) => version.clone(),
            _ => None,
        });
    let (temp, configs) = unpack_saved(case.folder(), "final");
    let configs = configs.into_iter().flat_map(|path| ["-c".to_owned(), path]);
    let release_args = ["--on".to_owned(), release.unwrap_or(spec.version)];
    let diagnosis = diagnose(kraftsim, temp.path(), configs.chain(release_args).collect())?;
    Ok(vec![DiagnosedOutage {
        case_id: case.id(),
        stage: "end".to_owned(),
        outcome: "no leader".to_owned(),
        diagnosis,
        recovered_in_kafka: false,
    }])
}

fn diagnose(kraftsim: &Kraftsim, base: &Path, node_args: Vec<String>) -> Result<Diagnosis, String> {
    let mut arguments = [
        "diagnose", "--json", "--assume", "stopped", "--seeds", SEED_COUNT,
    ]
    .map(str::to_owned)
    .to_vec();
    arguments.extend(node_args);
    if let Some(now) = newest_record_time(base) {
        arguments.extend(["--now".to_owned(), now]);
    }
    let output = kraftsim.run(&arguments);
    let text = String::from_utf8_lossy(&output.out).replace(&base.display().to_string(), "");
    serde_json::from_str(&text)
        .map_err(|error| format!("exit {:?}, {error}: {}", output.exit, output.stderr_tail))
}
