//! [`Harness`] runs a single invariant in a test.

use raft_log::batch::Batch;
use records::NodeId;
use records::metadata::VersionedRecord;

use super::checker_groups::{Input, TrackedChecker};
use super::invariant::{Check, Checker};
use super::logs::Logs;
use super::observation::{AdminChange, Observation, Observed};
use super::testing::data;

/// Feeds observations to one checker, and maintains the logs that it reads.
#[derive(Default)]
pub(super) struct Harness<C> {
    checker: TrackedChecker<C>,
    pub(super) logs: Logs,
}

impl<C: Checker> Harness<C> {
    /// Observes an admin request for `change` on node 1. `number` pairs it with its response.
    pub(super) fn request(&mut self, number: u32, change: &AdminChange) {
        self.accept(1, Observed::change_requested(number, change));
    }

    #[track_caller]
    pub(super) fn append(&mut self, node: i32, batch: &Batch) {
        self.accept(node, Observed::Appended(batch));
    }

    /// Appends a batch to the log of node 1, and commits it. Neither may be a violation.
    #[track_caller]
    pub(super) fn append_committed(&mut self, batch: &Batch) {
        self.append(1, batch);
        self.accept(1, Observed::HighWatermark(batch.next_offset()));
    }

    /// Appends one batch for each epoch and its records to the empty log of node 1, and commits them.
    pub(super) fn commit(&mut self, batches: &[(i32, &[VersionedRecord])]) -> Result<(), String> {
        let mut offset = 0;
        for (epoch, records) in batches {
            let batch = data(offset, *epoch, records);
            offset = batch.next_offset();
            self.append(1, &batch);
        }
        self.observe(1, Observed::HighWatermark(offset))
    }

    #[track_caller]
    pub(super) fn accept(&mut self, node: i32, event: Observed<'_>) {
        assert_eq!(self.observe(node, event), Ok(()));
    }

    #[track_caller]
    pub(super) fn reject(&mut self, node: i32, event: Observed<'_>) {
        assert!(self.observe(node, event).is_err());
    }

    pub(super) fn observe(&mut self, node: i32, event: Observed<'_>) -> Result<(), String> {
        let node = NodeId(node);
        let first_new = self.logs.observe(&Observation { node, what: event });
        let commits = self.logs.committed()[first_new..].iter();
        let mut result = Ok(());
        for event in std::iter::once(event).chain(commits.map(Observed::Committed)) {
            let report = &mut |_, breach: crate::Breach| result = Err(breach.to_string());
            self.checker
                .check(&self.logs, node, Input::Observed(&event), report);
        }
        result
    }
}

pub(super) fn check(id: &'static str) -> Check {
    Check {
        id,
        statement: "",
        details: "",
        source: "",
        input: "",
    }
}
