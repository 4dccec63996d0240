//! Searches the folders that are nested in a partition or in another folder of a log directory for [`world::unloaded_copies`].

use std::collections::BTreeSet;
use std::path::Path;

use disk::tree::{Budget, Candidate, ReadPolicy, read_tree};
use disk::{EntryKind, ReadOnlyDisk, StdDisk, Via, path};
use world::unloaded_copies::{UNLOADED_MARKER, marker};

use super::directories::Directories;

/// The markers for the unloaded copies in an entry of the log directory `dir`.
pub(super) fn markers_of_entry(
    directories: &Directories,
    dir: &str,
    entry: &Candidate,
) -> BTreeSet<String> {
    if entry.kind != EntryKind::Directory {
        return marker(entry.path).into_iter().collect();
    }
    // An archive lists its files at every depth, but the walk of a local directory does not enter subfolders.
    match directories.location(dir) {
        Some((None, local_dir)) if entry.path.contains('/') => {
            unloaded_markers(&local_dir, entry.path)
        }
        _ => BTreeSet::new(),
    }
}

/// The markers for the unloaded copies in `subfolder` of the local log directory `dir`. A folder that is not searched, because it is a
/// link or unreadable, counts as a copy.
pub(super) fn unloaded_markers(dir: &str, subfolder: &str) -> BTreeSet<String> {
    let location = path::join(dir, subfolder);
    // With a link such as `current -> .`, the folders of the log directory also appear as subfolders.
    let top_level = Path::new(dir).join(path::file_name(subfolder));
    if let (Ok(nested), Ok(top_level)) = (
        Path::new(&location).canonicalize(),
        top_level.canonicalize(),
    ) && nested == top_level
    {
        return BTreeSet::new();
    }
    let mut markers = BTreeSet::new();
    let mut visit = |entry: &Candidate| match (entry.kind, entry.via) {
        (EntryKind::Directory, Via::Link) => ReadPolicy::Refused("a link"),
        (EntryKind::Directory, _) => ReadPolicy::Whole,
        _ => {
            markers.extend(marker(&path::join(subfolder, entry.path)));
            ReadPolicy::IGNORE
        }
    };
    let mut disk = ReadOnlyDisk::new(StdDisk::new());
    let is_searched = !Path::new(&location).is_symlink()
        && read_tree(&mut disk, &location, &mut Budget::default(), &mut visit)
            .is_ok_and(|tree| tree.into_complete_files().is_ok());
    markers.extend((!is_searched).then(|| format!("{subfolder}{UNLOADED_MARKER}")));
    markers
}
