//! Finds directories of a node that its configuration no longer lists, such as a disk that was dropped from `log.dirs`, or the
//! directory that a restore or a new format has replaced.

use std::fs;
use std::path::Path;

use config::meta_properties;
use config::properties::Properties;
use disk::{path, regular};
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::partition_metadata;
use records::NodeId;

use super::conflicts::Node;
use super::container::mounts::Mount;
use super::directories::Directories;
use crate::limits::MAX_CONFIG_BYTES;

/// Where [`find`] looks.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum Search {
    Siblings,
    /// Also at parallel paths: `/disk2/kafka` for `/disk1/kafka`.
    AllDisks,
}

/// Adds its sibling directories to each node that is read from its configured paths, except those that another node uses. Parallel paths
/// are not searched, because this machine may hold copies of many clusters.
pub(super) fn add_to_local_nodes(nodes: &mut [Node]) {
    let in_use: Vec<_> = nodes
        .iter()
        .flat_map(|(.., directories)| directories.real_paths())
        .collect();
    for (source, config, directories) in nodes {
        let dirs = directories.paths();
        if let (None, Directories::Local(mounts)) = (&source.container, directories) {
            let mut found = find(&dirs, config.node_id, Search::Siblings);
            found.retain(|dir| !in_use.contains(&fs::canonicalize(dir).ok()));
            mounts.extend(found.into_iter().map(|dir| (dir.clone(), Mount::Bind(dir))));
        }
    }
}

/// Searches for more directories of `node` near `dirs`.
pub(super) fn find(dirs: &[String], node: NodeId, search: Search) -> Vec<String> {
    let configured_meta: Vec<Properties> = dirs
        .iter()
        .filter_map(|dir| read_meta_properties(dir))
        .collect();
    let matches_configured = |other: &Properties, key| {
        configured_meta
            .iter()
            .any(|meta| meta.get(key) == other.get(key))
    };
    let has_node_id = |other: &Properties| other.get("node.id") == Some(&node.to_string());
    // If a configured directory has another node id, disks were swapped, and nearby directories may belong to another server.
    let is_swapped = !configured_meta.iter().all(has_node_id);
    let mut seen: Vec<_> = dirs.iter().flat_map(fs::canonicalize).collect();
    let mut neighbours = Vec::new();
    for dir in dirs.iter().map(|dir| path::clean(dir)) {
        let (parent, name) = (path::parent(&dir), path::file_name(&dir));
        let siblings = children(parent).into_iter().map(|sibling| (sibling, true));
        let disks = (search == Search::AllDisks).then(|| children(path::parent(parent)));
        let parallel_dirs = disks
            .into_iter()
            .flatten()
            .map(|disk| (path::join(&disk, name), false));
        for (candidate, is_sibling) in siblings.chain(parallel_dirs) {
            let other_name = path::file_name(&candidate);
            let is_numbered = differ_only_in_number(other_name, name);
            // A name such as `data.old` shows where a directory came from, even if its `meta.properties` does not.
            let is_renamed = is_sibling && other_name.contains(name) && !is_numbered;
            let belongs_to_node = match read_meta_properties(&candidate) {
                None => is_renamed && children(&candidate).iter().any(|folder| has_log(folder)),
                Some(other) if is_renamed => has_node_id(&other),
                Some(other) => {
                    // With a configured `directory.id`, `data-3` next to `data-2` is another server's clone, and a parallel path a backup.
                    let is_foreign = (!is_sibling
                        || (is_numbered && name.ends_with(char::is_numeric)))
                        && matches_configured(&other, "directory.id");
                    let is_same_cluster = matches_configured(&other, "cluster.id")
                        || (is_sibling && configured_meta.is_empty());
                    has_node_id(&other) && is_same_cluster && !is_swapped && !is_foreign
                }
            };
            if belongs_to_node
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

/// The unreadable folders next to `dir` that are named after it, such as a `data.old` of root. Their owner and content are unknown.
pub(super) fn unreadable_siblings(dir: &str) -> Vec<String> {
    let dir = path::clean(dir);
    let mut siblings = children(path::parent(&dir));
    siblings.retain(|other| {
        let is_copy = *other != dir && path::file_name(other).contains(path::file_name(&dir));
        is_copy && Path::new(other).is_dir() && fs::read_dir(path::join(other, ".")).is_err()
    });
    siblings
}

/// Whether two names are equal except for a number at their ends, as `data`, `data2` and `data-11` are. A date does not count.
fn differ_only_in_number(first: &str, second: &str) -> bool {
    const MAX_SUFFIX_LEN: usize = 5;
    let [first_stem, second_stem] = [first, second]
        .map(|name| name.trim_end_matches(|ch: char| ch.is_ascii_digit() || "-_".contains(ch)));
    first_stem == second_stem && first.len().abs_diff(second.len()) <= MAX_SUFFIX_LEN
}

fn has_log(folder: &str) -> bool {
    path::file_name(folder) == METADATA_LOG_DIR_NAME
        || Path::new(folder)
            .join(partition_metadata::FILE_NAME)
            .exists()
}

/// `None` if the file is missing, or so damaged that it has no node id.
fn read_meta_properties(dir: &str) -> Option<Properties> {
    let file = Path::new(dir).join(meta_properties::FILE_NAME);
    let content = regular::read(&file, MAX_CONFIG_BYTES).ok()?;
    let properties = Properties::parse(meta_properties::FILE_NAME, &content).ok();
    properties.filter(|properties| properties.get("node.id").is_some())
}

fn children(dir: &str) -> Vec<String> {
    let entries = fs::read_dir(Path::new(".").join(dir))
        .into_iter()
        .flatten()
        .flatten();
    let mut paths: Vec<String> = entries
        .filter_map(|entry| Some(path::join(dir, entry.file_name().to_str()?)))
        .collect();
    paths.sort();
    paths
}
