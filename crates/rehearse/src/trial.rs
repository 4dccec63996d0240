use std::collections::{BTreeMap, BTreeSet};

use records::NodeId;

use crate::inventory::Entity;
use crate::loss::Loss;
use crate::messages::Messages;
use crate::outcome::PhaseOutcome;
use crate::run_results::RunResults;

/// A summary of the runs of one plan with several seeds.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trial {
    pub runs: usize,
    /// The number of runs in which each node is the final leader.
    pub led_by: BTreeMap<NodeId, usize>,
    /// The unhealthy nodes: those that are down, fenced or know no leader at the end of some run.
    pub left_out: BTreeSet<NodeId>,
    /// The number of runs that end with a leader that has no metadata.version.
    pub without_version: usize,
    /// Records that are lost in some run.
    pub losses: Vec<Loss>,
    /// The metadata entities, such as topics and configs, that are lost in some run.
    pub missing: BTreeSet<Entity>,
    /// The topic messages that any phase of a run loses, or that are unknown at its end.
    pub messages: Messages,
    /// The largest number of partitions without a leader at the end of a run.
    pub offline: usize,
}

impl Trial {
    pub fn unhealthy_nodes(&self) -> &BTreeSet<NodeId> {
        &self.left_out
    }

    /// Summarizes the runs of one plan.
    pub fn of(results: &RunResults) -> Self {
        let runs = || results.groups().iter().map(|group| &group.example.phases);
        let unhealthy = results.last_phases().flat_map(PhaseOutcome::unhealthy);
        let missing = runs().flatten().flat_map(|phase| &phase.audit.missing);
        let without_version = results.count_where(|run| {
            let facts = run.phases.last().and_then(|phase| phase.facts.as_ref());
            facts.is_some_and(|facts| facts.metadata_version.is_none())
        });
        let final_leaders = results.active.last().into_iter().flatten();
        let mut messages = Messages::default();
        for (last, earlier) in runs().filter_map(|phases| phases.split_last()) {
            for phase in earlier {
                messages
                    .losses
                    .extend(phase.audit.messages.losses.iter().cloned());
                messages.has_cleared_elr |= phase.audit.messages.has_cleared_elr;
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
            left_out: unhealthy.collect(),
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
