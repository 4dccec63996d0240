//! Formats losses and numbers of runs for output.

use std::collections::BTreeSet;
use std::fmt;

use engine::describe::{counted, nodes};
use itertools::join;
use records::NodeId;

use crate::diagnose::Assumption;
use crate::inventory::MAX_NAMED_LOSSES;
use crate::lists::find_or_push;
use crate::{Loss, LossCause, MessageLoss, RunResults, UnknownReplica};

/// An internal topic has 50 partitions, which are usually lost together.
const MAX_INTERNAL_LOSSES: usize = 8;

const MAX_HEADLINE_CHARS: usize = 160;

/// Returns the first candidate that fits into the headline, followed by `suffix`. If none fits, the last one is truncated.
pub(super) fn fit_headline(candidates: &[String], suffix: &str) -> String {
    let max_chars = MAX_HEADLINE_CHARS.saturating_sub(suffix.chars().count());
    if let Some(fitting) = candidates
        .iter()
        .find(|text| text.chars().count() <= max_chars)
    {
        return format!("{fitting}{suffix}");
    }
    let last = candidates.last().map_or("", String::as_str);
    let start: String = last.chars().take(max_chars.saturating_sub(1)).collect();
    let words = &start[..start.rfind(' ').unwrap_or(start.len())];
    format!("{words} …{suffix}")
}

pub(super) fn describe_assumption(assumption: &Assumption) -> String {
    let description = match assumption {
        // The report lists each unchecked part on its own line.
        Assumption::Deployment { .. } => {
            "the parts of the deployment that are not checked do no harm".to_owned()
        }
        _ => assumption.to_string(),
    };
    format!(
        "it is assumed that {description}; if so, confirm it with {}",
        assumption.option()
    )
}

pub(super) fn unknown_logs(ids: &[NodeId]) -> String {
    format!(
        "a loss cannot be ruled out: the files of {} may hold records that the cluster lacks",
        nodes(ids)
    )
}

pub(super) fn unknown_replicas(replicas: &[UnknownReplica]) -> String {
    let names = BTreeSet::from_iter(replicas.iter().map(|replica| replica.partition.clone()));
    let ids = BTreeSet::from_iter(replicas.iter().map(|replica| replica.node));
    format!(
        "a loss cannot be ruled out: the files of {} may hold messages of {} that the cluster lacks",
        nodes(&Vec::from_iter(ids)),
        crate::text::partition_list(&Vec::from_iter(names))
    )
}

pub(super) fn unknown_version(locations: &[String]) -> String {
    let lines = join(locations, ", ");
    format!("the path has no `version` line, and the meaning of {lines} depends on it")
}

/// Formats a number of runs as ` in each of 32 seeds` or ` in 7 of 32 seeds`. The text is empty if there is only one run.
pub(super) fn frequency(count: usize, results: &RunResults) -> String {
    match results.count() {
        1 => String::new(),
        all if count == all => format!(" in each of {all} {}", run_noun(results)),
        all => format!(" in {count} of {all} {}", run_noun(results)),
    }
}

/// The plural noun for counting the runs of a plan: `seeds`, or `runs` if they also differ in their crash points.
pub fn run_noun(results: &RunResults) -> &'static str {
    let mut runs = results.groups.iter().flat_map(|group| &group.runs);
    if runs.any(|run| run.crash.is_some()) {
        "runs"
    } else {
        "seeds"
    }
}

/// A range of records that is lost in some run. `leaders` are the nodes that lack it and became leader in such a run.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LostRange {
    offsets: (i64, i64),
    epoch: i32,
    held_by: Vec<NodeId>,
    leaders: BTreeSet<NodeId>,
}

impl LostRange {
    pub(crate) fn add(ranges: &mut Vec<LostRange>, loss: &Loss) {
        let new = LostRange {
            offsets: loss.offsets,
            epoch: loss.epoch,
            held_by: loss.held_by.clone(),
            leaders: BTreeSet::new(),
        };
        let range = find_or_push(ranges, new, |range, new| {
            (range.offsets, range.epoch, &range.held_by) == (new.offsets, new.epoch, &new.held_by)
        });
        if let LossCause::NotOnLeader(leader) = loss.cause {
            range.leaders.insert(leader);
        }
    }
}

impl fmt::Display for LostRange {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (from, to) = self.offsets;
        let (offsets, verb, pronoun) = if from == to {
            (format!("offset {from}"), "is", "it")
        } else {
            (format!("offsets {from} to {to}"), "are", "them")
        };
        let holders = nodes(&self.held_by);
        let epoch = match self.epoch {
            0 => String::new(),
            epoch => format!(" of epoch {epoch}"),
        };
        write!(f, "{holders}'s {offsets}{epoch} {verb} gone: ")?;
        if self.leaders.is_empty() {
            return f.write_str("the log was truncated, and there is no leader");
        }
        let leaders = join(&self.leaders, " or ");
        write!(f, "node {leaders} leads without {pronoun}")
    }
}

/// One line for the messages that are lost, and one for those that may be.
pub(crate) fn message_losses<'a>(losses: impl IntoIterator<Item = &'a MessageLoss>) -> Vec<String> {
    let (certain, possible): (Vec<_>, Vec<_>) = losses.into_iter().partition(|loss| loss.certain);
    let lists = [
        ("lost messages", certain),
        (
            "possibly lost (above the checkpointed high watermark, or depending on which replica is elected)",
            possible,
        ),
    ];
    let lines = lists.into_iter().filter(|(_, list)| !list.is_empty());
    let lines = lines.map(|(description, mut list)| {
        list.sort_by_key(|loss| crate::text::is_internal(&loss.partition));
        let of_users = list.partition_point(|loss| !crate::text::is_internal(&loss.partition));
        let limit = of_users.clamp(MAX_INTERNAL_LOSSES, MAX_NAMED_LOSSES);
        let mut entries: Vec<String> = list.iter().take(limit).map(ToString::to_string).collect();
        if let Some(rest @ 1..) = list.len().checked_sub(limit) {
            entries.push(format!("{} in --json", counted(rest as u64, "more range")));
        }
        format!("{description}: {}", entries.join("; "))
    });
    lines.collect()
}

#[cfg(test)]
mod tests {
    use super::fit_headline;

    #[test]
    fn a_long_headline_is_replaced_or_truncated_and_keeps_its_suffix() {
        let long = "nœud ".repeat(40);
        assert_eq!(
            fit_headline(&[long.clone(), "short".to_owned()], "!"),
            "short!"
        );
        let truncated = fit_headline(&[long], "!");
        assert!(truncated.ends_with("nœud …!") && truncated.chars().count() <= 160);
    }
}
