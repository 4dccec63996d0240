//! Finds and describes a record in which two metadata images differ.

use std::collections::BTreeSet;

use image::{Dialect, MetadataImage};
use records::metadata::VersionedRecord;
use releases::loader::ElrInSnapshot;

use crate::one_line::OneLineFormatter;

/// Describes the first record that only one image would write to a snapshot, starting with its type; `None` if there is none.
/// `dialect` holds the release-specific rules for writing snapshots.
pub(super) fn record_difference(
    expected: &MetadataImage,
    actual: &MetadataImage,
    dialect: &Dialect,
) -> Option<String> {
    let dialect = Dialect {
        elr_in_snapshot: ElrInSnapshot::WithMetadataVersion,
        ..*dialect
    };
    let records = |image: &MetadataImage| {
        let version = image.features().metadata_version()?;
        image.snapshot_records(version, &dialect).ok()
    };
    let [expected, actual] = [expected, actual].map(|image| records(image).unwrap_or_default());
    let missing = describe_unmatched(&expected, &actual);
    Some(match (missing, describe_unmatched(&actual, &expected)) {
        (Some(missing), Some(extra)) => format!("{missing} is missing, and the node has {extra}"),
        (Some(missing), None) => format!("{missing} is missing"),
        (None, extra) => format!("{} should not exist", extra?),
    })
}

fn describe_unmatched(records: &[VersionedRecord], others: &[VersionedRecord]) -> Option<String> {
    let key = |record: &VersionedRecord| format!("{record:?}");
    let others: BTreeSet<String> = others.iter().map(key).collect();
    let unmatched = records
        .iter()
        .find(|record| !others.contains(&key(record)))?;
    let mut fields = OneLineFormatter::default();
    unmatched.accept(&mut fields);
    Some(format!("{} {}", unmatched.record.name(), fields.finish()))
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
        let text = |expected, actual| record_difference(&image(expected), &image(actual), &dialect);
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
