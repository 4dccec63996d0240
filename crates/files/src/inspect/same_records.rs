//! Checks whether two snapshot files contain the same records.

use bytes::Bytes;
use disk::path::file_name;
use raft_log::batch::RecordError;
use raft_log::checkpoint::parse_name;
use records::control::ControlRecord;

use super::FileReport;
use super::file_report::Content;

/// Whether both files are complete snapshots with the same id and the same records.
///
/// Batch boundaries, timestamps and the order of metadata records are ignored, because they vary between processes: Kafka iterates over
/// hash maps, and keys such as `ConfigResource` hash by enum identity (`4.4:metadata/…/image/ConfigurationsImage.java`,
/// `4.4:clients/…/common/config/ConfigResource.java`).
pub(super) fn have_same_records(left: &FileReport, right: &FileReport) -> bool {
    let id = |file: &FileReport| parse_name(file_name(&file.path)).ok().flatten();
    let are_intact = left.damage.is_empty() && right.damage.is_empty();
    id(left).is_some()
        && id(left) == id(right)
        && are_intact
        && records(left).is_some_and(|own| Some(own) == records(right))
}

/// The control records in their order, and the sorted values of the metadata records.
fn records(file: &FileReport) -> Option<(Vec<ControlRecord>, Vec<Option<Bytes>>)> {
    let Content::Batches(batches) = &file.content else {
        return None;
    };
    let (mut control, mut metadata) = (Vec::new(), Vec::new());
    for entry in batches {
        if entry.batch.is_control() {
            control.extend(entry.batch.control_records().ok()?);
        } else {
            let values = entry.batch.records().map(|record| Ok(record?.value));
            metadata.extend(values.collect::<Result<Vec<_>, RecordError>>().ok()?);
        }
    }
    metadata.sort_unstable();
    Some((control, metadata))
}
