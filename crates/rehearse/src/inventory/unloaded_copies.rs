//! Finds the files and folders that may hold metadata records, but that are not loaded as a log: see [`world::unloaded_copies`].

use std::collections::BTreeSet;

use disk::path;
use raft_log::partition_metadata;
use records::Uuid;
use world::is_metadata_log;
use world::unloaded_copies::{copy_of, is_in_nested_log_dir};

use crate::plan::PlannedNode;

/// The unloaded copies on the simulated disk, in the log directories `dirs` and outside them.
pub(super) fn on_disk(node: &PlannedNode, dirs: &[String]) -> Vec<String> {
    let mut copies = Vec::new();
    for dir in dirs {
        for file in node.disk.files_in(dir) {
            if let Some(copy) = copy_of(file.name)
                && !is_in_nested_log_dir(dir, &path::join(dir, file.name), dirs)
            {
                copies.push(path::join(dir, copy));
            } else if let Some((folder, partition_metadata::FILE_NAME)) = file.name.split_once('/')
                && !is_metadata_log(folder)
                && node.topic_id_in(&path::join(dir, folder)) == Some(Uuid::METADATA_TOPIC_ID)
            {
                copies.push(path::join(dir, folder));
            }
        }
    }
    // A folder with only some partition folders, such as `data.old/orders-0`, is read but is no log directory.
    let prefixes: Vec<String> = dirs.iter().map(|dir| path::join(dir, "")).collect();
    let outside = node.disk.files_in("").filter(|file| {
        path::file_name(file.name) == partition_metadata::FILE_NAME
            && !prefixes.iter().any(|dir| file.name.starts_with(dir))
    });
    copies.extend(outside.map(|file| path::parent(path::parent(file.name)).to_owned()));
    copies
}

/// The `copies` that may hold metadata. The others are of topic partitions, which `messages` reports.
pub(super) fn of_metadata<'a>(
    node: &PlannedNode,
    dirs: &[String],
    copies: &'a BTreeSet<String>,
) -> impl Iterator<Item = &'a String> {
    copies
        .iter()
        .filter(|copy| !dirs.iter().any(|dir| is_of_topic(node, dir, copy)))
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
