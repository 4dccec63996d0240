//! Builds batches and observations for the tests of the invariants.

use image::{Delta, Dialect, MetadataImage};
use raft_log::batch::{Batch, BatchBuilder};
use records::NodeId;
use records::control::{ControlRecord, Voter, VotersRecord};
use records::metadata::{
    AbortTransactionRecord, BeginTransactionRecord, ConfigRecord, EndTransactionRecord, NoOpRecord,
    VersionedRecord, feature_record,
};
use releases::Rules;

use super::checker_groups::{Input, TrackedChecker};
use super::logs::Logs;
use super::observation::{AdminChange, ObservedImage};
use super::{Checker, Invariants, Observation, Observed};

pub(super) fn metadata_version(level: i16) -> VersionedRecord {
    feature_record("metadata.version", level)
}

pub(super) fn config(
    resource_type: i8,
    resource: &str,
    name: &str,
    value: Option<&str>,
) -> VersionedRecord {
    let record = ConfigRecord {
        resource_type,
        resource_name: resource.to_owned(),
        name: name.to_owned(),
        value: value.map(str::to_owned),
        ..ConfigRecord::default()
    };
    VersionedRecord::new(0, record)
}

pub(super) fn replay(records: &[VersionedRecord], rules: &Rules) -> MetadataImage {
    let (mut image, dialect) = (MetadataImage::default(), Dialect::from_rules(rules));
    for record in records {
        image
            .apply(record, &dialect, &mut Delta::default())
            .unwrap();
    }
    image
}

pub(super) fn view<'a>(
    offset: i64,
    image: &'a MetadataImage,
    rules: &'a Rules,
) -> ObservedImage<'a> {
    ObservedImage {
        offset,
        hash: image.hash(),
        image,
        rules,
    }
}

/// Returns the number of new violations.
pub(super) fn observe(run: &mut Invariants, node: i32, what: Observed<'_>) -> usize {
    let node = NodeId(node);
    run.observe(determinism::Time::ZERO, &Observation { node, what })
}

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
