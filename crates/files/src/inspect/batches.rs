//! Inspects files of record batches: segments, snapshots and `bootstrap.checkpoint`.

use bytes::Bytes;
use disk::path::file_name;
use raft_log::batch::{Batch, Checksum, RecordError, read_batches, read_batches_with};
use raft_log::checkpoint::{Checkpoint, SnapshotState, parse_name, snapshot_file_name};
use raft_log::log::{check_offsets, offset_in_name};
use raft_log::{Corrupt, Damage, FileKind};
use records::control::ControlRecord;
use records::metadata::{MetadataRecord, VersionedRecord};

use super::file_report::{Content, FileReport, PositionedBatch};

// Byte positions within a batch header.
const LEADER_EPOCH_POSITION: u64 = 12;
const LAST_OFFSET_DELTA_POSITION: u64 = 23;

/// Returns all batches with a readable header, and the corruption found. The scan continues past checksum errors.
pub(super) fn scan(path: &str, content: &Bytes) -> (Vec<PositionedBatch>, Vec<Corrupt>) {
    let (mut batches, mut damage) = (Vec::new(), Vec::new());
    let mut position = 0;
    while position < content.len() as u64 {
        let (batch, has_valid_checksum) = match read_batches(path, content, position).next() {
            None => break,
            Some(Ok(batch)) => (batch, true),
            Some(Err(error)) => {
                damage.push(error);
                // The header of a batch with a wrong checksum may still lead to the next batch.
                match read_batches_with(path, content, position, Checksum::Ignore).next() {
                    Some(Ok(batch)) => (batch, false),
                    _ => break,
                }
            }
        };
        let size = batch.size() as u64;
        batches.push(PositionedBatch {
            position,
            batch,
            checksum_holds: has_valid_checksum,
        });
        position += size;
    }
    (batches, damage)
}

fn check_records(batch: &Batch) -> Result<(), RecordError> {
    if batch.is_control() {
        batch.control_records().map(drop)
    } else {
        batch.data_records().map(drop)
    }
}

/// Inspects a segment, a snapshot or `bootstrap.checkpoint`.
pub(super) fn inspect(report: &mut FileReport, content: &Bytes) {
    let (batches, damage) = scan(&report.path, content);
    report.damage = damage;
    match report.kind {
        FileKind::Checkpoint => checkpoint(report, content, &batches),
        FileKind::Legacy => legacy(report, content, &batches),
        _ => segment(report, &batches),
    }
    report.content = Content::Batches(batches);
}

/// Reports a batch whose epoch is lower than the `previous` one.
pub(super) fn check_epoch(report: &mut FileReport, entry: &PositionedBatch, previous: i32) {
    let epoch = entry.batch.leader_epoch();
    if epoch < previous {
        let expected = format!("epoch {previous} or later");
        let position = entry.position + LEADER_EPOCH_POSITION;
        report.add_invalid_field(position, expected, format!("epoch {epoch}"));
    }
}

/// Finds the part of a segment that the next start would remove, and offsets and epochs that are out of sequence.
fn segment(report: &mut FileReport, batches: &[PositionedBatch]) {
    let path = report.path.clone();
    if let Some(first) = report.damage.first() {
        let valid = batches.iter().take_while(|batch| batch.checksum_holds);
        let valid_len = valid.last().map_or(0, PositionedBatch::end);
        let truncated_bytes = report.size - valid_len;
        let problem = match first.damage {
            Damage::Torn => "ends inside a batch",
            Damage::Invalid => "contains an invalid batch",
        };
        report.note(format!(
            "{problem}: the next start keeps the first {valid_len} bytes, truncates {truncated_bytes}, and deletes all later segments"
        ));
    }
    for entry in batches.iter().filter(|entry| entry.checksum_holds) {
        if let Err(error) = check_records(&entry.batch) {
            report.damage.push(error.in_file(&path, entry.position));
        }
    }
    let base = offset_in_name(file_name(&path));
    if base.is_none() {
        report.note("its name does not begin with an offset");
    }
    let mut next_offset = base.unwrap_or(0);
    let mut epoch = -1;
    let mut has_offset_error = false;
    for entry in batches {
        let (position, batch) = (entry.position, &entry.batch);
        if base.is_none() && position == 0 {
            next_offset = batch.base_offset();
        }
        let offsets = (base.unwrap_or(next_offset), next_offset);
        if let Err(error) = check_offsets(&path, position, offsets, batch) {
            has_offset_error = true;
            report.damage.push(error);
        } else if i64::from(batch.last_offset_delta()) != i64::from(batch.count()) - 1 {
            let expected = format!("a last offset delta of {}", batch.count() - 1);
            let found = batch.last_offset_delta().to_string();
            report.add_invalid_field(position + LAST_OFFSET_DELTA_POSITION, expected, found);
        } else if batch.base_offset() != next_offset {
            let found = format!("offset {}", batch.base_offset());
            let expected = format!("a batch that starts at offset {next_offset}");
            report.add_invalid_field(position, expected, found);
        }
        check_epoch(report, entry, epoch);
        (next_offset, epoch) = (next_offset.max(batch.next_offset()), batch.leader_epoch());
    }
    if has_offset_error {
        let note = "its offsets are out of order: a server does not start with this file";
        report.note(note);
    }
}

/// Notes that a server exits with `error`, and adds the error to the damage unless the scan has found it too.
fn report_exit(report: &mut FileReport, verb: &str, error: Corrupt) {
    report.note(format!("a server that {verb} it exits: {error}"));
    if report
        .damage
        .iter()
        .all(|known| known.position != error.position)
    {
        report.damage.push(error);
    }
}

/// Inspects a snapshot: checks whether a server can load it, and whether it ends with a footer.
fn checkpoint(report: &mut FileReport, content: &Bytes, batches: &[PositionedBatch]) {
    let path = report.path.clone();
    let name = parse_name(file_name(&path)).unwrap_or_else(|error| {
        report.note(format!(
            "a server does not start if a file has this name: {error}"
        ));
        None
    });
    let (id, state) = name.map(|name| (name.id, name.state)).unzip();
    let id = id.unwrap_or_default();
    let is_partial = state == Some(SnapshotState::Partial);
    let canonical_name = snapshot_file_name(id);
    if state == Some(SnapshotState::Frozen) && file_name(&path) != canonical_name {
        report.note(format!(
            "a server parses this name as {canonical_name} and opens that file, so it may not start: remove this file"
        ));
    }
    match simulate_load(&Checkpoint::new(&path, id, content.clone())) {
        _ if is_partial => {}
        Err(error) => report_exit(report, "loads", error),
        Ok(Some(end)) => report.note(format!("a server treats byte {end} as the end of the file")),
        Ok(None) => {}
    }
    let has_footer = batches.last().is_some_and(|last| {
        last.batch.is_control()
            && matches!(
                last.batch.control_records().as_deref(),
                Ok([.., ControlRecord::SnapshotFooter(_)])
            )
    });
    if !has_footer && !is_partial {
        report.add_early_end("a footer");
        report.note("it has no footer, which no server requires");
    }
}

/// Reads the snapshot as a server does. Returns the position of a torn final batch, if there is one.
fn simulate_load(checkpoint: &Checkpoint) -> Result<Option<u64>, Corrupt> {
    let mut batches = checkpoint.batches();
    for result in batches.by_ref() {
        let (position, batch) = result?;
        check_records(&batch).map_err(|error| error.in_file(checkpoint.name(), position))?;
    }
    Ok(batches.torn().map(|_| batches.position()))
}

/// Inspects `bootstrap.checkpoint`, whose checksums Kafka does not verify.
fn legacy(report: &mut FileReport, content: &Bytes, batches: &[PositionedBatch]) {
    match raft_log::legacy::LegacyFile::parse(&report.path, content) {
        Err(error) => report_exit(report, "reads", error),
        Ok(file) => {
            if file.torn.is_some() {
                let end = batches.last().map_or(0, PositionedBatch::end);
                report.note(format!("a server treats byte {end} as the end of the file"));
            }
            if batches.iter().any(|batch| !batch.checksum_holds) {
                report.note("a server does not verify the checksums of this file");
            }
            let is_version = |record: &VersionedRecord| matches!(&record.record, MetadataRecord::FeatureLevel(feature) if feature.name == "metadata.version");
            if !file.records().any(is_version) {
                let note = "it contains no metadata.version, so a server that reads it exits";
                report.add_early_end("a record of metadata.version");
                report.note(note);
            }
        }
    }
}
