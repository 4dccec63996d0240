//! Recognizes *unloaded copies*: entries of a log directory that may hold records, but that Kafka does not load. A failed restore leaves
//! them behind, as when `cp -r` puts a partition folder inside the existing one.

use disk::path;
use raft_log::FileKind;

use crate::load::is_metadata_log;

/// The suffix of an empty file that stands for an unloaded copy on a simulated disk: `orders-0/orders-0.not-loaded`.
pub const UNLOADED_MARKER: &str = ".not-loaded";

/// Whether a folder is named `TOPIC-PARTITION`, possibly followed by `.ID-delete`, `.ID-future` or `.ID-stray`
/// (`4.4:storage/…/log/LocalLog.java`). The name alone is not proof: `node-1` matches too.
pub fn is_partition_name(name: &str) -> bool {
    let renamed = ["-delete", "-future", "-stray"]
        .into_iter()
        .find_map(|suffix| name.strip_suffix(suffix));
    let name = renamed.map_or(name, |rest| {
        rest.rsplit_once('.').map_or(rest, |(name, _)| name)
    });
    name.rsplit_once('-')
        .is_some_and(|(_, partition)| partition.parse::<u32>().is_ok())
}

/// The path of the marker for the unloaded copy that is or contains `entry`, if any. Both paths are relative to the log directory.
///
/// Files of a metadata log get no marker, because kraftsim reads them whatever their names.
pub fn marker(entry: &str, is_directory: bool) -> Option<String> {
    if entry.ends_with(UNLOADED_MARKER) {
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
        // fsck names a recovered file or folder by its inode number, so it could be a segment or a log.
        Some(name)
            if folder == "lost+found" && name.trim_start_matches('#').parse::<u64>().is_ok() =>
        {
            Some(folder.to_owned())
        }
        Some(name) if is_directory || names.next().is_some() => {
            let is_hidden = folder.starts_with('.') || name.starts_with('.');
            let is_copy = is_log_folder(folder) || is_log_folder(name);
            (is_copy && !is_hidden && name != "lost+found").then(|| path::join(folder, name))
        }
        Some(_) if is_metadata_log(folder) => None,
        Some(name) if is_partition_name(folder) => {
            FileKind::original_segment_name(name).map(|_| entry.to_owned())
        }
        Some(name) => has_records(name).then(|| folder.to_owned()),
    };
    Some(copy? + UNLOADED_MARKER)
}

/// Whether the top-level folder of `entry` in `dir` is or contains one of `log_dirs`, so that it is read as a log directory of its own.
pub fn is_in_nested_log_dir(dir: &str, entry: &str, log_dirs: &[String]) -> bool {
    let folder = path::join(dir, entry.split('/').next().unwrap_or_default());
    let prefix = path::normalize(&folder) + "/";
    log_dirs
        .iter()
        .any(|dir| (path::normalize(dir) + "/").starts_with(&prefix))
}
