//! Recognizes *unloaded copies*: entries of a log directory that may hold records, but that Kafka does not load. A failed restore leaves
//! them behind, as when `cp -r` puts a partition folder inside the existing one.

use disk::path;
use raft_log::FileKind;
use raft_log::log::METADATA_LOG_DIR_NAME;

/// Whether a folder is the metadata log, or a renamed one such as `__cluster_metadata-0.bak`.
pub fn is_metadata_log(folder: &str) -> bool {
    folder.starts_with(METADATA_LOG_DIR_NAME)
}

/// Whether Kafka itself renamed a partition folder, by appending `.ID-delete`, `.ID-future` or `.ID-stray`
/// (`4.4:storage/…/log/LocalLog.java`).
pub fn is_renamed_by_kafka(folder: &str) -> bool {
    let suffix = folder.rsplit_once('-').map(|(_, suffix)| suffix);
    matches!(suffix, Some("delete" | "future" | "stray"))
}

/// Whether a folder is named `TOPIC-PARTITION`, or was until Kafka renamed it. The name alone is not proof: `node-1` matches too.
pub fn is_partition_name(name: &str) -> bool {
    let name = match name.rsplit_once('-') {
        Some((rest, _)) if is_renamed_by_kafka(name) => {
            rest.rsplit_once('.').map_or(rest, |(name, _)| name)
        }
        _ => name,
    };
    name.rsplit_once('-')
        .is_some_and(|(_, partition)| partition.parse::<u32>().is_ok())
}

/// The unloaded copy that is or contains `file`, if any. Both paths are relative to the log directory.
///
/// Every segment and snapshot is an unloaded copy, at any depth, unless it is in a place from which kraftsim reads it.
pub fn copy_of(file: &str) -> Option<&str> {
    let (folder, name) = (path::parent(file), path::file_name(file));
    if !may_hold_records(file) {
        None
    } else if folder.contains('/') {
        Some(folder)
    } else if is_metadata_log(folder) {
        // A file that begins with an offset is compared with the log, unless its suffix makes it pass for one of Kafka's.
        let is_compared = FileKind::from_name(name) == FileKind::Unknown
            || is_segment_name(name)
            || matches!(
                name.split_once('.'),
                Some((_, "checkpoint" | "checkpoint.part"))
            );
        (offset_position(name) != Some(0) || !is_compared).then_some(file)
    } else if is_partition_name(folder) {
        (!is_segment_name(name)).then_some(file)
    } else if folder.is_empty() {
        Some(file)
    } else {
        Some(folder)
    }
}

/// Whether a broker gives a segment this name, also during a compaction. It takes only the offset from any other name, and opens
/// the segment of that offset instead (`loadSegmentFiles` in `4.4:storage/…/log/LogLoader.java`).
fn is_segment_name(name: &str) -> bool {
    name.split_once('.').is_some_and(|(offset, extension)| {
        offset_position(offset) == Some(0)
            && offset.len() == 20
            && matches!(extension, "log" | "log.swap" | "log.cleaned")
    })
}

/// Whether a file may be a segment or a snapshot that is not marked as deleted. Its name may have any prefix or extension.
pub fn may_hold_records(file: &str) -> bool {
    // fsck names a recovered file or folder by its inode number.
    let recovered = file
        .split('/')
        .skip_while(|name| *name != "lost+found")
        .nth(1);
    let name = path::file_name(file);
    let is_auxiliary = name.contains("index") || name.contains(".snapshot");
    recovered.is_some_and(|inode| inode.trim_start_matches('#').parse::<u64>().is_ok())
        || (offset_position(name).is_some() && !is_auxiliary && !name.ends_with(".deleted"))
}

/// Where an offset begins in a file name. Kafka pads it to 20 digits, so its first digit is a zero.
fn offset_position(name: &str) -> Option<usize> {
    let mut windows = name.as_bytes().windows(20);
    windows.position(|window| window[0] == b'0' && window.iter().all(u8::is_ascii_digit))
}

/// Whether the full path `entry` is in another of the `log_dirs` below `dir`, and is therefore read as a part of that one.
pub fn is_in_nested_log_dir(dir: &str, entry: &str, log_dirs: &[String]) -> bool {
    let (dir, entry) = (path::normalize(dir), path::normalize(entry));
    let others = log_dirs.iter().map(|other| path::normalize(other));
    let mut nested = others.filter(|other| other.len() > dir.len());
    nested.any(|other| entry.starts_with(&(other + "/")))
}
