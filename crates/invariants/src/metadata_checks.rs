//! [`MetadataChecks`]: the promises about the cluster's metadata, and the history that feeds them.

use std::fmt;

use determinism::Time;
use records::NodeId;
use records::control::VotersRecord;

use crate::checker_groups::{MetadataPromises, PedanticPromises};
use crate::fact::Fact;
use crate::inspection::Inspection;
use crate::logs::Logs;
use crate::metadata_history::MetadataHistory;
use crate::violation::Definition;
use crate::{Breach, Coverage, Invariant, Observation};

#[derive(Clone, Default)]
pub(crate) struct MetadataChecks {
    pub(crate) history: MetadataHistory,
    promises: MetadataPromises,
    pedantic: Option<PedanticPromises>,
}

/// This output is hashed to detect equal simulation states. It omits the history, whose times would make all states differ.
impl fmt::Debug for MetadataChecks {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("MetadataChecks").finish_non_exhaustive()
    }
}

impl MetadataChecks {
    pub(crate) fn new(is_pedantic: bool) -> Self {
        MetadataChecks {
            pedantic: is_pedantic.then(PedanticPromises::default),
            ..MetadataChecks::default()
        }
    }

    /// Returns each promise with its required input and its coverage.
    pub(crate) fn all(&self) -> Vec<(&dyn Invariant, &'static str, &Coverage)> {
        let pedantic = self.pedantic.iter().flat_map(PedanticPromises::all);
        self.promises.all().into_iter().chain(pedantic).collect()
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
    pub(crate) fn observe(
        &mut self,
        now: Time,
        logs: &Logs,
        observation: &Observation<'_>,
        report: &mut dyn FnMut(Definition, Breach),
    ) {
        let MetadataChecks {
            history,
            promises,
            pedantic,
        } = self;
        let node = observation.node;
        history.observe(now, logs, node, &observation.what, &mut |fact| {
            promises.check_fact(logs, node, fact, report);
            if let Some(pedantic) = pedantic {
                pedantic.check_fact(logs, node, fact, report);
            }
        });
    }

    #[inline]
    pub(crate) fn inspect(
        &mut self,
        now: Time,
        logs: &Logs,
        node: NodeId,
        event: &Inspection<'_>,
        report: &mut dyn FnMut(Definition, Breach),
    ) {
        let MetadataChecks {
            history,
            promises,
            pedantic,
        } = self;
        if let Inspection::Event { .. } = event {
            if let Some((pedantic, fact)) = pedantic.as_mut().zip(Fact::from_inspection(event)) {
                pedantic.check_fact(logs, node, &fact, report);
            }
            return;
        }
        let mut check = |fact: &Fact<'_>| {
            promises.check_fact(logs, node, fact, report);
            if let Some(pedantic) = pedantic {
                pedantic.check_fact(logs, node, fact, report);
            }
        };
        match event {
            Inspection::Periodic { .. } => Fact::from_inspection(event).iter().for_each(check),
            _ => history.inspect(now, node, event, &mut check),
        }
    }
}

#[cfg(test)]
mod tests;
