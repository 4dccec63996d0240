//! Whether the records of a log are kept, lost or unknown.

use std::collections::BTreeSet;
use std::fmt;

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
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, serde::Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum Uncertainty {
    BrokerNotGiven,
    VoterNotGiven,
    /// All input logs are empty, either because the cluster is new or because they were deleted.
    NoContent,
    NoOrigin,
    UnloadedCopy,
    Gap,
    /// A log ends in zeros, which may have replaced records that no other log has.
    ZeroedTail,
    /// The metadata still assigns a partition to a node that does not load its only folder.
    MisplacedFolder,
    AllLogsTorn,
    UnsafeRestart,
    OtherElection,
    NotSimulated,
    NotCompared,
}

impl Default for LogStatus {
    fn default() -> Self {
        LogStatus::Unknown(Uncertainty::NotCompared, BTreeSet::new())
    }
}

impl fmt::Display for Uncertainty {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::BrokerNotGiven => "a registered broker is not given",
            Self::VoterNotGiven => "a voter is not given",
            Self::NoContent => "no given log has content",
            Self::NoOrigin => "the leader has deleted the given records before the comparison",
            Self::UnloadedCopy => "a copy of log files was not read",
            Self::Gap => "a gap prevents the comparison of the logs",
            Self::ZeroedTail => "a log ends in zeros, which may have been records",
            Self::MisplacedFolder => "a node does not load the only folder of a partition",
            Self::AllLogsTorn => "no log is complete",
            Self::UnsafeRestart => "a restart can replay the log wrongly",
            Self::OtherElection => "another election can end differently",
            Self::NotSimulated => "a run or a part of the deployment was not simulated",
            Self::NotCompared => "no active controller has loaded its metadata at the end",
        })
    }
}
