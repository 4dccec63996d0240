//! Describes the phases of a rehearsal. A phase is the initial start of the cluster, or one upgrade step.

use engine::describe::nodes;
use itertools::join;
use rehearse::{CrashPoint, PhaseOutcome, Plan, QuorumFacts, describe_releases, level_name};

/// Describes a phase by its step. Phase 0 is the initial start.
pub(super) fn phase(plan: &Plan, index: usize) -> String {
    if index > 0 {
        return plan.steps[index - 1].to_string();
    }
    let releases = plan.nodes.iter();
    let releases = releases.map(|node| (node.config.node_id(), node.release));
    let (late_joiners, running) = (plan.joins_later(), plan.running_nodes());
    let mut started: Vec<_> = releases.clone().map(|(id, _)| id).collect();
    started.retain(|id| !running.contains(id) && !late_joiners.contains(id));
    let action = match (running.is_empty(), started.is_empty()) {
        (true, _) => "start".to_owned(),
        (false, true) => "keep running".to_owned(),
        (false, false) => format!("start {}", nodes(&started)),
    };
    let text = format!("{action} on {}", describe_releases(&releases.collect()));
    if late_joiners.is_empty() {
        return text;
    }
    format!("{text}, without {}", nodes(&late_joiners))
}

pub(in crate::command) fn crash_point(point: CrashPoint) -> String {
    match point {
        CrashPoint::Disk { node, nth } => format!("node {node} before its disk operation {nth}"),
        CrashPoint::Message { node, at } => {
            format!("node {node} when a message arrives there after {at}")
        }
    }
}

/// Describes how the finalized features and the voters changed since the previous phase. Returns `None` if they did not.
pub(in crate::command) fn quorum_changes(
    previous: Option<&PhaseOutcome>,
    current: &QuorumFacts,
) -> Option<String> {
    let previous = previous.and_then(|phase| phase.facts.as_ref());
    if previous == Some(current) {
        return None;
    }
    let version = |facts: &QuorumFacts| match facts.metadata_version {
        Some(level) => level_name("metadata.version", level),
        None => "unknown".to_owned(),
    };
    let mut parts = Vec::new();
    let mut push_change = |name: &str, old: Option<String>, new: String| match old {
        Some(old) if old == new => {}
        Some(old) => parts.push(format!("{name} {old} → {new}")),
        None => parts.push(format!("{name} {new}")),
    };
    push_change("metadata.version", previous.map(version), version(current));
    let mut names = vec!["kraft.version"];
    let states = previous.into_iter().chain([current]);
    for name in states.flat_map(|facts| facts.features.keys()) {
        if !names.contains(&name.as_str()) {
            names.push(name);
        }
    }
    for name in names {
        let level = |facts: &QuorumFacts| facts.level(name).to_string();
        push_change(name, previous.map(level), level(current));
    }
    let voters = |facts: &QuorumFacts| join(&facts.voters, ", ");
    push_change("voters", previous.map(voters), voters(current));
    Some(parts.join("; "))
}
