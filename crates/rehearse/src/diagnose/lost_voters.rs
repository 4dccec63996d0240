use engine::describe::nodes;
use itertools::Itertools as _;
use node::NodeView;
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::quorum_state;
use records::NodeId;
use scenario::action::{Format, Nodes};

use super::created_node::CreatedNode;
use super::directories::format_action;
use super::finding::RecoveryProcedure;
use super::logs::{copy_log, remove_quorum_state_files};
use super::quorum::Quorum;
use crate::plan::Edit;

/// A procedure that recreates the voters that are not in the input, with new disks, their old ids and the most up-to-date log.
pub(super) fn recreate_voters(
    quorum: &Quorum<'_>,
    node: NodeView<'_>,
    missing: &[NodeId],
) -> Option<RecoveryProcedure> {
    let source = quorum.newest_log()?;
    let lost = missing.iter();
    let lost = lost.filter(|id| quorum.world.machine(**id).is_none());
    let lost: Vec<NodeId> = lost.copied().collect();
    let voters = node.voters();
    let created = lost.iter().map(|id| {
        let voter = voters.iter().find(|voter| voter.voter_key.id == *id)?;
        let listener = node.config().controller_listener();
        Some(CreatedNode {
            node: *id,
            directory: voter.voter_key.directory_id?,
            cluster_id: source.cluster_id.clone()?,
            address: voter.listeners.address(&listener)?.to_string(),
            like: node.id(),
        })
    });
    let created: Vec<CreatedNode> = created.collect::<Option<_>>()?;
    let first = created.first()?;
    let mut ids = created.iter().map(|node| {
        format!(
            "node.id={} and directory.id={} at {}",
            node.node, node.directory, node.address
        )
    });
    let title = format!(
        "recreate {} with the old ids, each with a meta.properties of version=1 and cluster.id={} ({}), and with a copy of \
         {METADATA_LOG_DIR_NAME} of node {}; before any of them starts, move {} of all nodes aside",
        nodes(&lost),
        first.cluster_id,
        ids.join("; "),
        source.node,
        quorum_state::FILE_NAME
    );
    // Make all nodes forget the last leader: if it is recreated without its `quorum-state`, it exits when a peer names it as leader.
    let copies = copy_log(source.node, &lost).edits.into_iter();
    let mut procedure =
        RecoveryProcedure::new(title, copies.chain(remove_quorum_state_files(quorum)));
    if node.config().server().all_directories().len() > 1 {
        procedure.edits.push(Edit::Format(Format {
            nodes: Nodes::from_ids(lost.iter().copied()),
            ..format_action(quorum, quorum.world.machine(node.id())?)
        }));
    }
    procedure.created = created;
    Some(procedure.only_if(format!("the disks of {} are gone for good", nodes(&lost))))
}
