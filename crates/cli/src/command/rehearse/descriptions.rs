//! Descriptions of steps and their results.

use engine::describe::nodes;
use rehearse::{
    CrashPoint, PhaseOutcome, Plan, QuorumFacts, Step, describe_releases, level_name, sequence,
};

/// Describes a phase by its step. `None` is the first start.
pub(in crate::command) fn phase(plan: &Plan, step: Option<&Step>) -> String {
    let Some(step) = step else {
        let releases = plan.nodes.iter();
        let releases = releases.map(|node| (node.config.node_id(), node.release));
        let later = plan.joins_later();
        let without = later
            .first()
            .map(|_| format!(", without {}", nodes(&later)));
        return format!(
            "start on {}{}",
            describe_releases(&releases.collect()),
            without.unwrap_or_default()
        );
    };
    step.to_string()
}

/// Where a process was killed.
pub(in crate::command) fn crash(point: CrashPoint) -> String {
    match point {
        CrashPoint::Disk { node, nth } => format!("node {node} before its disk operation {nth}"),
        CrashPoint::Message { node, at } => {
            format!("node {node} when a message arrives there after {at}")
        }
    }
}

/// The finalized features and the voters, if they differ from the previous phase.
pub(in crate::command) fn facts(
    before: Option<&PhaseOutcome>,
    now: &QuorumFacts,
) -> Option<String> {
    let before = before.and_then(|phase| phase.facts.as_ref());
    if before == Some(now) {
        return None;
    }
    let version = |facts: &QuorumFacts| {
        facts.metadata_version.map_or_else(
            || "unknown".to_owned(),
            |level| level_name("metadata.version", level),
        )
    };
    let mut parts = Vec::new();
    let mut part = |name: &str, was: Option<String>, is: String| match was {
        Some(was) if was == is => {}
        Some(was) => parts.push(format!("{name} {was} → {is}")),
        None => parts.push(format!("{name} {is}")),
    };
    part("metadata.version", before.map(version), version(now));
    let mut names = vec!["kraft.version"];
    let known = before.into_iter().chain([now]);
    for name in known.flat_map(|facts| facts.features.keys()) {
        if !names.contains(&name.as_str()) {
            names.push(name);
        }
    }
    for name in names {
        let level = |facts: &QuorumFacts| facts.level(name).to_string();
        part(name, before.map(level), level(now));
    }
    part(
        "voters",
        before.map(|facts| sequence(&facts.voters)),
        sequence(&now.voters),
    );
    Some(parts.join("; "))
}
