//! Describes the phases of a rehearsal. A phase is the initial start of the cluster, or one upgrade step.

use engine::describe::nodes;
use itertools::join;
use rehearse::{CrashPoint, PhaseOutcome, Plan, QuorumFacts, Step, describe_releases, level_name};

/// Describes a phase by its step. `step` is `None` for the initial start.
pub(in crate::command) fn phase(plan: &Plan, step: Option<&Step>) -> String {
    let Some(step) = step else {
        let releases = plan.nodes.iter();
        let releases = releases.map(|node| (node.config.node_id(), node.release));
        let late_joiners = plan.joins_later();
        let suffix = late_joiners
            .first()
            .map(|_| format!(", without {}", nodes(&late_joiners)));
        let running = plan.running_nodes();
        let ids = plan.nodes.iter().map(|node| node.config.node_id());
        let started: Vec<_> = ids
            .filter(|id| !running.contains(id) && !late_joiners.contains(id))
            .collect();
        let action = match (running.is_empty(), started.is_empty()) {
            (true, _) => "start".to_owned(),
            (false, true) => "keep running".to_owned(),
            (false, false) => format!("start {}", nodes(&started)),
        };
        return format!(
            "{action} on {}{}",
            describe_releases(&releases.collect()),
            suffix.unwrap_or_default()
        );
    };
    step.to_string()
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
    let version = |facts: &QuorumFacts| {
        facts.metadata_version.map_or_else(
            || "unknown".to_owned(),
            |level| level_name("metadata.version", level),
        )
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
    push_change(
        "voters",
        previous.map(|facts| join(&facts.voters, ", ")),
        join(&current.voters, ", "),
    );
    Some(parts.join("; "))
}
