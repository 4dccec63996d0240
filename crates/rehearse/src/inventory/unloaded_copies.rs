//! Finds the files and folders that may hold metadata records, but that are not loaded as a log: see [`world::unloaded_copies`].

use std::collections::BTreeSet;

use disk::path;
use raft_log::partition_metadata;
use records::Uuid;
use world::is_metadata_log;
use world::unloaded_copies::{UNLOADED_MARKER, is_in_nested_log_dir, marker};

use crate::plan::PlannedNode;

/// The paths of the unloaded copies in and next to the log directories `dirs`, except copies of topic partitions, which `messages` reports.
pub(super) fn of(node: &PlannedNode, dirs: &[String]) -> BTreeSet<String> {
    let markers = node
        .disk
        .files_in("")
        .filter_map(|file| file.name.strip_suffix(UNLOADED_MARKER));
    let outside = markers.filter(|copy| {
        !dirs
            .iter()
            .any(|dir| copy.starts_with(&path::join(dir, "")))
    });
    let mut copies: BTreeSet<String> = outside.map(str::to_owned).collect();
    for dir in dirs {
        for file in node.disk.files_in(dir) {
            if let Some(marker) = marker(file.name)
                && !is_in_nested_log_dir(dir, file.name, dirs)
            {
                let copy = path::join(dir, marker.trim_end_matches(UNLOADED_MARKER));
                copies.extend((!is_of_topic(node, dir, &copy)).then_some(copy));
            } else if let Some((folder, partition_metadata::FILE_NAME)) = file.name.split_once('/')
                && !is_metadata_log(folder)
                && node.topic_id_in(&path::join(dir, folder)) == Some(Uuid::METADATA_TOPIC_ID)
            {
                copies.insert(path::join(dir, folder));
            }
        }
    }
    copies
}

/// Whether `copy` is a topic's folder in `dir`, a renamed segment in it, or the folder's own copy that `cp -r` has put into it.
fn is_of_topic(node: &PlannedNode, dir: &str, copy: &str) -> bool {
    let (parent, name) = (path::parent(copy), path::file_name(copy));
    let is_nested = name.starts_with(path::file_name(parent)) || name.contains(".log");
    let folder = if is_nested && parent != dir {
        parent
    } else {
        copy
    };
    let is_topic = |id| id != Uuid::METADATA_TOPIC_ID;
    path::parent(folder) == dir && node.topic_id_in(folder).is_some_and(is_topic)
}
