//! Finds the files and folders that may hold metadata records, but that are not loaded as a log: see [`world::unloaded_copies`].

use std::collections::BTreeSet;

use disk::path;
use raft_log::partition_metadata;
use records::Uuid;
use world::is_metadata_log;
use world::unloaded_copies::copy_of;

use crate::plan::PlannedNode;

/// The unloaded copies on the simulated disk, in the log directories `dirs` and outside them.
pub(super) fn on_disk(node: &PlannedNode, dirs: &[String]) -> Vec<String> {
    let prefix = |dir: &String| path::join(&path::normalize(dir), "");
    let prefixes: Vec<_> = dirs.iter().map(|dir| (dir, prefix(dir))).collect();
    let copies = node.disk.files_in("").filter_map(|file| {
        let folder = path::parent(file.name);
        let is_topic_id = path::file_name(file.name) == partition_metadata::FILE_NAME;
        // A log directory inside another one is read on its own.
        let inside = prefixes
            .iter()
            .filter_map(|(dir, prefix)| Some((dir, file.name.strip_prefix(prefix)?)));
        let Some((dir, name)) = inside.min_by_key(|(_, name)| name.len()) else {
            // A folder with only some partition folders, such as `data.old/orders-0`, is read but is no log directory.
            return is_topic_id.then(|| path::parent(folder).to_owned());
        };
        let is_renamed_log = || {
            is_topic_id
                && name.matches('/').count() == 1
                && !is_metadata_log(name)
                && node.topic_id_in(folder) == Some(Uuid::METADATA_TOPIC_ID)
        };
        let copy = copy_of(name).or_else(|| is_renamed_log().then(|| path::parent(name)))?;
        Some(path::join(dir, copy))
    });
    copies.collect()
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
