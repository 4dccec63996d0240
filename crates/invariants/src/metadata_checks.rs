//! [`MetadataChecks`]: the promises about the cluster's metadata, and the history that feeds them.

use determinism::Time;
use records::NodeId;
use records::control::VotersRecord;

use crate::Coverage;
use crate::checker_groups::{Input, MetadataPromises, PedanticPromises, Report};
use crate::fact::Fact;
use crate::logs::Logs;
use crate::metadata_history::MetadataHistory;

#[derive(Clone, Default)]
pub(crate) struct MetadataChecks {
    pub(crate) history: MetadataHistory,
    promises: MetadataPromises,
    pedantic: Option<PedanticPromises>,
}

impl MetadataChecks {
    pub(crate) fn new(is_pedantic: bool) -> Self {
        MetadataChecks {
            pedantic: is_pedantic.then(PedanticPromises::default),
            ..MetadataChecks::default()
        }
    }

    /// The id and the coverage of each promise.
    pub(crate) fn coverages(&self) -> Vec<(&'static str, &Coverage)> {
        let mut all = self.promises.coverages();
        all.extend(self.pedantic.iter().flat_map(PedanticPromises::coverages));
        all
    }

    /// Passes the voters of a snapshot that a process finds at its start. The log may no longer have their record.
    pub(crate) fn set_initial_voters(&mut self, end: i64, voters: &VotersRecord) {
        self.promises
            .levels_are_supported
            .checker
            .set_voters(end, voters);
    }

    /// Whether a level that the controller's process lacks was finalized while it ran.
    pub(crate) fn is_left_behind(&self, node: NodeId) -> bool {
        let promise = &self.promises.levels_are_supported.checker;
        promise.left_behind.contains(&node)
    }

    #[inline]
    pub(crate) fn check(
        &mut self,
        now: Time,
        logs: &Logs,
        node: NodeId,
        input: Input<'_>,
        report: &mut Report<'_>,
    ) {
        let mut emit = |fact: &Fact<'_>| {
            // Only a pedantic promise looks at every event of a process.
            if !matches!(fact, Fact::Event { .. }) {
                self.promises.check(logs, node, Input::Fact(fact), report);
            }
            if let Some(pedantic) = &mut self.pedantic {
                pedantic.check(logs, node, Input::Fact(fact), report);
            }
        };
        match input {
            Input::Observed(event) => self.history.observe(now, logs, node, event, &mut emit),
            Input::Inspection(event) => self.history.inspect(now, node, event, &mut emit),
            Input::Fact(fact) => emit(fact),
        }
    }
}

#[cfg(test)]
mod tests;
