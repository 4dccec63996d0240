//! The steps of a recovery procedure. The simulator executes them, and the operator's shell commands are rendered from them.

use std::collections::BTreeMap;

use records::NodeId;
use releases::Release;

use crate::diagnose::CreatedNode;
use crate::plan::{Edit, Step};

/// One action of an operator. A node is identified by the id in its input configuration, even if a step changes `node.id`.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ProcedureStep {
    /// A clean shutdown of the listed nodes that are running.
    Stop(Vec<NodeId>),
    Backup(NodeId, BackupScope),
    /// Abandons brokers that are missing from the input. They must never start again.
    GiveUp(Vec<NodeId>),
    Create(CreatedNode),
    /// A change to the configuration or the disk of a stopped node.
    Edit(Edit),
    /// Starts the listed nodes that are not running yet.
    Start(BTreeMap<NodeId, Release>),
    /// Starts a node again once it has exited after the preceding start, as a supervisor would.
    StartAgain(NodeId),
    /// The procedure fails if the condition does not come true for these nodes.
    Wait(Condition, Vec<NodeId>),
    /// An unclean election for each listed partition that has no leader.
    Elect(Vec<(String, i32)>),
    /// The admin request of a plan [`Step`] that updates a feature, or adds or removes a voter. The procedure fails if it is rejected.
    Request(Step),
}

/// What a backup contains in addition to the configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BackupScope {
    Metadata,
    WholeDirectories,
}

/// What an operator waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Condition {
    /// The nodes follow an active controller.
    Leader,
    /// A controller is active, and the brokers serve clients.
    Unfenced,
    /// The controller has fenced the brokers.
    Fenced,
    /// The partitions of the preceding elections have leaders.
    PartitionLeaders,
    /// The nodes have written a metadata snapshot (a `.checkpoint` file) since the last request.
    Checkpoint,
}
