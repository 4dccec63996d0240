//! Steps, losses and numbers of runs in words.

use std::fmt;

use records::NodeId;
use rehearse::{
    CrashPoint, Loss, LossCause, PhaseOutcome, Plan, QuorumFacts, Step, Timings, level_name, on,
    sequence,
};

/// A phase by what happens in it: `None` is the first start.
pub(in crate::command) fn phase(plan: &Plan, step: Option<&Step>) -> String {
    let Some(step) = step else {
        let releases = plan.nodes.iter();
        let releases = releases.map(|node| (node.config.node_id(), node.release));
        return format!("start on {}", on(&releases.collect()));
    };
    step.to_string()
}

/// `node 1`, `nodes 1 and 2`, `nodes 1, 2 and 3`.
pub(in crate::command) fn nodes(ids: &[NodeId]) -> String {
    engine::describe::nodes(ids)
}

/// ` in each of 32 timings`, ` in 7 of 32 timings`, or nothing for a single run.
pub(in crate::command) fn times(count: usize, timings: &Timings) -> String {
    match timings.count() {
        1 => String::new(),
        all if count == all => format!(" in each of {all} {}", unit(timings)),
        all => format!(" in {count} of {all} {}", unit(timings)),
    }
}

/// What the runs of a plan differ in.
pub(in crate::command) fn unit(timings: &Timings) -> &'static str {
    let mut runs = timings.endings.iter().flat_map(|ending| &ending.runs);
    if runs.any(|run| run.crash.is_some()) {
        "runs"
    } else {
        "timings"
    }
}

/// Records that are gone in some run, with all who lead without them.
#[derive(PartialEq)]
pub(in crate::command) struct LostRange {
    offsets: (i64, i64),
    epoch: i32,
    held_by: Vec<NodeId>,
    leaders: Vec<NodeId>,
}

impl LostRange {
    /// Adds a loss to those that are known.
    pub(in crate::command) fn add(ranges: &mut Vec<LostRange>, loss: &Loss) {
        let same = |range: &&mut LostRange| {
            (range.offsets, range.epoch, &range.held_by)
                == (loss.offsets, loss.epoch, &loss.held_by)
        };
        if ranges.iter_mut().find(same).is_none() {
            ranges.push(LostRange {
                offsets: loss.offsets,
                epoch: loss.epoch,
                held_by: loss.held_by.clone(),
                leaders: Vec::new(),
            });
        }
        let range = ranges.iter_mut().find(same).expect("it was just added");
        if let LossCause::NotOnLeader(leader) = loss.cause
            && !range.leaders.contains(&leader)
        {
            range.leaders.push(leader);
            range.leaders.sort_unstable();
        }
    }
}

impl fmt::Display for LostRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (from, to) = self.offsets;
        let (offsets, verb, them) = if from == to {
            (format!("offset {from}"), "is", "it")
        } else {
            (format!("offsets {from} to {to}"), "are", "them")
        };
        let holders = nodes(&self.held_by);
        write!(
            f,
            "{holders}'s {offsets} of epoch {} {verb} gone: ",
            self.epoch
        )?;
        match self.leaders.as_slice() {
            [] => f.write_str("the log was cut, and nobody leads"),
            leaders => {
                let names: Vec<String> = leaders.iter().map(ToString::to_string).collect();
                write!(f, "node {} leads without {them}", names.join(" or "))
            }
        }
    }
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

/// What is finalized and who votes, as far as it is not as it was.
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
