//! The record versions that each release line can read, and the version that it writes at a metadata.version.

use super::RecordKind;
use crate::feature::{Line, MetadataVersion};

/// Each row is (record, first release line, highest schema version). An unlisted record has version 0 in all releases.
/// A listed record is unknown to releases older than its first row.
///
/// Source: `…:metadata/src/main/resources/common/metadata/*.json` of each branch.
const MAX_VERSIONS: &[(RecordKind, Line, i16)] = &[
    (RecordKind::RegisterBroker, Line::V3_7, 3),
    (RecordKind::RegisterBroker, Line::V4_3, 4),
    (RecordKind::BrokerRegistrationChange, Line::V3_7, 2),
    (RecordKind::BrokerRegistrationChange, Line::V4_3, 3),
    (RecordKind::Partition, Line::V3_7, 2),
    (RecordKind::PartitionChange, Line::V3_7, 2),
    (RecordKind::ClearElr, Line::V4_0, 0),
    (RecordKind::UnregisterController, Line::V4_4, 0),
];

/// The lowest and highest version of `kind` in this release line. `None` if the release line lacks the record type;
/// reading it is then fatal.
pub fn valid_versions(line: Line, kind: RecordKind) -> Option<(i16, i16)> {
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
    line: Line,
    /// (first metadata.version, written version), ascending. If the list is empty, the record is not written any
    /// more.
    since: &'static [(i16, i16)],
    /// The first metadata.version at which the record is no longer written.
    until: Option<i16>,
}

const fn rule(kind: RecordKind, line: Line, since: &'static [(i16, i16)]) -> WriteRule {
    WriteRule {
        kind,
        line,
        since,
        until: None,
    }
}

/// The rules of each record, oldest release line first. Releases older than a record's first rule do not write it.
#[rustfmt::skip]
const WRITE_RULES: &[WriteRule] = &[
    rule(RecordKind::RegisterBroker, Line::V3_7, &[(1, 0), (7, 1), (8, 2), (17, 3)]),
    rule(RecordKind::RegisterBroker, Line::V4_3, &[(1, 0), (7, 1), (8, 2), (17, 3), (30, 4)]),
    rule(RecordKind::UnregisterBroker, Line::V3_7, &[(1, 0)]),
    rule(RecordKind::RegisterController, Line::V3_7, &[(15, 0)]),
    rule(RecordKind::UnregisterController, Line::V4_4, &[(33, 0)]),
    rule(RecordKind::Topic, Line::V3_7, &[(1, 0)]),
    rule(RecordKind::RemoveTopic, Line::V3_7, &[(1, 0)]),
    // Up to 3.9, version 2 begins with the first unstable level.
    rule(RecordKind::Partition, Line::V3_7, &[(1, 0), (17, 1), (20, 2)]),
    rule(RecordKind::Partition, Line::V3_8, &[(1, 0), (17, 1), (21, 2)]),
    rule(RecordKind::Partition, Line::V3_9, &[(1, 0), (17, 1), (22, 2)]),
    rule(RecordKind::Partition, Line::V4_0, &[(1, 0), (17, 1), (23, 2)]),
    rule(RecordKind::PartitionChange, Line::V3_7, &[(1, 0), (17, 1), (20, 2)]),
    rule(RecordKind::PartitionChange, Line::V3_8, &[(1, 0), (17, 1), (21, 2)]),
    rule(RecordKind::PartitionChange, Line::V3_9, &[(1, 0), (17, 1), (22, 2)]),
    rule(RecordKind::PartitionChange, Line::V4_0, &[(1, 0), (17, 1), (23, 2)]),
    // The version depends on the kind of change. This is the highest version that may be written.
    rule(RecordKind::BrokerRegistrationChange, Line::V3_7, &[(6, 0), (7, 1), (17, 2)]),
    rule(RecordKind::BrokerRegistrationChange, Line::V4_3, &[(6, 0), (7, 1), (17, 2), (30, 3)]),
    WriteRule { kind: RecordKind::FenceBroker, line: Line::V3_7, since: &[(1, 0)], until: Some(6) },
    rule(RecordKind::FenceBroker, Line::V4_0, &[]),
    WriteRule { kind: RecordKind::UnfenceBroker, line: Line::V3_7, since: &[(1, 0)], until: Some(6) },
    rule(RecordKind::UnfenceBroker, Line::V4_0, &[]),
    rule(RecordKind::FeatureLevel, Line::V3_7, &[(4, 0)]),
    rule(RecordKind::Config, Line::V3_7, &[(1, 0)]),
    rule(RecordKind::ClientQuota, Line::V3_7, &[(1, 0)]),
    rule(RecordKind::ProducerIds, Line::V3_7, &[(1, 0)]),
    rule(RecordKind::AccessControlEntry, Line::V3_7, &[(1, 0)]),
    rule(RecordKind::RemoveAccessControlEntry, Line::V3_7, &[(1, 0)]),
    rule(RecordKind::NoOp, Line::V3_7, &[(5, 0)]),
    rule(RecordKind::ZkMigrationState, Line::V3_7, &[(8, 0)]),
    rule(RecordKind::ZkMigrationState, Line::V4_0, &[]),
    rule(RecordKind::UserScramCredential, Line::V3_7, &[(11, 0)]),
    rule(RecordKind::RemoveUserScramCredential, Line::V3_7, &[(11, 0)]),
    rule(RecordKind::BeginTransaction, Line::V3_7, &[(13, 0)]),
    rule(RecordKind::EndTransaction, Line::V3_7, &[(13, 0)]),
    rule(RecordKind::AbortTransaction, Line::V3_7, &[(13, 0)]),
    rule(RecordKind::DelegationToken, Line::V3_7, &[(14, 0)]),
    rule(RecordKind::RemoveDelegationToken, Line::V3_7, &[(14, 0)]),
    rule(RecordKind::ClearElr, Line::V4_0, &[(23, 0)]),
];

/// The version of `kind` that a controller of `line` writes at `metadata_version`; `None` if it does not write this
/// record.
///
/// For [`RecordKind::BrokerRegistrationChange`] this is the highest version. The written version depends on the
/// change: 0 for fencing, 1 for a shutdown, 2 for log directories, 3 for cordoned log directories.
pub fn record_version_for(
    line: Line,
    kind: RecordKind,
    metadata_version: MetadataVersion,
) -> Option<i16> {
    let row = WRITE_RULES
        .iter()
        .rfind(|row| row.kind == kind && row.line <= line)?;
    if row.until.is_some_and(|until| metadata_version.0 >= until) {
        return None;
    }
    let since = row
        .since
        .iter()
        .rev()
        .find(|(since, _)| metadata_version.0 >= *since);
    since.map(|(_, version)| *version)
}
