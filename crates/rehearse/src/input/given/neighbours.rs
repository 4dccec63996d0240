//! Finds directories of a node that its configuration no longer lists, such as a disk that was dropped from `log.dirs`, or the
//! directory that a restore or a new format has replaced.

use std::collections::BTreeMap;
use std::fs::{self, DirEntry};
use std::path::{Path, PathBuf};

use config::meta_properties;
use disk::path;
use itertools::Itertools as _;
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::partition_metadata;
use records::NodeId;
use world::unloaded_copies::may_hold_records;

use super::ownership::{Ids, Owner, Place, owner};

/// Where [`find`] looks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Search {
    /// Next to a directory, and one level below: `data.old` and `backup/data` for `data`.
    Siblings,
    /// Also at parallel paths: `/disk2/kafka` for `/disk1/kafka`.
    AllDisks,
}

/// Searches for more directories of `node` near `dirs`.
pub(super) fn find(dirs: &[String], node: NodeId, search: Search) -> Vec<String> {
    let configured: Vec<Ids> = dirs.iter().filter_map(Ids::read).collect();
    let has_own_log = dirs.iter().any(|dir| has_metadata_log(dir));
    let mut seen: Vec<_> = dirs.iter().flat_map(fs::canonicalize).collect();
    let mut neighbours = Vec::new();
    for dir in dirs.iter().flat_map(|dir| with_link_target(dir)) {
        let disks =
            (search == Search::AllDisks).then(|| children(path::parent(path::parent(&dir))));
        let parallel = disks.iter().flatten().map(|disk| {
            let has_second_metadata_log =
                has_own_log && children(disk).iter().any(|dir| has_metadata_log(dir));
            let place = Place::ParallelDisk {
                has_second_metadata_log,
            };
            (path::join(disk, path::file_name(&dir)), place)
        });
        let nearby = surroundings(&dir).into_iter().map(|folder| {
            let place = place_of(&folder, &dir);
            (folder, place)
        });
        for (candidate, place) in nearby.chain(parallel) {
            let ids = Ids::read(&candidate);
            if owner(node, &configured, place, ids.as_ref()) == Owner::Own
                && (ids.is_some() || children(&candidate).iter().any(|folder| has_log(folder)))
                && let Ok(canonical_path) = fs::canonicalize(&candidate)
                && !seen.contains(&canonical_path)
            {
                seen.push(canonical_path);
                neighbours.push(candidate);
            }
        }
    }
    neighbours
}

/// The files and folders around `dir` that may hold records of `node`, but whose owner is unknown: loose segments, log folders such as
/// `orders-0.bak`, unreadable folders, and log directories that [`find`] has not taken. `dirs` are all directories of the node, which are read anyway.
pub(super) fn unowned_copies(dir: &str, dirs: &[String], node: NodeId) -> Vec<String> {
    // A partition folder can be a link to a folder outside the log directory.
    let read_folders = dirs.iter().cloned().chain(children(dir));
    let read_folders: Vec<_> = read_folders.flat_map(fs::canonicalize).collect();
    let is_outside = |folder: PathBuf| !read_folders.iter().any(|read| folder.starts_with(read));
    let is_unread = |folder: &str| fs::canonicalize(folder).is_ok_and(is_outside);
    let holds_records = |entry: DirEntry| may_hold_records(&entry.file_name().to_string_lossy());
    let (mut folders, configured) = (Vec::new(), Vec::from_iter(Ids::read(dir)));
    for dir in with_link_target(dir).into_iter().chain(linked_places(dir)) {
        let nearby = surroundings(&dir);
        let is_unlisted_log = |log: &String| {
            has_log(log) && !is_recovery_backup(log) && !nearby.contains(log) && is_unread(log)
        };
        let has_own_log = |folder: &str, place: Place| {
            owner(node, &configured, place, Ids::read(folder).as_ref()) != Owner::Foreign
                && children(folder).iter().any(is_unlisted_log)
        };
        let may_be_copy = |folder: &&String| match fs::read_dir(folder) {
            Ok(entries) => {
                entries.flatten().any(holds_records) || has_own_log(folder, place_of(folder, &dir))
            }
            Err(_) => is_named_after(folder, &dir),
        };
        folders.extend(nearby.iter().filter(may_be_copy).cloned());
        folders.extend(
            entries(path::parent(&dir)).filter(|file| {
                may_hold_records(path::file_name(file)) && Path::new(file).is_file()
            }),
        );
        let place = Place::Nearby {
            is_sibling: false,
            has_same_name: false,
        };
        let is_of_node = |folder: &String| !nearby.contains(folder) && has_own_log(folder, place);
        folders.extend(in_renamed_parents(&dir).filter(is_of_node));
    }
    folders.retain(|folder| is_unread(folder));
    folders
}

/// The place of one of the [`surroundings`] of `dir`.
fn place_of(folder: &str, dir: &str) -> Place {
    let is_sibling = path::parent(folder) == path::parent(dir);
    let has_same_name = is_named_after(folder, dir);
    if is_numbered_peer(folder, dir) {
        Place::NumberedPeer
    } else if is_sibling && has_same_name && !differ_only_in_number(folder, dir) {
        Place::Renamed
    } else {
        Place::Nearby {
            is_sibling,
            has_same_name,
        }
    }
}

/// The path of `dir` in each copy of its parent: `kafka.bak/data` for `kafka/data`.
fn in_renamed_parents(dir: &str) -> impl Iterator<Item = String> {
    let parent = path::parent(dir);
    let others = children(path::parent(parent)).into_iter();
    others
        .filter(move |other| place_of(other, parent) == Place::Renamed)
        .map(|other| path::join(&other, path::file_name(dir)))
}

fn is_named_after(folder: &str, dir: &str) -> bool {
    let (name, word) = (path::file_name(folder), path::file_name(dir));
    // A short name is in many words by chance, as `a` is in `staging`.
    if word.len() < 4 {
        return name
            .split(|c: char| !c.is_alphanumeric())
            .any(|part| part == word);
    }
    name.contains(word)
}

fn with_link_target(dir: &str) -> Vec<String> {
    let dir = path::clean(dir);
    let target = fs::read_link(&dir).and_then(|_| fs::canonicalize(&dir));
    let target = target.map(|target| target.display().to_string());
    std::iter::once(dir).chain(target).collect()
}

/// The targets of the partition folders of `dir` that are links.
pub(super) fn linked_logs(dir: &str) -> impl Iterator<Item = String> {
    entries(dir).filter_map(|folder| {
        let target = with_link_target(&folder).into_iter().nth(1)?;
        has_log(&folder).then_some(target)
    })
}

/// Each folder into which the partition folders of `dir` are linked, and one link's target in it. Copies can lie around both.
fn linked_places(dir: &str) -> impl Iterator<Item = String> + use<> {
    let by_parent: BTreeMap<String, String> = linked_logs(dir)
        .map(|target| (path::parent(&target).to_owned(), target))
        .collect();
    by_parent.into_iter().flat_map(<[String; 2]>::from)
}

/// The folders next to `dir`, and the subfolders of those that are not log directories. A deeper search could cover the whole machine.
fn surroundings(dir: &str) -> Vec<String> {
    let mut folders = children(path::parent(dir));
    let others = folders.iter().filter(|folder| {
        !is_numbered_peer(folder, dir)
            && !Path::new(folder).join(meta_properties::FILE_NAME).exists()
    });
    let subfolders: Vec<_> = others.flat_map(|folder| children(folder)).collect();
    folders.extend(subfolders);
    folders.retain(|folder| !is_recovery_backup(folder));
    folders
}

/// Whether a recovery procedure has saved or moved files to this folder. The procedure has already reported what it gives up.
fn is_recovery_backup(folder: &str) -> bool {
    let [parent, name] = [path::parent(folder), folder].map(path::file_name);
    let is_backup = parent.starts_with("backup-") && parent.contains("-node-");
    is_backup && (name.starts_with("dir-") || name.starts_with("aside-"))
}

/// Whether `other` is named like another server's directory, as `data-3` is next to `data-2`.
fn is_numbered_peer(other: &str, dir: &str) -> bool {
    dir.ends_with(char::is_numeric)
        && path::parent(other) == path::parent(dir)
        && differ_only_in_number(other, dir)
}

/// Whether two folder names are equal except for a number at their ends, as `data`, `data2` and `data-11` are. `data-1-2` extends `data-1`.
fn differ_only_in_number(first: &str, second: &str) -> bool {
    // A longer number is a date.
    const MAX_SUFFIX_LEN: usize = 5;
    let names = [first, second].map(path::file_name);
    let stems = names.map(|name| name.trim_end_matches(char::is_numeric));
    let stems = stems.map(|stem| stem.trim_end_matches(['-', '_']));
    stems[0] == stems[1] && names[0].len().abs_diff(names[1].len()) <= MAX_SUFFIX_LEN
}

fn has_metadata_log(dir: &str) -> bool {
    Path::new(dir).join(METADATA_LOG_DIR_NAME).is_dir()
}

fn has_log(folder: &str) -> bool {
    path::file_name(folder) == METADATA_LOG_DIR_NAME
        || Path::new(folder)
            .join(partition_metadata::FILE_NAME)
            .exists()
}

fn entries(dir: &str) -> impl Iterator<Item = String> {
    let entries = fs::read_dir(Path::new(".").join(dir)).into_iter().flatten();
    entries
        .filter_map(|entry| Some(path::join(dir, entry.ok()?.file_name().to_str()?)))
        .sorted()
}

/// The subfolders of `dir`, including links to folders.
fn children(dir: &str) -> Vec<String> {
    entries(dir)
        .filter(|child| Path::new(child).is_dir())
        .collect()
}
