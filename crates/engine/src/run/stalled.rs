//! [`StalledNode`]: the error that may explain a failed wait.

use std::fmt;

use raft::Role;
use raft::message::Errors;
use records::NodeId;
use scenario::Condition;
use world::{LastError, Machine};

use super::Run;

/// A node that a condition waited for, and the last error that it received.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct StalledNode {
    pub node: NodeId,
    pub last_error: LastError,
}

impl fmt::Display for StalledNode {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let LastError { from, error, .. } = self.last_error;
        write!(f, "node {}'s last error is {}", self.node, error.name())?;
        match self.last_error.response {
            Some(response) => write!(f, ", in the {response} from node {from}"),
            None => write!(f, ", from node {from}"),
        }
    }
}

impl Run {
    /// The node that keeps a condition from holding, if it has an outstanding error. While no controller is active, that is any node.
    pub fn stalled_node(&self, condition: &Condition) -> Option<StalledNode> {
        let stalled = |machine: &Machine| {
            let (node, last_error) = (machine.process()?, machine.last_error?);
            // A leader does not fetch, so no success supersedes the errors of its search for a leader.
            let is_obsolete =
                node.role() == Role::Leader && last_error.error == Errors::NOT_LEADER_OR_FOLLOWER;
            (!is_obsolete).then_some(StalledNode {
                node: node.id(),
                last_error,
            })
        };
        match self.subject_of(condition) {
            Some(id) => stalled(self.machine(id)?),
            None if self.active().is_some() => None,
            None => {
                // A broker's errors only follow from the lack of a leader.
                self.controller_machines()
                    .filter_map(stalled)
                    // Without a leader, every controller gets this error, so it explains nothing.
                    .filter(|stalled| stalled.last_error.error != Errors::NOT_LEADER_OR_FOLLOWER)
                    .max_by_key(|stalled| stalled.last_error.at)
            }
        }
    }
}
