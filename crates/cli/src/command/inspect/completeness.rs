//! Finds what no single file shows: the members that an archive of `collect` lacks, and the records that a log has lost.

use std::collections::BTreeSet;
use std::path::Path;

use disk::path;
use disk::tree::Budget;
use files::inspect::file_report::Content;
use files::inspect::source::SourceKind;
use files::inspect::{FileReport, InspectReport};
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::{Corrupt, FileKind};
use rehearse::input::given::missing_from_archive;
use terminal::Diagnosis;
use world::SimDisk;

/// The folder of the simulated disk that stands for the source.
const ROOT: &str = "source";

/// Reads a source, and applies the checks of `diagnose` that need only one node's files.
pub(super) fn inspect(source: &str, budget: &mut Budget) -> Result<InspectReport, Diagnosis> {
    let mut report = files::inspect::inspect(source, budget)?;
    if report.is_complete() && matches!(report.kind, SourceKind::Archive(_)) {
        report.not_read = missing_from_archive(source);
    }
    // A file that seems missing may be among those that were not read.
    if report.is_complete() && report.kind != SourceKind::File {
        for folder in metadata_logs(&report) {
            add_lost_records(&mut report.files, &folder);
        }
    }
    Ok(report)
}

/// The folders of the metadata logs, and of their renamed copies.
fn metadata_logs(report: &InspectReport) -> BTreeSet<String> {
    let root = Path::new(&report.path).canonicalize().unwrap_or_default();
    let folders = report.files.iter().filter_map(|file| {
        let folder = path::parent(&file.path);
        let is_log = file.kind == FileKind::QuorumState
            || root.join(folder).ends_with(METADATA_LOG_DIR_NAME);
        is_log.then(|| folder.to_owned())
    });
    folders.collect()
}

fn add_lost_records(files: &mut Vec<FileReport>, folder: &str) {
    let is_in_log = |file: &FileReport| path::parent(&file.path) == folder;
    let is_damaged = |file: &FileReport| file.kind == FileKind::Segment && !file.damage.is_empty();
    if files.iter().any(|file| is_in_log(file) && is_damaged(file)) {
        return;
    }
    let on_disk = |name: &str| path::clean(&path::join(ROOT, name));
    let mut disk = SimDisk::new();
    for file in files.iter() {
        let has_node_id = file.kind == FileKind::MetaProperties
            && path::parent(&file.path) == path::parent(folder);
        if let Some(bytes) = file
            .bytes
            .clone()
            .filter(|_| has_node_id || is_in_log(file))
        {
            // A start renames a swap file, so its records are not lost.
            let swapped = file.path.strip_suffix(".swap");
            let swapped = swapped.filter(|name| files.iter().all(|other| other.path != *name));
            disk.put(&on_disk(swapped.unwrap_or(&file.path)), bytes);
        }
    }
    for damage in rehearse::log_damage(&disk, &on_disk(folder)) {
        let is_segment = |file: &FileReport| is_in_log(file) && file.kind == FileKind::Segment;
        let own = files
            .iter()
            .position(|file| on_disk(&file.path) == damage.file);
        // The other files have had their own checks.
        if own.is_some_and(|at| !is_segment(&files[at])) {
            continue;
        }
        let file = match own.or_else(|| files.iter().rposition(is_segment)) {
            Some(at) => &mut files[at],
            None => missing_segment(files, folder),
        };
        let (position, found) = (
            own.map_or(file.size, |_| 0),
            format!("that {}", damage.reason),
        );
        let lost = Corrupt::invalid(&file.path, position, "a complete log", found);
        file.damage.push(lost);
    }
}

/// Adds an entry for the segments of a folder that has none.
fn missing_segment<'a>(files: &'a mut Vec<FileReport>, folder: &str) -> &'a mut FileReport {
    let path = path::join(folder, "*.log");
    let at = files.partition_point(|file| file.path < path);
    let missing = FileReport {
        path,
        kind: FileKind::Segment,
        size: 0,
        bytes: None,
        content: Content::None,
        damage: Vec::new(),
        notes: vec!["this folder has no segment".to_owned()],
    };
    files.insert_mut(at, missing)
}
