//! Searches nested folders on this machine for [`world::unloaded_copies`].

use std::collections::BTreeSet;
use std::path::Path;

use disk::tree::{Budget, Candidate, ReadPolicy, read_tree};
use disk::{EntryKind, ReadOnlyDisk, StdDisk, Via, path};
use world::unloaded_copies::{UNLOADED_MARKER, may_hold_records};

/// Finds the folders with segments or snapshots in `subfolder` of the local log directory `dir`. Returns their relative paths with the
/// suffix [`UNLOADED_MARKER`]. If the search is incomplete, `subfolder` itself is among them.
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
    let (folders, is_complete) = if Path::new(&location).is_symlink() {
        (BTreeSet::new(), false)
    } else {
        record_folders(&location, |_| true)
    };
    let marker = |folder: &str| path::clean(&path::join(subfolder, folder)) + UNLOADED_MARKER;
    // Usually only root can read `lost+found`.
    let unsearched = (!is_complete && !subfolder.ends_with("/lost+found")).then_some("");
    folders
        .iter()
        .map(String::as_str)
        .chain(unsearched)
        .map(marker)
        .collect()
}

/// The folders below `root` that may hold segments or snapshots, and whether the search was complete. It enters only the folders that
/// `is_searched` accepts, and follows no links.
pub(super) fn record_folders(
    root: &str,
    is_searched: impl Fn(&str) -> bool,
) -> (BTreeSet<String>, bool) {
    let mut folders = BTreeSet::new();
    let mut visit = |entry: &Candidate| match (entry.kind, entry.via) {
        (EntryKind::Directory, Via::Link) => ReadPolicy::Refused("a link"),
        (EntryKind::Directory, _) if is_searched(entry.path) => ReadPolicy::Whole,
        (EntryKind::File { .. }, _) if may_hold_records(&path::join(root, entry.path)) => {
            folders.insert(path::parent(entry.path).to_owned());
            ReadPolicy::IGNORE
        }
        _ => ReadPolicy::IGNORE,
    };
    let mut disk = ReadOnlyDisk::new(StdDisk::new());
    let tree = read_tree(&mut disk, root, &mut Budget::default(), &mut visit);
    let is_complete = tree.is_ok_and(|tree| tree.into_complete_files().is_ok());
    (folders, is_complete)
}
