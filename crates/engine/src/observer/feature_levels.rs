//! The feature levels that the committed log and the files of a node contain, to explain why a process exits.

use invariants::logs::Logs;
use records::OffsetAndEpoch;
use records::feature::UnstableFeatureVersions;
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::Rules;
use world::Machine;

use super::activation::{data_records, snapshot_file};
use super::expected_bootstrap::latest_snapshot;
use super::log_reader;

/// Feature levels, oldest first.
pub(super) type Levels = Vec<(String, i16)>;

pub(super) fn level_in(record: &VersionedRecord) -> Option<(String, i16)> {
    match &record.record {
        MetadataRecord::FeatureLevel(level) => Some((level.name.clone(), level.feature_level)),
        _ => None,
    }
}

pub(super) fn committed_levels(logs: &Logs) -> Levels {
    let records = logs
        .committed()
        .iter()
        .flat_map(invariants::CommittedBatch::metadata);
    records.filter_map(level_in).collect()
}

/// The feature levels at the start of a snapshot.
pub(super) fn snapshot_levels(machine: &Machine, id: OffsetAndEpoch) -> Levels {
    data_records(&snapshot_file(machine, id))
        .map_while(|record| level_in(&record))
        .collect()
}

/// The feature levels of the latest snapshot, followed by those in the log from offset `from` on.
pub(super) fn stored_levels(machine: &Machine, from: i64) -> Levels {
    let snapshot = latest_snapshot(machine).filter(|id| id.offset > 0);
    let mut levels = snapshot.map_or_else(Vec::new, |id| snapshot_levels(machine, id));
    let log = log_reader::log(machine);
    let batches = log
        .quorum_changes()
        .filter(|batch| batch.next_offset() > from);
    let records = batches.flat_map(invariants::records);
    levels.extend(records.filter_map(|record| level_in(&record)));
    levels
}

/// The first level that is too new for a release.
pub(super) fn first_unsupported<'a>(
    levels: &'a Levels,
    rules: &Rules,
) -> Option<&'a (String, i16)> {
    let supported = rules
        .features
        .supported_features(UnstableFeatureVersions::Disabled);
    levels.iter().find(|(feature, level)| {
        let known = supported.iter().find(|(name, _)| name == feature);
        known.map_or(0, |(_, range)| range.max) < *level
    })
}

pub(super) fn has_unsupported_level(levels: &Levels, rules: &Rules) -> bool {
    first_unsupported(levels, rules).is_some()
}
