//! Finds the requirements that hold only because the cluster or the path has nothing that they are about.

use super::{Inputs, ProblemKind as Kind, Requirement, Verdict};
use crate::{MessageState, Rehearsal, Step};

impl Verdict<'_> {
    /// Like [`Self::require`], but leaves no verdict if there is nothing to check. `first` is the run that has tried the rollbacks.
    pub(crate) fn require_checked(
        &mut self,
        requirement: Requirement,
        inputs: &Inputs,
        first: &Rehearsal,
    ) {
        let formatted = inputs.nodes_with(|node| node.is_formatted_in_memory);
        let is_new = inputs.inventory.is_new_cluster() && !formatted.is_empty();
        let is_empty = match requirement {
            Requirement::Available => !self.has_partitions_during_steps(),
            Requirement::Rollback => first.phases.iter().all(|phase| phase.rollbacks.is_empty()),
            Requirement::Messages => {
                self.messages.state() == MessageState::Kept && !self.messages.has_checked_partition
            }
            Requirement::Metadata => is_new && self.is_lossless(),
            _ => false,
        };
        // No metadata is ever shown to be kept in a new cluster, which is no failure.
        if !(is_empty && requirement == Requirement::Metadata) {
            self.require(requirement);
        }
        let is_reported = self.has(|kind| {
            matches!(kind, Kind::Unmet(other, _) | Kind::NothingToCheck(other) if *other == requirement)
        });
        self.add((is_empty && !is_reported).then(|| Kind::NothingToCheck(requirement).into()));
    }

    /// Whether the cluster has partitions before the last step that stops a node, or at the end if none does.
    fn has_partitions_during_steps(&self) -> bool {
        let steps = &self.plan.steps;
        let phase = steps.iter().rposition(Step::stops_nodes);
        let mut outcomes = self.results().phase_outcomes(phase.unwrap_or(steps.len()));
        outcomes.any(|phase| phase.audit.brokers.has_partitions)
    }
}
