//! Inspects the segment of a topic that the user has named. Its records are not metadata, so only the batches are checked.

use std::path::Path;

use raft_log::FileKind;

use super::batches::{check_epoch, scan};
use super::file_report::FileReport;
use super::source::SourceKind;
use crate::topic_data::is_topic_file;

/// A compacted segment can have a gap after every batch.
const MAX_NOTES: usize = 3;

/// Returns `None`, and changes nothing, unless the file is a segment in a folder that is named like a partition, and has batches but no
/// metadata. The name alone does not do, because a copy of the metadata log can be called `node-1`.
pub(super) fn check(source: &str, kind: SourceKind, report: &mut FileReport) -> Option<()> {
    let root = Path::new(source).canonicalize().ok()?;
    let path = match kind {
        SourceKind::File => root,
        _ => root.join(&report.path),
    };
    if report.kind != FileKind::Segment || !is_topic_file(&path.to_string_lossy()) {
        return None;
    }
    let (batches, damage) = scan(&report.path, report.bytes.as_ref()?);
    let batches_with_records = || batches.iter().filter(|entry| entry.batch.count() > 0);
    let has_metadata = batches_with_records().any(|entry| {
        if entry.batch.is_control() {
            // The markers of transactions are control records too, of types that raft does not have.
            let records = entry.batch.control_records().unwrap_or_default();
            records.iter().any(|record| record.kind().is_some())
        } else {
            entry.batch.data_records().is_ok()
        }
    });
    if has_metadata {
        return None;
    }
    let (first, last) = (batches.first()?, batches.last()?);
    // Messages stay out of every output.
    (report.bytes, report.damage) = (None, damage);
    report.note(format!(
        "a segment of a topic, with offsets {} to {}: its checksums and the order of its batches are checked, but not its messages",
        first.batch.base_offset(),
        last.batch.next_offset().saturating_sub(1)
    ));
    for (previous, entry) in batches.iter().zip(&batches[1..]) {
        let (end, base) = (previous.batch.next_offset(), entry.batch.base_offset());
        if base < end {
            let expected = format!("a batch that starts at offset {end} or later");
            report.add_invalid_field(entry.position, expected, format!("offset {base}"));
        } else if base > end && report.notes.len() <= MAX_NOTES {
            let last = base - 1;
            report.note(format!(
                "offsets {end} to {last} are missing, which is right only after a compaction"
            ));
        }
        check_epoch(report, entry, previous.batch.leader_epoch());
    }
    Some(())
}
