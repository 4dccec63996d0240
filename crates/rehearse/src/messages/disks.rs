//! Which broker the disks of an input node belong to.

use std::collections::{BTreeMap, BTreeSet};

use records::metadata::RegisterBrokerRecord;
use records::{NodeId, Uuid};

use crate::configs::all_listeners;
use crate::plan::PlannedNode;
use crate::stored::{has_files, is_formatted, meta_properties_in};

/// The brokers that are not in the input, and at whose registered address a node with new disks listens.
pub(super) fn displaced_brokers(
    registrations: &BTreeMap<NodeId, RegisterBrokerRecord>,
    directories: &BTreeMap<NodeId, Vec<Uuid>>,
    input_nodes: &[(&PlannedNode, Vec<String>)],
) -> BTreeSet<NodeId> {
    let nodes = || input_nodes.iter().map(|(node, _)| *node);
    let new_nodes = nodes().filter(|node| has_new_disks(node, directories));
    let listeners: Vec<_> = new_nodes
        .flat_map(|node| all_listeners(node.server()))
        .collect();
    let is_displaced = |id: &NodeId| {
        let mut pairs = itertools::iproduct!(&registrations[id].end_points, &listeners);
        nodes().all(|node| node.id() != *id)
            && pairs.any(|(own, new)| {
                new.port == i32::from(own.port) && new.host.as_ref() == Some(&own.host)
            })
    };
    registrations.keys().copied().filter(is_displaced).collect()
}

/// The ids of the node's log directories; `None` if one is unknown.
pub(super) fn directory_ids(node: &PlannedNode) -> Option<BTreeSet<Uuid>> {
    let dirs = node.server().log_dirs.iter();
    dirs.map(|dir| meta_properties_in(&node.disk, dir)?.directory_id)
        .collect()
}

/// The node id in the first readable `meta.properties`, if it differs from the configured id.
pub(crate) fn mismatched_disk_owner(node: &PlannedNode) -> Option<NodeId> {
    let mut dirs = node.server().log_dirs.iter();
    let owner = dirs.find_map(|dir| meta_properties_in(&node.disk, dir)?.node_id)?;
    (owner != node.id()).then_some(owner)
}

/// Whether none of the node's log directories is one that its broker has registered.
pub(crate) fn has_new_disks(node: &PlannedNode, registered: &BTreeMap<NodeId, Vec<Uuid>>) -> bool {
    let known = registered.get(&node.id()).map_or(&[][..], Vec::as_slice);
    node.server().log_dirs.iter().all(|dir| {
        if !is_formatted(&node.disk, dir) {
            return !has_files(&node.disk, dir);
        }
        let id = meta_properties_in(&node.disk, dir).and_then(|meta| meta.directory_id);
        id.is_some_and(|id| !known.is_empty() && !known.contains(&id))
    })
}
