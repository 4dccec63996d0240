//! Searches nested folders on this machine for [`world::unloaded_copies`].

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use disk::tree::{Budget, Candidate, ReadPolicy};
use disk::{EntryKind, Special, Via, path};
use world::unloaded_copies::may_hold_records;

/// Finds the folders with segments or snapshots in `subfolder` of the local log directory `dir`. Returns their relative paths.
/// A link counts as such a folder, and so does a folder behind one, because a search there could cover the whole machine.
pub(super) fn unloaded_copies(dir: &str, subfolder: &str) -> BTreeSet<String> {
    let location = path::join(dir, subfolder);
    // With a link such as `current -> .`, the folders of the log directory also appear as subfolders.
    let top_level = path::join(dir, path::file_name(subfolder));
    if resolve(&location) == resolve(&top_level) {
        return BTreeSet::new();
    }
    let is_behind_link = resolve(&location) != resolve(dir).join(subfolder);
    let folders = if is_behind_link && !is_normally_unreadable(subfolder) {
        BTreeSet::from([String::new()])
    } else {
        record_folders(&location, |_| true)
    };
    let in_log_dir = |folder: &String| path::clean(&path::join(subfolder, folder));
    folders.iter().map(in_log_dir).collect()
}

/// The folders below `root` that hold segments or snapshots, or that cannot be searched for them. It enters only the folders that
/// `is_searched` accepts, and follows no links.
pub(super) fn record_folders(root: &str, is_searched: impl Fn(&str) -> bool) -> BTreeSet<String> {
    let is_below_root = |link: &str| resolve(&path::join(root, link)).starts_with(resolve(root));
    let mut folders = BTreeSet::new();
    let mut visit = |entry: &Candidate| match (entry.kind, entry.via) {
        (EntryKind::Directory, Via::Link) if is_below_root(entry.path) => ReadPolicy::Ignore,
        (EntryKind::Directory, Via::Link) => ReadPolicy::Refused("a link"),
        (EntryKind::Directory, _) if is_searched(entry.path) => ReadPolicy::Whole,
        (EntryKind::Special(Special::Unreachable(_) | Special::NameNotUtf8), _) => {
            ReadPolicy::Refused("possibly a folder")
        }
        (EntryKind::File { .. }, _) if may_hold_records(&path::join(root, entry.path)) => {
            folders.insert(path::parent(entry.path).to_owned());
            ReadPolicy::Ignore
        }
        _ => ReadPolicy::Ignore,
    };
    match files::read_local_tree(root, &mut Budget::default(), &mut visit) {
        Ok(tree) => {
            let skipped = tree.into_parts().1.into_iter().map(|entry| entry.path);
            folders.extend(skipped.filter(|folder| !is_normally_unreadable(folder)));
        }
        Err(_) => folders.extend((!is_normally_unreadable(root)).then(String::new)),
    }
    folders
}

fn resolve(path: &str) -> PathBuf {
    std::fs::canonicalize(path).unwrap_or_else(|_| path.into())
}

/// Whether a folder is `lost+found`, which only root can read even on a healthy host.
pub(super) fn is_normally_unreadable(folder: &str) -> bool {
    Path::new(folder).ends_with("lost+found")
}
