//! Builds batches and observations for the tests of the invariants.

use raft_log::batch::{Batch, BatchBuilder};
use records::NodeId;
use records::control::{ControlRecord, Voter, VotersRecord};
use records::metadata::{
    AbortTransactionRecord, BeginTransactionRecord, EndTransactionRecord, NoOpRecord,
    VersionedRecord,
};

use super::fact::Fact;
use super::logs::Logs;
use super::observation::AdminChange;
pub(super) use super::test_images::{metadata_version, replay};
use super::{Checker, Context, Coverage, Observation, Observed};

pub(super) fn begin() -> VersionedRecord {
    let record = BeginTransactionRecord {
        name: Some("Bootstrap records".to_owned()),
        ..BeginTransactionRecord::default()
    };
    VersionedRecord::new(0, record)
}

pub(super) fn end() -> VersionedRecord {
    VersionedRecord::new(0, EndTransactionRecord::default())
}

pub(super) fn abort() -> VersionedRecord {
    VersionedRecord::new(0, AbortTransactionRecord::default())
}

pub(super) fn no_op() -> VersionedRecord {
    VersionedRecord::new(0, NoOpRecord::default())
}

pub(super) fn data(offset: i64, epoch: i32, records: &[VersionedRecord]) -> Batch {
    let mut builder = BatchBuilder::data(offset, epoch, 1_700_000_000_000);
    for record in records {
        let mut value = Vec::new();
        record.encode(&mut value).unwrap();
        builder.append_value(&value);
    }
    builder.finish()
}

pub(super) fn voters_record(ids: &[i32]) -> VotersRecord {
    let voter = |id: &i32| Voter {
        voter_id: *id,
        ..Voter::default()
    };
    VotersRecord {
        voters: ids.iter().map(voter).collect(),
        ..VotersRecord::default()
    }
}

pub(super) fn voters(offset: i64, epoch: i32, ids: &[i32]) -> Batch {
    let mut builder = BatchBuilder::control(offset, epoch, 1_700_000_000_000);
    let record = ControlRecord::KRaftVoters(voters_record(ids));
    builder.append_control(&record).unwrap();
    builder.finish()
}

/// Feeds observations to one checker, and maintains the logs that it reads.
#[derive(Default)]
pub(super) struct Harness<C> {
    checker: C,
    coverage: Coverage,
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
        let mut cx = Context::new(&self.logs, node, &mut self.coverage);
        let commits = self.logs.committed()[first_new..].iter();
        std::iter::once(event)
            .chain(commits.map(Observed::Committed))
            .try_for_each(|event| {
                self.checker
                    .on_observed(&mut cx, &event, Fact::from_observed(&event).as_ref())
            })
            .map_err(|breach| breach.to_string())
    }
}
