//! The three answers with which a diagnosis begins: what the metadata records, what the simulation predicts, and which copies agree.

use std::collections::BTreeSet;

use engine::describe::counted;
use itertools::join;
use records::NodeId;
use serde::Serialize;
use serde_json::{Value, json};

use super::{Inputs, Problem, ProblemKind, Status};
use crate::diagnose::{Assumption, Cause};
use crate::lists::agreeing;
use crate::messages::{Agreement, BrokerStart};
use crate::serial::numbers;
use crate::text::partition_list;
use crate::{Plan, PlannedNode, RunResults};

/// One of the three lines that sum up a verdict.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Answer {
    /// `Now`, `After a start` or `Compared`.
    #[serde(skip)]
    pub label: &'static str,
    pub status: Status,
    pub text: String,
}

/// An answer that needs no simulation.
#[derive(Clone, Debug)]
pub(super) struct Observation {
    pub(super) answer: Answer,
    /// Its further keys in `--json`.
    pub(super) facts: Value,
}

impl Observation {
    fn new(label: &'static str, is_warning: bool, text: String, facts: Value) -> Self {
        let status = if is_warning {
            Status::Warning
        } else {
            Status::Passed
        };
        let answer = Answer {
            label,
            status,
            text,
        };
        Observation { answer, facts }
    }
}

/// What the newest metadata log records.
pub(super) fn recorded(inputs: &Inputs) -> Observation {
    let recorded = &inputs.inventory.recorded;
    let (fenced, voters) = (
        Vec::from_iter(recorded.fenced.clone()),
        &recorded.missing_voters,
    );
    let as_of = recorded
        .dates
        .time_ms
        .map(|ms| scenario::moment::format(ms - ms % 1000));
    let offset = recorded.end.map_or(0, |(_, offset)| offset);
    let facts = json!({
        "as_of": as_of,
        "node": recorded.end.map(|(node, _)| node.0),
        "offset": offset,
        "fenced_brokers": numbers(&fenced),
        "leaderless_partitions": recorded.leaderless,
        "missing_voters": numbers(voters),
    });

    let are = |noun, ids: &[NodeId]| {
        format!("{} {}", listed(noun, ids), agreeing(ids.len(), "is", "are"))
    };
    let partitions = match recorded.leaderless.len() {
        0 => "no partition lacks a leader".to_owned(),
        1 => "1 partition has no leader".to_owned(),
        count => format!("{count} partitions have no leader"),
    };
    let brokers = match fenced.len() {
        0 => "no broker is".to_owned(),
        _ => are("broker", &fenced),
    };
    let time = as_of.unwrap_or(format!("offset {offset}"));
    let mut text = match recorded.end {
        Some(_) => format!("as of {time}, {brokers} fenced, and {partitions}"),
        None => "no given metadata log has a record".to_owned(),
    };
    if !voters.is_empty() {
        text = format!("{text}; {} not given", are("voter", voters));
    }

    // Fenced brokers and offline partitions are normal if the given brokers were stopped.
    let is_stopped = |id: &NodeId| inputs.has_node(*id) && !inputs.is_live_copy(*id);
    let is_unexpected = !voters.is_empty()
        || !fenced.iter().all(is_stopped)
        || inputs.is_live && !recorded.leaderless.is_empty();
    Observation::new("Now", is_unexpected, text, facts)
}

/// Names a few nodes, and counts more.
fn listed(noun: &str, ids: &[NodeId]) -> String {
    match ids.len() {
        1 => format!("{noun} {}", ids[0]),
        ..=6 => format!("{noun}s {}", join(ids, ", ")),
        count => counted(count as u64, noun),
    }
}

/// Which of the given copies agree.
pub(super) fn compared(inputs: &Inputs) -> Observation {
    let (agreeing_logs, other_logs) = inputs.inventory.agreeing_logs();
    let (mut agreeing, mut differing, mut uncompared) = (Vec::new(), Vec::new(), Vec::new());
    for (name, agreement) in inputs.inventory.partitions.agreement() {
        match agreement {
            Agreement::Agree => agreeing.push(name),
            Agreement::Differ => differing.push(name),
            Agreement::NotCompared => uncompared.push(name),
        }
    }
    let facts = json!({
        "agreeing_logs": numbers(&agreeing_logs),
        "other_logs": numbers(&other_logs),
        "agreeing_partitions": agreeing,
        "differing_partitions": differing,
        "uncompared_partitions": uncompared,
    });

    let logs = match (agreeing_logs.as_slice(), other_logs.as_slice()) {
        ([], [] | [_]) => "no metadata logs could be compared".to_owned(),
        ([], _) => "no two metadata logs are known to agree".to_owned(),
        (ids, []) => format!("the metadata logs of {} agree", listed("node", ids)),
        (ids, others) => format!(
            "the metadata logs of {} agree, which is not shown for {}",
            listed("node", ids),
            listed("node", others)
        ),
    };
    let mut partitions = Vec::new();
    if !differing.is_empty() {
        partitions.push(format!(
            "the replicas of {} differ",
            partition_list(&differing)
        ));
    }
    match agreeing.len() {
        0 => {}
        count if partitions.is_empty() => partitions.push(format!(
            "the replicas of {} agree with each other",
            counted(count as u64, "partition")
        )),
        count => partitions.push(format!("those of {count} agree")),
    }
    match uncompared.len() {
        _ if partitions.is_empty() => partitions.push("no replicas could be compared".to_owned()),
        0 => {}
        count => partitions.push(format!("{count} could not be compared")),
    }
    let text = format!("{logs}; {}", partitions.join(", "));

    let log_count = other_logs.len() + agreeing_logs.len();
    let has_difference = !differing.is_empty() || log_count > 1 && !other_logs.is_empty();
    Observation::new("Compared", has_difference, text, facts)
}

/// The partitions and brokers that can stay down after a start, as the keys in `--json`.
pub(super) fn after_start(
    plan: &Plan,
    results: &RunResults,
    problems: &[Problem],
    start: &BrokerStart,
) -> Value {
    let (mut offline, mut down) = (BTreeSet::new(), BTreeSet::new());
    for phase in results.last_phases() {
        offline.extend(phase.audit.brokers.offline_at_end.iter().cloned());
        down.extend(&phase.audit.brokers.down_at_end);
    }
    let down = Vec::from_iter(down);
    if plan.steps.is_empty() {
        offline.extend(start.may_stay_offline(&down));
    }
    // These brokers run in the simulation, although damaged files, addresses or other settings can stop the real ones.
    let mut uncertain = start.uncertain_brokers();
    // The simulation takes a wrong port for a forwarded one, and then brokers reach a voter that real ones may not. Nor does it
    // bind the ports of brokers or connect them to each other, so only a finding shows such a mistake.
    if problems.iter().any(|problem| match &problem.kind {
        ProblemKind::Assumption(Assumption::VoterAddresses { .. }) => true,
        ProblemKind::Fault(finding) => {
            matches!(finding.cause, Cause::OtherAddress | Cause::Configuration)
        }
        _ => false,
    }) {
        uncertain.extend(plan.brokers().map(PlannedNode::id));
    }
    uncertain.retain(|id| !down.contains(id));
    json!({
        "offline_partitions": offline,
        "brokers_down": numbers(&down),
        "uncertain_brokers": numbers(&uncertain),
    })
}
