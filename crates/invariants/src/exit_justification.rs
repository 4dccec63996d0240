//! Why Kafka is right to exit: the faults that justify an exit, and the reasons for which Kafka refuses to run by design.

use node::ExitReason;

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
    /// Such a level was finalized while the controller was running, so nobody has rolled it back.
    FinalizedWhileRunning,
}

impl ExitJustification {
    /// Why Kafka exits here by design, for users.
    pub fn explanation(self) -> &'static str {
        match self {
            Self::DiskFault => "Kafka exits if its disk fails, or if its files were changed",
            Self::OtherCluster => {
                "the broker was formatted for another cluster, so Kafka does not let it register"
            }
            Self::Outage => {
                "the broker could not reach a working quorum, and Kafka exits if it cannot register in time"
            }
            Self::UnsupportedLevel => {
                "the node's release does not support a finalized feature level, and Kafka does not support a rollback to such a release"
            }
            Self::FinalizedWhileRunning => {
                "a feature level that the node's release lacks was finalized while it ran, because Kafka checks only the registered nodes"
            }
        }
    }
}

/// The exits with which Kafka refuses a setup on purpose. Without an injected cause they still violate EXIT-1, but they point to the
/// node's configuration or files, and not to a new bug. The observer gives an exit such a reason only if a rule of the release predicts it.
#[rustfmt::skip]
const DOCUMENTED_EXITS: [(ExitReason, &str); 8] = [
    (ExitReason::Configuration, "Kafka refuses by design to run with a configuration that is invalid, or does not fit the cluster"),
    (ExitReason::Directories, "Kafka refuses by design a log directory that is not formatted, or that is of another node or cluster"),
    (ExitReason::BootstrapFiles, "the rules of this release refuse by design a directory with both bootstrap files, or with neither"),
    (ExitReason::DynamicQuorum, "by design, a dynamic quorum cannot go back to a release before 3.9, which lacks kraft.version 1"),
    (ExitReason::LevelTooNew, "Kafka refuses by design a feature level that is too new for its release"),
    (ExitReason::LevelTooOld, "Kafka refuses by design a feature level that its release no longer supports"),
    (ExitReason::PartitionFolders, "Kafka refuses by design a log directory with a foreign, duplicate or incomplete partition folder"),
    (ExitReason::TopicConfig, "Kafka refuses by design a topic config that is invalid in its release; its upgrade notes list the new limits"),
];

/// Why Kafka exits for this reason by design; `None` if such an exit can be a bug.
pub fn documented_exit(reason: ExitReason) -> Option<&'static str> {
    documented_exit_named(&reason.stored_name())
}

/// Like [`documented_exit`], for the [stored name](ExitReason::stored_name) of the reason.
pub fn documented_exit_named(name: &str) -> Option<&'static str> {
    let row = DOCUMENTED_EXITS
        .iter()
        .find(|(reason, _)| reason.stored_name() == name);
    row.map(|(_, explanation)| *explanation)
}
