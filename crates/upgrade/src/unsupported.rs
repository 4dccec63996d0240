use records::NodeId;
use releases::Release;

use crate::step::FeatureLevel;

/// The maximum number of controllers, which keeps their ids below those of the brokers.
pub(crate) const MAX_CONTROLLERS: usize = 10;
pub(crate) const MAX_BROKERS: usize = 30;

/// Why a cluster or a step is not one that Kafka's documentation supports.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum Unsupported {
    /// The cluster is empty or too large.
    #[error(
        "a cluster has 1 to {MAX_CONTROLLERS} controllers, and 1 to {MAX_BROKERS} separate brokers if it has any"
    )]
    Size,
    /// The release does not support a level that is finalized or requested.
    #[error("{0} does not support {feature} {level}", feature = .1.feature, level = .1.level_name())]
    Level(Release, FeatureLevel),
    /// The step requires this feature level, which is not finalized.
    #[error("it needs {feature} {level} or higher", feature = .0.feature, level = .0.level_name())]
    Dependency(FeatureLevel),
    /// The tool or the server of this release does not support the step.
    #[error("{0} cannot do this; roll to a newer release first")]
    ReleaseTooOld(Release),
    /// A directory was formatted by a release, or at a level, that an older server cannot read.
    #[error("a directory was formatted for a newer release")]
    NewerFormat,
    #[error("an upgrade cannot lower a level, and a downgrade cannot raise one")]
    WrongDirection,
    /// The downgrade crosses a metadata.version that changes the record formats, or it lowers `kraft.version`.
    #[error("Kafka refuses this downgrade, because it could lose metadata")]
    LossyDowngrade,
    /// The nodes run different releases.
    #[error("complete the roll first, or roll back")]
    RollIncomplete,
    /// Voters can change only in a dynamic quorum.
    #[error("it needs kraft.version 1 and a configuration with bootstrap servers")]
    StaticQuorum,
    /// A voter can be retired or replaced only if it is not also a broker, and if there are at least three voters.
    #[error("node {0} must be one of at least three voters, and no broker")]
    NotRemovable(NodeId),
    /// The step does not apply to the current state, such as a partial roll of all nodes.
    #[error("{0}")]
    NotApplicable(&'static str),
}
