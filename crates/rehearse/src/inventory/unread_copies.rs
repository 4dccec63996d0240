//! Finds the files and folders that may hold metadata which no log of the input has, but whose content could not be compared.

use std::collections::BTreeSet;

use config::meta_properties;
use disk::path;
use raft_log::partition_metadata::{self, PartitionMetadata};
use records::Uuid;
use world::{UNREAD_MARKER, is_metadata_log};

use crate::plan::PlannedNode;

/// The paths of the unread copies on a node, except those of topic partitions, which the `messages` module reports.
pub(super) fn of(node: &PlannedNode) -> BTreeSet<String> {
    let topic_id = |folder: &str| {
        let file = path::join(folder, partition_metadata::FILE_NAME);
        Some(
            PartitionMetadata::parse(&file, &node.disk.peek(&file)?)
                .ok()?
                .topic_id,
        )
    };
    let is_topic = |folder| topic_id(folder).is_some_and(|id| id != Uuid::METADATA_TOPIC_ID);
    let copies = node.disk.files_in("").filter_map(|file| {
        let folder = path::parent(file.name);
        if let Some(copy) = file.name.strip_suffix(UNREAD_MARKER) {
            let is_in_topic = is_topic(folder) && !is_metadata_log(path::file_name(copy));
            return (!is_topic(copy) && !is_in_topic).then_some(copy);
        }
        let is_renamed_log = path::file_name(file.name) == partition_metadata::FILE_NAME
            && !is_metadata_log(path::file_name(folder))
            && !node
                .disk
                .has_entry(&path::join(folder, meta_properties::FILE_NAME))
            && topic_id(folder) == Some(Uuid::METADATA_TOPIC_ID);
        is_renamed_log.then_some(folder)
    });
    copies.map(str::to_owned).collect()
}
