use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;
use serde::{Serialize, Serializer};

use crate::inventory::Entity;
use crate::loss::Loss;
use crate::messages::Messages;
use crate::outcome::PhaseOutcome;
use crate::run_results::RunResults;
use crate::serial;

/// A summary of the runs of one plan with several seeds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
pub struct Trial {
    pub runs: usize,
    /// The number of runs in which each node is the final leader.
    #[serde(serialize_with = "counts_by_node")]
    pub led_by: BTreeMap<NodeId, usize>,
    /// The nodes that are down, fenced or know no leader at the end of some run.
    #[serde(rename = "left_out", serialize_with = "serial::ids")]
    pub unhealthy_nodes: BTreeSet<NodeId>,
    /// The number of runs that end with a leader that has no metadata.version.
    #[serde(rename = "without_metadata_version")]
    pub without_version: usize,
    /// The metadata entities, such as topics and configs, that are lost in some run.
    pub missing: BTreeSet<Entity>,
    /// Records that are lost in some run.
    pub losses: Vec<Loss>,
    /// The topic messages that any phase of a run loses, or that are unknown at its end.
    pub messages: Messages,
    /// The largest number of partitions without a leader at the end of a run.
    #[serde(rename = "offline_partitions")]
    pub offline: usize,
}

/// The ids are in the order of their texts.
fn counts_by_node<S: Serializer>(
    counts: &BTreeMap<NodeId, usize>,
    serializer: S,
) -> Result<S::Ok, S::Error> {
    let counts = counts.iter().map(|(id, count)| (id.to_string(), count));
    counts.collect::<BTreeMap<_, _>>().serialize(serializer)
}

impl Trial {
    /// Summarizes the runs of one plan.
    pub fn of(results: &RunResults) -> Self {
        let runs = || results.examples().map(|run| &run.phases);
        let unhealthy = results.last_phases().flat_map(PhaseOutcome::unhealthy);
        let missing = runs().flatten().flat_map(|phase| &phase.audit.missing);
        let without_version = results.count_where(|run| {
            let facts = run.phases.last().and_then(|phase| phase.facts.as_ref());
            facts.is_some_and(|facts| facts.metadata_version.is_none())
        });
        let final_leaders = results.active.last().into_iter().flatten();
        let mut messages = Messages::default();
        for (last, earlier) in runs().filter_map(|phases| phases.split_last()) {
            for earlier in earlier.iter().map(|phase| &phase.audit.messages) {
                messages.losses.extend(earlier.losses.iter().cloned());
                messages.has_cleared_elr |= earlier.has_cleared_elr;
            }
            messages.add(&last.audit.messages);
        }
        let offline = |phase: &PhaseOutcome| phase.audit.brokers.at_end.offline.count;
        Trial {
            messages,
            offline: results.last_phases().map(offline).max().unwrap_or(0),
            runs: results.count(),
            led_by: final_leaders
                .filter_map(|(node, count)| Some(((*node)?, *count)))
                .collect(),
            unhealthy_nodes: unhealthy.collect(),
            without_version,
            losses: results.losses.clone(),
            missing: missing.cloned().collect(),
        }
    }

    /// Whether a controller is active at the end of every run.
    pub fn always_has_leader(&self) -> bool {
        self.led_by.values().sum::<usize>() == self.runs
    }

    pub fn has_losses(&self) -> bool {
        self.loses_metadata() || !self.messages.losses.is_empty()
    }

    pub(crate) fn loses_metadata(&self) -> bool {
        !self.losses.is_empty() || !self.missing.is_empty()
    }
}
