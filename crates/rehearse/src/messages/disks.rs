//! Which broker the disks of an input node belong to.

use std::collections::{BTreeMap, BTreeSet};

use config::meta_properties::{self, MetaProperties};
use disk::path;
use records::{NodeId, Uuid};
use world::SimDisk;

use crate::plan::PlannedNode;

/// The brokers that are not in the input, and at whose registered address a node with new disks listens.
pub(super) fn displaced_brokers(
    addresses: &BTreeMap<NodeId, Vec<(String, u16)>>,
    directories: &BTreeMap<NodeId, Vec<Uuid>>,
    input_nodes: &[(&PlannedNode, Vec<String>)],
) -> BTreeSet<NodeId> {
    let nodes = || input_nodes.iter().map(|(node, _)| *node);
    let is_taken = |(host, port): &(String, u16)| {
        nodes()
            .filter(|node| has_new_disks(node, directories))
            .any(|node| {
                let server = node.server();
                let mut listeners = server
                    .advertised_listeners
                    .iter()
                    .flatten()
                    .chain(&server.listeners);
                listeners.any(|listener| {
                    listener.port == i32::from(*port) && listener.host.as_deref() == Some(host)
                })
            })
    };
    let absent = addresses
        .iter()
        .filter(|(id, _)| nodes().all(|node| node.id() != **id));
    absent
        .filter(|(_, all)| all.iter().any(is_taken))
        .map(|(id, _)| *id)
        .collect()
}

/// `None` if the file is missing or unreadable.
pub(crate) fn meta_properties_of(disk: &SimDisk, dir: &str) -> Option<MetaProperties> {
    let file = path::join(dir, meta_properties::FILE_NAME);
    MetaProperties::parse(&file, &disk.peek(&file)?).ok()
}

/// The ids of the node's log directories; `None` if one is unknown.
pub(super) fn directory_ids(node: &PlannedNode) -> Option<BTreeSet<Uuid>> {
    let dirs = node.server().log_dirs.iter();
    dirs.map(|dir| meta_properties_of(&node.disk, dir)?.directory_id)
        .collect()
}

/// The node id in the first readable `meta.properties`, if it differs from the configured id.
pub(crate) fn mismatched_disk_owner(node: &PlannedNode) -> Option<NodeId> {
    let mut dirs = node.server().log_dirs.iter();
    let owner = dirs.find_map(|dir| meta_properties_of(&node.disk, dir)?.node_id)?;
    (owner != node.id()).then_some(owner)
}

/// Whether none of the node's log directories is one that its broker has registered.
pub(crate) fn has_new_disks(node: &PlannedNode, registered: &BTreeMap<NodeId, Vec<Uuid>>) -> bool {
    let known = registered.get(&node.id()).map_or(&[][..], Vec::as_slice);
    node.server().log_dirs.iter().all(|dir| {
        let file = path::join(dir, meta_properties::FILE_NAME);
        let Some(bytes) = node.disk.peek(&file) else {
            return node.disk.files_in(dir).next().is_none();
        };
        let id = MetaProperties::parse(&file, &bytes)
            .ok()
            .and_then(|meta| meta.directory_id);
        id.is_some_and(|id| !known.is_empty() && !known.contains(&id))
    })
}
