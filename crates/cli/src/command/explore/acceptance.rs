//! Decides which known bugs a campaign accepts, and what its seeds mean for the exit status.

use campaign::{AcceptedBugs, StopReason, Summary};
use engine::judge::{Acceptance, Batch, Doubt};
use output::Block;
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::jars;
use crate::command::outcomes;
use crate::problems::acceptance_steps;

impl ExploreArgs {
    /// The known bugs that the options accept; `None` without `--accept`.
    pub(super) fn accepted(&self) -> Result<Option<AcceptedBugs>, Diagnosis> {
        let injected = &self.overrides.injected_bugs;
        if let Some(bug) = self.accept.iter().find(|cause| injected.contains(cause)) {
            let message = format!("--with injects {bug}, and an injected bug is never accepted");
            return Err(Diagnosis::new(message).advice("remove it from --with or from --accept"));
        }
        crate::accept::resolve(&self.accept)
    }

    /// The verdicts of the seeds, with what the options leave open.
    pub(super) fn batch(&self, summary: &Summary, stop_reason: StopReason) -> Batch {
        let mut batch = summary.batch().without_examples();
        batch.is_incomplete = match stop_reason {
            StopReason::Interrupted => true,
            StopReason::Time => !self.seeds.is_unbounded(),
            _ => false,
        };
        let unused = outcomes::doubts(&summary.without_effect, &self.changed_rules());
        batch.doubts.extend(unused);
        if jars::check_jars_ran(self, summary).is_err() {
            batch.doubts.insert(Doubt::Unchecked);
        }
        batch
    }

    /// How to accept the known bugs that fail the search, and how to let only new failures fail it.
    pub(super) fn acceptance_steps(&self, batch: &Batch) -> Vec<Block> {
        let bugs = batch.known_bugs();
        let is_failing = bugs.iter().any(|(_, how)| how == Acceptance::NotAccepted);
        let gate =
            (is_failing && !self.table).then(|| Block::command("only new", self.gate_command()));
        acceptance_steps(&bugs).into_iter().chain(gate).collect()
    }
}
