//! The record versions that each release line (minor version) can read, and the version that it writes at a metadata.version.

use super::RecordKind;
use crate::feature::{MetadataVersion, ReleaseLine};

/// Each row is (record, first release line, highest schema version). An unlisted record has version 0 in all releases.
/// A listed record is unknown to releases older than its first row.
///
/// Source: `metadata/src/main/resources/common/metadata/*.json` of each Kafka branch.
const MAX_VERSIONS: &[(RecordKind, ReleaseLine, i16)] = &[
    (RecordKind::RegisterBroker, ReleaseLine::V3_7, 3),
    (RecordKind::RegisterBroker, ReleaseLine::V4_3, 4),
    (RecordKind::BrokerRegistrationChange, ReleaseLine::V3_7, 2),
    (RecordKind::BrokerRegistrationChange, ReleaseLine::V4_3, 3),
    (RecordKind::Partition, ReleaseLine::V3_7, 2),
    (RecordKind::PartitionChange, ReleaseLine::V3_7, 2),
    (RecordKind::ClearElr, ReleaseLine::V4_0, 0),
    (RecordKind::UnregisterController, ReleaseLine::V4_4, 0),
];

/// The lowest and highest version of `kind` in this release line. `None` if the release line lacks the record type;
/// reading it is then fatal.
pub fn valid_versions(line: ReleaseLine, kind: RecordKind) -> Option<(i16, i16)> {
    let mut rows = MAX_VERSIONS
        .iter()
        .filter(|(row_kind, ..)| *row_kind == kind)
        .peekable();
    if rows.peek().is_none() {
        return Some((0, 0));
    }
    let (.., highest) = rows.rfind(|(_, since, _)| *since <= line)?;
    Some((0, *highest))
}

/// The version of a record that a release line writes at each metadata.version.
struct WriteRule {
    kind: RecordKind,
    /// The first release line to which the rule applies. A later rule for the same record replaces it.
    line: ReleaseLine,
    /// Ascending pairs of (first metadata.version level, record version written from that level on). Empty if never written.
    versions: &'static [(i16, i16)],
    /// The first metadata.version at which the record is no longer written.
    until: Option<i16>,
}

const fn rule(kind: RecordKind, line: ReleaseLine, versions: &'static [(i16, i16)]) -> WriteRule {
    WriteRule {
        kind,
        line,
        versions,
        until: None,
    }
}

/// The rules of each record, oldest release line first. Releases older than a record's first rule do not write it.
#[rustfmt::skip]
const WRITE_RULES: &[WriteRule] = &[
    rule(RecordKind::RegisterBroker, ReleaseLine::V3_7, &[(1, 0), (7, 1), (8, 2), (17, 3)]),
    rule(RecordKind::RegisterBroker, ReleaseLine::V4_3, &[(1, 0), (7, 1), (8, 2), (17, 3), (30, 4)]),
    rule(RecordKind::UnregisterBroker, ReleaseLine::V3_7, &[(1, 0)]),
    rule(RecordKind::RegisterController, ReleaseLine::V3_7, &[(15, 0)]),
    rule(RecordKind::UnregisterController, ReleaseLine::V4_4, &[(33, 0)]),
    rule(RecordKind::Topic, ReleaseLine::V3_7, &[(1, 0)]),
    rule(RecordKind::RemoveTopic, ReleaseLine::V3_7, &[(1, 0)]),
    // Kafka 3.7 to 3.9 write version 2 only from their first unstable metadata.version level on.
    rule(RecordKind::Partition, ReleaseLine::V3_7, &[(1, 0), (17, 1), (20, 2)]),
    rule(RecordKind::Partition, ReleaseLine::V3_8, &[(1, 0), (17, 1), (21, 2)]),
    rule(RecordKind::Partition, ReleaseLine::V3_9, &[(1, 0), (17, 1), (22, 2)]),
    rule(RecordKind::Partition, ReleaseLine::V4_0, &[(1, 0), (17, 1), (23, 2)]),
    rule(RecordKind::PartitionChange, ReleaseLine::V3_7, &[(1, 0), (17, 1), (20, 2)]),
    rule(RecordKind::PartitionChange, ReleaseLine::V3_8, &[(1, 0), (17, 1), (21, 2)]),
    rule(RecordKind::PartitionChange, ReleaseLine::V3_9, &[(1, 0), (17, 1), (22, 2)]),
    rule(RecordKind::PartitionChange, ReleaseLine::V4_0, &[(1, 0), (17, 1), (23, 2)]),
    // The version depends on the kind of change. This is the highest version that may be written.
    rule(RecordKind::BrokerRegistrationChange, ReleaseLine::V3_7, &[(6, 0), (7, 1), (17, 2)]),
    rule(RecordKind::BrokerRegistrationChange, ReleaseLine::V4_3, &[(6, 0), (7, 1), (17, 2), (30, 3)]),
    WriteRule { kind: RecordKind::FenceBroker, line: ReleaseLine::V3_7, versions: &[(1, 0)], until: Some(6) },
    rule(RecordKind::FenceBroker, ReleaseLine::V4_0, &[]),
    WriteRule { kind: RecordKind::UnfenceBroker, line: ReleaseLine::V3_7, versions: &[(1, 0)], until: Some(6) },
    rule(RecordKind::UnfenceBroker, ReleaseLine::V4_0, &[]),
    rule(RecordKind::FeatureLevel, ReleaseLine::V3_7, &[(4, 0)]),
    rule(RecordKind::Config, ReleaseLine::V3_7, &[(1, 0)]),
    rule(RecordKind::ClientQuota, ReleaseLine::V3_7, &[(1, 0)]),
    rule(RecordKind::ProducerIds, ReleaseLine::V3_7, &[(1, 0)]),
    rule(RecordKind::AccessControlEntry, ReleaseLine::V3_7, &[(1, 0)]),
    rule(RecordKind::RemoveAccessControlEntry, ReleaseLine::V3_7, &[(1, 0)]),
    rule(RecordKind::NoOp, ReleaseLine::V3_7, &[(5, 0)]),
    rule(RecordKind::ZkMigrationState, ReleaseLine::V3_7, &[(8, 0)]),
    rule(RecordKind::ZkMigrationState, ReleaseLine::V4_0, &[]),
    rule(RecordKind::UserScramCredential, ReleaseLine::V3_7, &[(11, 0)]),
    rule(RecordKind::RemoveUserScramCredential, ReleaseLine::V3_7, &[(11, 0)]),
    rule(RecordKind::BeginTransaction, ReleaseLine::V3_7, &[(13, 0)]),
    rule(RecordKind::EndTransaction, ReleaseLine::V3_7, &[(13, 0)]),
    rule(RecordKind::AbortTransaction, ReleaseLine::V3_7, &[(13, 0)]),
    rule(RecordKind::DelegationToken, ReleaseLine::V3_7, &[(14, 0)]),
    rule(RecordKind::RemoveDelegationToken, ReleaseLine::V3_7, &[(14, 0)]),
    rule(RecordKind::ClearElr, ReleaseLine::V4_0, &[(23, 0)]),
];

/// The version of `kind` that a controller of `line` writes at `metadata_version`; `None` if it does not write this
/// record.
///
/// For [`RecordKind::BrokerRegistrationChange`] this is the highest version. The written version depends on the
/// change: 0 for fencing, 1 for a shutdown, 2 for log directories, 3 for cordoned log directories.
pub fn record_version_for(
    line: ReleaseLine,
    kind: RecordKind,
    metadata_version: MetadataVersion,
) -> Option<i16> {
    let rule = WRITE_RULES
        .iter()
        .rfind(|rule| rule.kind == kind && rule.line <= line)?;
    if rule.until.is_some_and(|until| metadata_version.0 >= until) {
        return None;
    }
    let entry = rule
        .versions
        .iter()
        .rev()
        .find(|(since, _)| metadata_version.0 >= *since);
    entry.map(|(_, version)| *version)
}
