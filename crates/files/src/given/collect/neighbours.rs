//! Finds directories of a node that its configuration no longer lists, such as a disk that was dropped from `log.dirs`.

use std::fs;
use std::path::Path;

use config::meta_properties;
use config::properties::Properties;
use disk::{path, regular};
use records::NodeId;

use crate::limits::MAX_CONFIG_BYTES;

/// Searches for more directories of `node` among the siblings of `dirs`, and at parallel paths (`/disk2/kafka` for `/disk1/kafka`).
pub(super) fn find(dirs: &[String], node: NodeId) -> Vec<String> {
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
    if !configured_meta.iter().all(has_node_id) {
        return Vec::new();
    }
    let mut seen: Vec<_> = dirs.iter().flat_map(fs::canonicalize).collect();
    let mut neighbours = Vec::new();
    for dir in dirs.iter().map(|dir| path::clean(dir)) {
        let (parent, name) = (path::parent(&dir), path::file_name(&dir));
        let siblings = children(parent).into_iter().map(|sibling| (sibling, true));
        let parallel_dirs = children(path::parent(parent))
            .into_iter()
            .map(|disk| (path::join(&disk, name), false));
        for (candidate, is_sibling) in siblings.chain(parallel_dirs) {
            let belongs_to_node = read_meta_properties(&candidate).is_some_and(|other| {
                // A copy has the `directory.id` of a configured directory. Next to that, it may be what a restore has replaced.
                has_node_id(&other)
                    && (is_sibling || !matches_configured(&other, "directory.id"))
                    && (matches_configured(&other, "cluster.id")
                        || is_sibling && configured_meta.is_empty())
            });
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

fn read_meta_properties(dir: &str) -> Option<Properties> {
    let file = Path::new(dir).join(meta_properties::FILE_NAME);
    let content = regular::read(&file, MAX_CONFIG_BYTES).ok()?;
    Properties::parse(meta_properties::FILE_NAME, &content).ok()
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
