//! Which records a majority lacks.

use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::quorum_state;
use records::NodeId;

use super::cause::Cause;
use super::facts::NodeFacts;
use super::finding::{Finding, RecoveryProcedure};
use crate::inventory::{Inventory, Source};
use crate::plan::{Edit, Plan};
use engine::describe::nodes;

/// The end of the longest prefix that the logs of more than half of the voters have in common; 0 for none.
pub fn majority_end(nodes: &[NodeFacts]) -> i64 {
    let voters = nodes.iter().map(|node| node.voter_ids().len()).max();
    let needed = voters.filter(|count| *count > 0).unwrap_or(nodes.len()) / 2 + 1;
    let held_by_majority = |node: &NodeFacts| {
        let mut ends: Vec<i64> = nodes
            .iter()
            .filter_map(|other| node.batches.common_end(&other.batches))
            .collect();
        ends.sort_unstable();
        ends.into_iter().nth_back(needed - 1)
    };
    nodes.iter().filter_map(held_by_majority).max().unwrap_or(0)
}

/// What some logs hold and others do not. One log can be copied to the nodes that lack a part of it:
/// otherwise a shorter log may win an election.
pub fn apart(plan: &Plan) -> Vec<Finding> {
    differing(&Inventory::of(plan))
}

pub(super) fn differing(inventory: &Inventory) -> Vec<Finding> {
    let mut copies: Vec<(Vec<NodeId>, RecoveryProcedure)> = Vec::new();
    for from in inventory
        .configured()
        .filter(|log| !log.is_corrupt() && log.end > 0)
    {
        let lacks = |log: &&Source| log.end < from.end || log.conflict(from).is_some();
        let to: Vec<NodeId> = inventory
            .configured()
            .filter(lacks)
            .map(|log| log.node)
            .collect();
        if !to.is_empty() && copies.iter().all(|(known, _)| *known != to) {
            let way = copied(from.node, &to);
            copies.push((to, way));
        }
    }
    let sentences = inventory.differences().into_iter();
    sentences
        .map(|sentence| {
            Finding::new(Cause::LogsApart, sentence).ways(copies.drain(..).map(|(_, way)| way))
        })
        .collect()
}

/// The log of one node for others.
pub(super) fn copied(from: NodeId, to: &[NodeId]) -> RecoveryProcedure {
    let copy = |node: &NodeId| Edit::CopyLog { from, to: *node };
    let words = format!(
        "copy {METADATA_LOG_DIR_NAME} of node {from}, without {}, to {}, before any of them starts",
        quorum_state::FILE_NAME,
        nodes(to)
    );
    RecoveryProcedure::new(words, to.iter().map(copy).collect())
}
