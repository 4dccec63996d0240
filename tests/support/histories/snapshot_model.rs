//! Computes from a recorded log when a checkpoint (snapshot) is due, and which records it must contain.

use files::json;
use files::json::Secrets;
use files::recorded::record as encode_record;
use image::{Delta, Dialect, MetadataImage};
use records::metadata::{MetadataRecord, VersionedRecord};
use releases::Release;
use serde_json::json;

use super::recording::Recording;
use crate::recorded::Record;

/// Default of `metadata.log.max.record.bytes.between.snapshots`.
const DEFAULT_SNAPSHOT_BYTES: u64 = 20 * 1024 * 1024;

/// The records that a checkpoint at `offset` must contain; `None` if the recorded log cannot be replayed up to there.
pub(super) fn checkpoint_records(recording: &Recording, offset: i64) -> Option<Vec<Record>> {
    let release: Release = recording.version().parse().ok()?;
    let dialect = Dialect::from_rules(&release.rules());
    let mut image = MetadataImage::empty();
    let mut checkpoint = vec![control_record("SnapshotHeader")];
    let mut kraft_records: [Option<Record>; 2] = [None, None];
    for (record_offset, record) in recorded_records(recording) {
        if record_offset >= offset {
            break;
        }
        match record.kind.as_str() {
            "KRaftVersion" => kraft_records[0] = Some(record),
            "KRaftVoters" => kraft_records[1] = Some(record),
            "LeaderChange" => {}
            _ => apply_record(&mut image, &record, &dialect)?,
        }
    }
    checkpoint.extend(kraft_records.into_iter().flatten());
    checkpoint.push(control_record("SnapshotFooter"));
    let version = image.features().metadata_version();
    let version = version.unwrap_or(dialect.features.minimum_supported);
    let records = image.snapshot_records(version, &dialect).ok()?;
    for record in &records {
        let as_json = json::record(record, Secrets::Shown);
        checkpoint.push(serde_json::from_value(as_json).ok()?);
    }
    Some(checkpoint)
}

fn control_record(kind: &str) -> Record {
    Record {
        kind: kind.to_owned(),
        version: 0,
        data: serde_json::Map::new(),
    }
}

/// Applies a recorded record to the image; `None` if the record cannot be decoded or applied.
pub(super) fn apply_record(
    image: &mut MetadataImage,
    recorded: &Record,
    dialect: &Dialect,
) -> Option<()> {
    let record = VersionedRecord::decode(&encode_record(&json!(recorded)).ok()?).ok()?;
    let is_transaction_marker = matches!(
        record.record,
        MetadataRecord::BeginTransaction(_)
            | MetadataRecord::EndTransaction(_)
            | MetadataRecord::AbortTransaction(_)
    );
    if is_transaction_marker {
        return Some(());
    }
    image.apply(&record, dialect, &mut Delta::default()).ok()
}

/// All committed records of the recording with their offsets. Placeholders are resolved to the real ids and ports.
fn recorded_records(recording: &Recording) -> impl Iterator<Item = (i64, Record)> + '_ {
    let batches = recording.actions().iter().flat_map(|entry| &entry.records);
    batches.flat_map(move |batch| {
        let resolved_batch = recording.outcome.placeholders.resolve_batch(batch);
        (batch.offset..).zip(resolved_batch.records)
    })
}

/// Whether the recorded batches in the offset range `from..to` are large enough to trigger a snapshot.
pub(super) fn is_snapshot_due(recording: &Recording, from: i64, to: i64) -> bool {
    let key = "metadata.log.max.record.bytes.between.snapshots";
    let configured_bytes = [&recording.spec.config, &recording.spec.controller_config]
        .into_iter()
        .filter_map(|settings| settings.get(key)?.as_str())
        .find_map(|text| text.parse().ok());
    let batches = recording.actions().iter().flat_map(|entry| &entry.records);
    let batches_in_range = batches.filter(|batch| (from..to).contains(&batch.offset));
    let bytes: u64 = batches_in_range.map(|batch| batch.size).sum();
    bytes >= configured_bytes.unwrap_or(DEFAULT_SNAPSHOT_BYTES)
}
