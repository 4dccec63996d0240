//! The checks that must succeed before the metadata is reported as kept.

use std::collections::BTreeSet;

use records::NodeId;

use super::comparison::{LogStatus, Uncertainty};
use super::contents::Contents;
use super::stored_log::StoredLog;
use crate::Plan;
use crate::messages::mismatched_disk_owner;

/// A proof obligation: a part of the metadata whose survival must be verified, and the result.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct Obligation {
    pub(crate) scope: ObligationScope,
    pub(crate) status: LogStatus,
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) enum ObligationScope {
    /// An input log, with its index in the inventory.
    Log {
        node: NodeId,
        folder: String,
        index: usize,
    },
    /// The log of a node that is not in the input.
    Absent(NodeId),
    /// A file or folder that may be a copy of a metadata log, or of a part of one.
    UnloadedCopy { node: NodeId, path: String },
    /// The entities of all logs and bootstrap files, which the active controller must have loaded.
    Image,
    /// The input or the runs as a whole.
    Cluster,
}

impl Obligation {
    pub(crate) fn unknown(scope: ObligationScope, uncertainty: Uncertainty) -> Self {
        let status = LogStatus::Unknown(uncertainty, BTreeSet::new());
        Obligation { scope, status }
    }

    pub(crate) fn node(&self) -> Option<NodeId> {
        match self.scope {
            ObligationScope::Log { node, .. }
            | ObligationScope::UnloadedCopy { node, .. }
            | ObligationScope::Absent(node) => Some(node),
            ObligationScope::Image | ObligationScope::Cluster => None,
        }
    }

    pub(crate) fn uncertainty(&self) -> Option<Uncertainty> {
        match self.status {
            LogStatus::Unknown(uncertainty, _) => Some(uncertainty),
            LogStatus::Kept(_) | LogStatus::Lost(..) => None,
        }
    }
}

/// The voters in the logs, and those in the configurations unless every log has its own. If all logs are empty, the bootstrap files
/// take their place.
pub(super) fn voters(plan: &Plan, logs: &[StoredLog], contents: &[Contents]) -> BTreeSet<NodeId> {
    let is_static = contents.is_empty() || contents.iter().any(|content| content.voters.is_empty());
    let servers = plan.servers().filter(|_| is_static);
    let listed = servers.flat_map(|server| &server.quorum_voters);
    let mut voters: BTreeSet<NodeId> = listed.map(|(id, _)| *id).collect();
    voters.extend(contents.iter().flat_map(|replayed| replayed.voters.keys()));
    let files = logs.iter().flat_map(|log| &log.bootstrap);
    for file in files.filter(|_| contents.is_empty()) {
        let mut formatted = Contents::default();
        formatted.replay(0, &file.batches);
        voters.extend(formatted.voters.into_keys());
    }
    voters
}

/// Whether the disk of a voter is missing from the input. A disk under a wrong `node.id` is attributed to its real owner.
pub(super) fn lacks_voter(plan: &Plan, voters: &BTreeSet<NodeId>) -> bool {
    let is_absent_voter = |id: &NodeId| voters.contains(id) && plan.node(*id).is_none();
    let owner = |node| {
        mismatched_disk_owner(node)
            .filter(is_absent_voter)
            .unwrap_or(node.id())
    };
    !voters.is_subset(&plan.nodes.iter().map(owner).collect())
}
