//! The circumstances in which a comparison is made.

use std::collections::BTreeSet;

use records::NodeId;

/// Why a comparison is made.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub enum Occasion {
    /// An ordinary event of the run.
    #[default]
    Event,
    /// A callback of a leader that has resigned, and so can write nothing.
    ResignedLeader,
    /// A process has had an I/O error, or its files were edited.
    ChangedDisk,
    /// A leader commits without a record of its own epoch.
    CommitOfEarlierEpoch,
    /// A state has changed, is about to be lost, or is the last of the run.
    Recheck,
}

/// What the run says about the comparisons that are made now.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(crate) struct ReportContext {
    pub(crate) occasion: Occasion,
    pub(crate) has_brokers: bool,
    pub(crate) disk_changed_nodes: BTreeSet<NodeId>,
}
