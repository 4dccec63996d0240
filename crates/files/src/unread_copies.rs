//! Recognizes entries of a log directory that may hold records, but that neither Kafka nor kraftsim reads. A failed restore leaves such
//! copies behind, as when `cp -r` puts a partition folder inside the existing one.

use disk::path;
use raft_log::FileKind;
use world::{UNREAD_MARKER, is_metadata_log};

use crate::topic_data::is_partition_name;

/// The path of the marker file for the unread copy that is or contains `entry`, if there is one. Both paths are relative to the log directory.
///
/// Files of a metadata log get no marker, because they are loaded whatever their names.
pub(crate) fn marker(entry: &str, is_directory: bool) -> Option<String> {
    if entry.ends_with(UNREAD_MARKER) {
        return Some(entry.to_owned());
    }
    let mut names = entry.split('/');
    let folder = names.next()?;
    let is_log_folder = |name| is_partition_name(name) || is_metadata_log(name);
    let has_records = |name: &str| {
        FileKind::original_segment_name(name).is_some()
            || name.starts_with("0000")
                && matches!(
                    FileKind::from_name(name),
                    FileKind::Segment | FileKind::Checkpoint
                )
    };
    let copy = match names.next() {
        None => (!is_directory && has_records(folder)).then(|| folder.to_owned()),
        // fsck renames what it recovers, so any entry may be a log or a segment.
        Some(_) if folder == "lost+found" => Some(folder.to_owned()),
        Some(name) if is_directory || names.next().is_some() => {
            let is_system_folder = |name: &str| name == "lost+found" || name.starts_with('.');
            let is_copy = is_log_folder(folder) || is_log_folder(name);
            (is_copy && !is_system_folder(folder) && !is_system_folder(name))
                .then(|| path::join(folder, name))
        }
        Some(_) if is_metadata_log(folder) => None,
        Some(name) if is_partition_name(folder) => {
            FileKind::original_segment_name(name).map(|_| entry.to_owned())
        }
        Some(name) => has_records(name).then(|| folder.to_owned()),
    };
    Some(copy? + UNREAD_MARKER)
}

/// Whether the top-level folder of `entry` in `dir` is or contains one of `log_dirs`, so that it is read as a log directory of its own.
pub(crate) fn is_in_nested_log_dir(dir: &str, entry: &str, log_dirs: &[String]) -> bool {
    let folder = path::join(dir, entry.split('/').next().unwrap_or_default());
    let prefix = path::normalize(&folder) + "/";
    log_dirs
        .iter()
        .any(|dir| (path::normalize(dir) + "/").starts_with(&prefix))
}
