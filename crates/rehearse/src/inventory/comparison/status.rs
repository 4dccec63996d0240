//! Whether the records of a log are kept, lost or unknown.

use std::collections::BTreeSet;

use crate::inventory::entity::Entity;

/// Shows that a status results from a comparison: only the `comparison` module can construct it. It has no data, so all are equal.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Proof(pub(super) ());

/// Whether metadata survives a run, from best to worst. The sets list the entities in which the log's snapshots and the leader's differ.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum LogStatus {
    Kept(Proof),
    Unknown(Uncertainty, BTreeSet<Entity>),
    Lost(Proof, BTreeSet<Entity>),
}

/// Why a [`LogStatus`] is unknown, from the mildest reason to the most serious. `Display` explains each; "given" means in the input.
#[derive(
    Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize, thiserror::Error,
)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Uncertainty {
    #[error("a registered broker is not given")]
    BrokerNotGiven,
    #[error("a voter is not given")]
    VoterNotGiven,
    /// All input logs are empty, either because the cluster is new or because they were deleted.
    #[error("no given log has content")]
    NoContent,
    #[error("the leader has deleted the given records before the comparison")]
    NoOrigin,
    #[error("a copy of log files was not read")]
    UnloadedCopy,
    #[error("a gap prevents the comparison of the logs")]
    Gap,
    /// A log ends in zeros, which may have replaced records that no other log has.
    #[error("a log ends in zeros, which may have been records")]
    ZeroedTail,
    /// The metadata still assigns a partition to a node that does not load its only folder.
    #[error("a node does not load the only folder of a partition")]
    MisplacedFolder,
    #[error("no log is complete")]
    AllLogsTorn,
    #[error("a restart can replay the log wrongly")]
    UnsafeRestart,
    #[error("another election can end differently")]
    OtherElection,
    #[error("a run or a part of the deployment was not simulated")]
    NotSimulated,
    #[error("no active controller has loaded its metadata at the end")]
    NotCompared,
}

impl Default for LogStatus {
    fn default() -> Self {
        LogStatus::Unknown(Uncertainty::NotCompared, BTreeSet::new())
    }
}
