//! Finds and describes the records in which two metadata images, batches or lists differ.

use std::collections::BTreeSet;

use image::{Dialect, MetadataImage};
use raft_log::batch::Batch;
use records::metadata::VersionedRecord;
use releases::loader::ElrInSnapshot;

use crate::content::records;
use crate::one_line::OneLineFormatter;
use crate::plain_entries::Key;

/// A record that only one of two images would write to a snapshot.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct DifferingRecord {
    pub(crate) key: Key,
    record: VersionedRecord,
    /// Whether the expected image has it, and not the actual one.
    pub(crate) is_missing: bool,
}

/// The records that only one image would write to a snapshot. `dialect` holds the release-specific rules for writing snapshots.
pub(super) fn differing_records(
    expected: &MetadataImage,
    actual: &MetadataImage,
    dialect: &Dialect,
) -> Vec<DifferingRecord> {
    let dialect = Dialect {
        elr_in_snapshot: ElrInSnapshot::WithMetadataVersion,
        ..*dialect
    };
    let version_of = |image: &MetadataImage| image.features().metadata_version();
    let records = |image: &MetadataImage| {
        // An image without a metadata.version still has records to compare.
        let version = [image, expected, actual].into_iter().find_map(version_of);
        let version = version.unwrap_or(dialect.features.minimum_bootstrap);
        let mut records = image
            .snapshot_records(version, &dialect)
            .unwrap_or_default();
        records.retain(|record| {
            version_of(image).is_some() || record.record.metadata_version().is_none()
        });
        records
    };
    let [expected, actual] = [expected, actual].map(records);
    let unmatched = |records: &[VersionedRecord], others: &[VersionedRecord], is_missing| {
        let text = |record: &VersionedRecord| format!("{record:?}");
        let others: BTreeSet<String> = others.iter().map(text).collect();
        let records = records
            .iter()
            .filter(|record| !others.contains(&text(record)));
        let differing = records.map(|record| DifferingRecord {
            key: Key::of(&record.record),
            record: record.clone(),
            is_missing,
        });
        differing.collect::<Vec<_>>()
    };
    [
        unmatched(&expected, &actual, true),
        unmatched(&actual, &expected, false),
    ]
    .concat()
}

/// Describes the first missing and the first additional record; `None` if there are no records.
pub(super) fn describe(differing: &[&DifferingRecord]) -> Option<String> {
    let first = |is_missing| {
        differing
            .iter()
            .find(|entry| entry.is_missing == is_missing)
            .map(|entry| &entry.record)
    };
    describe_pair(first(true), first(false))
}

/// Describes that `missing` was expected and `extra` was not, starting with a record's type. Secrets are redacted.
pub(crate) fn describe_pair(
    missing: Option<&VersionedRecord>,
    extra: Option<&VersionedRecord>,
) -> Option<String> {
    Some(
        match (missing.map(describe_record), extra.map(describe_record)) {
            (Some(missing), Some(extra)) => {
                format!("{missing} is missing, and the node has {extra}")
            }
            (Some(missing), None) => format!("{missing} is missing"),
            (None, extra) => format!("{} should not exist", extra?),
        },
    )
}

fn describe_record(record: &VersionedRecord) -> String {
    let mut fields = OneLineFormatter::default();
    record.accept(&mut fields);
    format!("{} {}", record.record.name(), fields.finish())
}

/// Describes the first record in which two overlapping batches differ, as "offset 3 is X, and not Y".
pub(crate) fn batch_difference(expected: &Batch, actual: &Batch) -> String {
    let record_at = |batch: &Batch, offset: i64| {
        let index = usize::try_from(offset - batch.base_offset())
            .ok()
            .filter(|_| !batch.is_control())?;
        records(batch).into_iter().nth(index)
    };
    let start = expected.base_offset().max(actual.base_offset());
    let [expected_records, actual_records] = [expected, actual].map(|batch| {
        let all = (batch.base_offset()..).zip(records(batch));
        all.filter(move |(offset, _)| *offset >= start)
    });
    let differing = expected_records
        .zip(actual_records)
        .find(|(expected, actual)| expected != actual);
    let offset = differing.map_or(start, |((offset, _), _)| offset);
    let [expected, actual] = [expected, actual].map(|batch| {
        let other = if batch.is_control() {
            "a control record"
        } else {
            "an unreadable record"
        };
        let record =
            record_at(batch, offset).map_or(other.to_owned(), |record| describe_record(&record));
        format!(
            "{record} in a batch of epoch {} up to offset {}",
            batch.leader_epoch(),
            batch.last_offset()
        )
    });
    format!("offset {offset} is {actual}, and not {expected}")
}

#[cfg(test)]
mod tests {
    use records::metadata::ConfigRecord;
    use releases::Release;

    use super::*;
    use crate::testing::{metadata_version, replay};

    #[test]
    fn the_differing_record_is_reported_without_its_secret() {
        let dialect = Dialect::from_rules(&Release::V4_0_2.rules());
        let image = |password: Option<&str>| {
            let config = password.map(|password| ConfigRecord {
                resource_type: 4,
                name: "ssl.key.password".into(),
                value: Some(password.into()),
                ..Default::default()
            });
            let config = config.map(|record| VersionedRecord::new(0, record));
            let records: Vec<_> = [metadata_version(20)].into_iter().chain(config).collect();
            replay(&records, &dialect)
        };
        let text = |expected, actual| {
            let records = differing_records(&image(expected), &image(actual), &dialect);
            describe(&records.iter().collect::<Vec<_>>())
        };
        let record = "ConfigRecord {resourceType: 4, resourceName: , name: ssl.key.password, value: (redacted)}";
        assert_eq!(text(Some("a"), Some("a")), None);
        assert_eq!(text(Some("a"), None), Some(format!("{record} is missing")));
        assert_eq!(
            text(None, Some("a")),
            Some(format!("{record} should not exist"))
        );
        assert_eq!(
            text(Some("a"), Some("b")),
            Some(format!("{record} is missing, and the node has {record}"))
        );
    }
}
