//! Which records a majority lacks.

use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::quorum_state;
use records::NodeId;

use super::cause::Cause;
use super::facts::NodeFacts;
use super::finding::{Finding, WayOut};
use crate::describe::nodes;
use crate::rehearse::apart::differences;
use crate::rehearse::plan::{Edit, Plan};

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

/// What some logs hold and others do not. Where a voter has nothing at all, the longest log can be copied there: otherwise its
/// empty log may win an election.
pub fn apart(plan: &Plan) -> Vec<Finding> {
    let facts: Vec<NodeFacts> = plan.nodes.iter().map(NodeFacts::of_planned).collect();
    let longest = facts
        .iter()
        .max_by_key(|node| (node.last_epoch, node.log.1));
    let is_empty = |node: &&NodeFacts| node.batches.is_empty();
    let empty: Vec<NodeId> = facts
        .iter()
        .filter(is_empty)
        .map(|node| node.node)
        .collect();
    let copy = longest.filter(|_| !empty.is_empty());
    let mut copy = copy.map(|longest| copied(longest.node, &empty));
    let sentences = differences(plan).into_iter();
    sentences
        .map(|sentence| Finding::new(Cause::LogsApart, sentence).ways(copy.take()))
        .collect()
}

/// The log of one node for others.
pub(super) fn copied(from: NodeId, to: &[NodeId]) -> WayOut {
    let copy = |node: &NodeId| Edit::CopyLog { from, to: *node };
    let words = format!(
        "copy {METADATA_LOG_DIR_NAME} of node {from}, without {}, to {}, before any of them starts",
        quorum_state::FILE_NAME,
        nodes(to)
    );
    WayOut::new(words, to.iter().map(copy).collect())
}
