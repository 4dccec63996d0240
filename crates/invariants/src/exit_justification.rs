//! [`ExitJustification`]: why Kafka is right to exit.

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
        }
    }
}
