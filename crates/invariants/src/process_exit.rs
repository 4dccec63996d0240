//! [`ProcessExit`]: a process that has exited by itself, or has refused to start.

use std::collections::BTreeSet;

use crate::known_failures::Precondition;
use crate::violation::Violation;

/// A process exit that the scenario did not request, or a failed startup. Every run records these.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct ProcessExit {
    /// The exit as a violation of EXIT-1 (no unexpected exits). Reported only if the run is `strict` and `justification` is `None`.
    pub violation: Violation,
    pub is_refused_start: bool,
    /// The fault that justifies the exit; `None` if the exit is unexpected.
    pub justification: Option<ExitJustification>,
    /// The preconditions of known Kafka bugs that held for this process when it exited.
    pub preconditions: BTreeSet<Precondition>,
}

/// Why an exit does not violate EXIT-1.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
#[non_exhaustive]
pub enum ExitJustification {
    /// A disk error or an external change of the node's files, of a kind that can cause this exit.
    DiskFault,
    /// A broker could not register, because it was formatted for another cluster.
    OtherCluster,
    /// A broker could not register while the quorum was unavailable to it.
    Outage,
    /// The log has a feature level that is too new for the release.
    UnsupportedLevel,
}
