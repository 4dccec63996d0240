//! Finds the files and folders that may hold metadata records, but that are not loaded as a log: see [`world::unloaded_copies`].

use std::collections::BTreeSet;

use disk::path;
use raft_log::partition_metadata::{self, PartitionMetadata};
use records::Uuid;
use world::is_metadata_log;
use world::unloaded_copies::{UNLOADED_MARKER, is_in_nested_log_dir, marker};

use crate::plan::PlannedNode;

/// The paths of the unloaded copies in the log directories `dirs`, except copies of topic partitions, which `messages` reports.
pub(super) fn of(node: &PlannedNode, dirs: &[String]) -> BTreeSet<String> {
    let topic_id = |folder: &str| {
        let file = path::join(folder, partition_metadata::FILE_NAME);
        let metadata = PartitionMetadata::parse(&file, &node.disk.peek(&file)?).ok()?;
        Some(metadata.topic_id)
    };
    let is_topic = |folder: &str| topic_id(folder).is_some_and(|id| id != Uuid::METADATA_TOPIC_ID);
    let mut copies = BTreeSet::new();
    for dir in dirs {
        for file in node.disk.files_in(dir) {
            if let Some(marker) = marker(file.name, false)
                && !is_in_nested_log_dir(dir, file.name, dirs)
            {
                let copy = path::join(dir, marker.trim_end_matches(UNLOADED_MARKER));
                let is_in_topic =
                    is_topic(path::parent(&copy)) && !is_metadata_log(path::file_name(&copy));
                copies.extend((!is_topic(&copy) && !is_in_topic).then_some(copy));
            } else if let Some((folder, partition_metadata::FILE_NAME)) = file.name.split_once('/')
                && !is_metadata_log(folder)
                && topic_id(&path::join(dir, folder)) == Some(Uuid::METADATA_TOPIC_ID)
            {
                copies.insert(path::join(dir, folder));
            }
        }
    }
    copies
}
