//! Builds batches and observations for the tests of the invariants.

use image::{Delta, Dialect, MetadataImage};
use raft_log::batch::{Batch, BatchBuilder};
use records::Uuid;
use records::control::{ControlRecord, Voter, VotersRecord};
use records::metadata::{
    AbortTransactionRecord, AccessControlEntryRecord, BeginTransactionRecord, ConfigRecord,
    EndTransactionRecord, NoOpRecord, TopicRecord, VersionedRecord, feature_record,
};
use releases::Rules;

use super::observation::ObservedImage;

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

pub(super) fn no_op_batch(offset: i64, epoch: i32) -> Batch {
    data(offset, epoch, &[no_op()])
}

pub(super) fn topic(name: &str, topic_id: Uuid) -> VersionedRecord {
    let record = TopicRecord {
        name: name.to_owned(),
        topic_id,
        ..TopicRecord::default()
    };
    VersionedRecord::new(0, record)
}

/// An ACL that allows `principal` an operation on the topic `a`, from any host.
pub(super) fn acl(principal: &str, operation: i8) -> VersionedRecord {
    let record = AccessControlEntryRecord {
        id: Uuid::from_bytes([7; 16]),
        resource_type: 2,
        resource_name: "a".to_owned(),
        pattern_type: 3,
        principal: principal.to_owned(),
        host: "*".to_owned(),
        operation,
        permission_type: 3,
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}
