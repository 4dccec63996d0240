//! Formats steps and faults for output.

use std::collections::BTreeMap;
use std::fmt;

use engine::describe::{counted, nodes};
use itertools::{Itertools as _, join};
use records::NodeId;
use releases::Release;
use scenario::action::UpgradeType;

use super::facts::level_name;
use super::plan::{NodeChanges, PhaseFault, Step};
use crate::lists::non_empty;

impl fmt::Display for Step {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Step::Restart(changes, _) => write!(f, "restart{}", describe_changes(changes, " on ")),
            Step::Roll(changes, order) => {
                write!(f, "roll{}, ", describe_changes(changes, " to "))?;
                match order {
                    None => f.write_str("the leader last"),
                    Some(ids) => write!(f, "nodes {}", join(ids, ", ")),
                }
            }
            Step::UpdateFeature {
                feature,
                level,
                change,
            } => {
                let verb = match change {
                    UpgradeType::Upgrade => "upgrade",
                    UpgradeType::Downgrade => "downgrade",
                    UpgradeType::UnsafeDowngrade => "unsafe downgrade of",
                };
                write!(f, "{verb} {feature} to {}", level_name(feature, *level))
            }
            Step::RollBrokers(release) => write!(f, "roll brokers to {release}"),
            Step::CreateTopic(name, _) => write!(f, "create topic {name}"),
            Step::AddVoter(id) => write!(f, "add voter {id}"),
            Step::RemoveVoter(id) => write!(f, "remove voter {id}"),
            Step::Stop(id) => write!(f, "stop node {id}"),
            Step::Start(id, release) => write!(f, "start node {id} on {release}"),
            Step::UnregisterController(id) => write!(f, "unregister controller {id}"),
            Step::UnregisterBroker(id) => write!(f, "unregister broker {id}"),
            Step::Command(step) => write!(f, "{step}{}", describe_configs(&step.changes)),
            Step::Kill(id) => write!(f, "kill node {id}"),
            Step::Reformat(id) => write!(f, "reformat node {id}"),
        }
    }
}

impl fmt::Display for PhaseFault {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            PhaseFault::Crash(node, point) => write!(f, "node {node} crashes at {point}"),
            PhaseFault::LeadersCutOff => f.write_str("new leaders are cut off"),
        }
    }
}

fn describe_changes(changes: &NodeChanges, preposition: &str) -> String {
    if changes.releases.is_empty() {
        return describe_configs(changes);
    }
    let releases = describe_releases(&changes.releases);
    format!("{preposition}{releases}{}", describe_configs(changes))
}

fn describe_configs(changes: &NodeChanges) -> String {
    let ids = non_empty(changes.configs.keys().copied());
    ids.map_or_default(|ids| format!(" with a new configuration of {}", nodes(&ids)))
}

/// Formats the common release, or the release of each node if they differ.
pub fn describe_releases(releases: &BTreeMap<NodeId, Release>) -> String {
    if let Ok(common) = releases.values().all_equal_value() {
        return common.to_string();
    }
    let entries = releases.iter();
    let mut entries = entries.map(|(id, release)| format!("{release} (node {id})"));
    entries.join(", ")
}

/// Whether a partition, or the path of its folder, is of one of Kafka's own topics. Their many partitions would hide the users'.
pub(crate) fn is_internal(partition: &str) -> bool {
    disk::path::file_name(partition).starts_with("__")
}

pub(crate) fn truncated_list(names: impl IntoIterator<Item: ToString>) -> String {
    const MAX_LISTED: usize = 6;
    let mut names = names.into_iter().map(|name| name.to_string()).collect_vec();
    names.sort_by_key(|name| is_internal(name));
    let (listed, rest) = names.split_at(names.len().min(MAX_LISTED));
    listed.join(", ") + if rest.is_empty() { "" } else { ", …" }
}

/// Formats partitions as `2 partitions (orders-0, orders-1)`.
pub(crate) fn partition_list(names: &[String]) -> String {
    format!(
        "{} ({})",
        counted(names.len() as u64, "partition"),
        truncated_list(names)
    )
}
