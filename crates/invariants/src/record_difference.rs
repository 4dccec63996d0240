//! Finds and describes the records in which two metadata images, batches or lists differ.

use std::collections::{BTreeMap, BTreeSet};

use image::{Dialect, MetadataImage};
use raft_log::batch::{Batch, RecordView};
use records::Uuid;
use records::build::Schemas;
use records::metadata::VersionedRecord;
use releases::loader::ElrInSnapshot;

use crate::entries::Key;
use crate::one_line::RandomIds;
use crate::record_fields::{RecordFields, topic_id};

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
    let [expected, actual] = [expected, actual].map(|image| {
        let keyed = |entry: VersionedRecord| (Key::of(&entry.record), entry);
        records(image).into_iter().map(keyed).collect::<Vec<_>>()
    });
    [
        unmatched(&expected, &actual, true),
        unmatched(&actual, &expected, false),
    ]
    .concat()
}

/// The `records` that are not among the `others`.
fn unmatched(
    records: &[(Key, VersionedRecord)],
    others: &[(Key, VersionedRecord)],
    is_missing: bool,
) -> Vec<DifferingRecord> {
    let mut by_key: BTreeMap<&Key, Vec<&VersionedRecord>> = BTreeMap::new();
    for (key, record) in others {
        by_key.entry(key).or_default().push(record);
    }
    let is_matched = |key, record| by_key.get(key).is_some_and(|all| all.contains(&record));
    let differing = records
        .iter()
        .filter(|(key, record)| !is_matched(key, record));
    differing
        .map(|(key, record)| DifferingRecord {
            key: key.clone(),
            record: record.clone(),
            is_missing,
        })
        .collect()
}

/// Describes the first missing and the first additional record; `None` if there are no records. `topic_name` resolves topic ids.
pub(super) fn describe(
    differing: &[&DifferingRecord],
    topic_name: &dyn Fn(Uuid) -> Option<String>,
) -> Option<String> {
    let [missing, extra] = first_pair(differing).map(|entry| Some(&entry?.record));
    describe_pair(missing, extra, topic_name)
}

/// The keys of the records that [`describe`] leaves out.
pub(super) fn other_keys<'a>(differing: &[&'a DifferingRecord]) -> impl Iterator<Item = &'a Key> {
    let mut keys: BTreeSet<&Key> = differing.iter().map(|entry| &entry.key).collect();
    for described in first_pair(differing).into_iter().flatten() {
        keys.remove(&described.key);
    }
    keys.into_iter()
}

fn first_pair<'a>(differing: &[&'a DifferingRecord]) -> [Option<&'a DifferingRecord>; 2] {
    let missing = differing.iter().find(|entry| entry.is_missing);
    let extras = || differing.iter().filter(|entry| !entry.is_missing);
    let first = extras().next();
    // The record for the same key shows the field that differs. Signatures contain the type of the first one, so that must stay.
    let kind = |entry: &&DifferingRecord| entry.record.record.kind();
    let same_key = extras().find(|entry| {
        missing.is_some_and(|missing| missing.key == entry.key)
            && first.map(kind) == Some(kind(entry))
    });
    [missing, same_key.or(first)].map(Option::<&_>::copied)
}

/// Describes that `missing` was expected and `extra` was not, starting with a record's type. Secrets are redacted.
pub(crate) fn describe_pair(
    missing: Option<&VersionedRecord>,
    extra: Option<&VersionedRecord>,
    topic_name: &dyn Fn(Uuid) -> Option<String>,
) -> Option<String> {
    let [missing, extra] = [missing, extra].map(|record| Some(fields(record?, topic_name)));
    Some(match (missing, extra) {
        (Some(missing), Some(extra)) => extra.compared_with(&missing).unwrap_or_else(|| {
            let [missing, extra] = [missing, extra].map(|record| record.describe());
            format!("{missing} is missing, and the node has {extra}")
        }),
        (Some(missing), None) => format!("{} is missing", missing.describe()),
        (None, extra) => format!("{} should not exist", extra?.describe()),
    })
}

fn fields(record: &VersionedRecord, topic_name: &dyn Fn(Uuid) -> Option<String>) -> RecordFields {
    let topic = topic_id(record).and_then(topic_name);
    RecordFields::of(record, topic.as_deref(), RandomIds::Shown)
}

/// Describes the first record in which two overlapping batches differ.
pub(crate) fn batch_difference(
    expected: &Batch,
    actual: &Batch,
    topic_name: &dyn Fn(Uuid) -> Option<String>,
) -> String {
    let start = expected.base_offset().max(actual.base_offset());
    let [expected_records, actual_records] = [expected, actual].map(|batch| {
        let records = batch.records().map_while(Result::ok);
        records.filter(move |record| record.offset >= start)
    });
    let differs = |(a, b): &(RecordView, RecordView)| (&a.key, &a.value) != (&b.key, &b.value);
    let Some((wanted, found)) = expected_records.zip(actual_records).find(differs) else {
        let [wanted, found] = [expected, actual].map(|batch| {
            let (first, last) = (batch.base_offset(), batch.last_offset());
            format!("{first} to {last} of epoch {}", batch.leader_epoch())
        });
        return if wanted == found {
            format!(
                "the batch at offset {start} has the same records, but was written at another time"
            )
        } else {
            format!("the batch has the offsets {found} instead of {wanted}")
        };
    };
    let offset = found.offset;
    let [wanted, found] = [(expected, wanted), (actual, found)].map(|(batch, record)| {
        let value = record.value?;
        if batch.is_control() {
            return RecordFields::of_control(&record.key?, &value, RandomIds::Shown);
        }
        Some(fields(&Schemas::Declared.decode(&value).ok()?, topic_name))
    });
    let pair = found.as_ref().zip(wanted.as_ref());
    if let Some(difference) = pair.and_then(|(found, wanted)| found.compared_with(wanted)) {
        return format!("at offset {offset}, {difference}");
    }
    let [wanted, found] = [wanted, found].map(|record| {
        record.map_or("an unreadable record".to_owned(), |record| {
            record.describe()
        })
    });
    format!("offset {offset} has {found} instead of {wanted}")
}

#[cfg(test)]
mod tests {
    use records::metadata::PartitionRecord;
    use releases::Release;

    use super::*;
    use crate::testing::{config, data, metadata_version, replay};

    fn config_difference(
        key: &str,
        expected: Option<&str>,
        actual: Option<&str>,
    ) -> Option<String> {
        let rules = Release::V4_0_2.rules();
        let [expected, actual] = [expected, actual].map(|value| {
            let config = value.map(|_| config(4, "1", key, value));
            let records: Vec<_> = [metadata_version(20)].into_iter().chain(config).collect();
            replay(&records, &rules)
        });
        let records = differing_records(&expected, &actual, &Dialect::from_rules(&rules));
        describe(&records.iter().collect::<Vec<_>>(), &|_| None)
    }

    #[test]
    fn the_differing_record_is_reported_without_its_secret() {
        let text = |expected, actual| config_difference("ssl.key.password", expected, actual);
        let name = "ConfigRecord {resourceType: BROKER, resourceName: 1, name: ssl.key.password";
        assert_eq!(text(Some("a"), Some("a")), None);
        for (expected, actual, rest) in [
            (Some("a"), None, ", value: (redacted)} is missing"),
            (None, Some("a"), ", value: (redacted)} should not exist"),
            (Some("a"), Some("b"), "} has another value"),
        ] {
            assert_eq!(text(expected, actual), Some(format!("{name}{rest}")));
        }
    }

    #[test]
    fn a_value_that_is_no_secret_is_shown() {
        let text = config_difference("log.retention.ms", Some("1"), Some("2")).unwrap();
        assert!(text.ends_with("} has value 2 instead of 1"), "{text}");
    }

    #[test]
    fn a_partition_has_its_topic_name_and_only_the_field_that_differs() {
        let [expected, actual] = [vec![1, 2], vec![1]].map(|isr| {
            let record = PartitionRecord {
                partition_id: 0,
                replicas: vec![1, 2],
                isr,
                ..Default::default()
            };
            VersionedRecord::new(0, record)
        });
        assert_eq!(
            describe_pair(Some(&expected), Some(&actual), &|_| Some("orders".into())).unwrap(),
            "PartitionRecord {topic: orders, partitionId: 0} has isr [1] instead of [1, 2]"
        );
    }

    #[test]
    fn batches_are_described_by_their_first_difference() {
        let batch = |epoch, level| data(4, epoch, &[metadata_version(20), metadata_version(level)]);
        let text = |actual| batch_difference(&batch(1, 21), &actual, &|_| None);
        assert_eq!(
            text(batch(1, 22)),
            "at offset 5, FeatureLevelRecord {name: metadata.version} has featureLevel 22 instead of 21"
        );
        assert_eq!(
            text(batch(2, 21)),
            "the batch has the offsets 4 to 5 of epoch 2 instead of 4 to 5 of epoch 1"
        );
    }
}
