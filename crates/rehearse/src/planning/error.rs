use records::NodeId;
use releases::Release;
use scenario::Problem;

/// Why the steps cannot be planned, and where.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PlanError {
    pub kind: PlanErrorKind,
    /// The file and line of the step; `None` unless it comes from a file.
    pub location: Option<String>,
}

/// A mistake in the releases or the steps of a rehearsal.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PlanErrorKind {
    NoSuchNode(NodeId),
    NoRelease(NodeId),
    /// One step gives two releases to a node, or to all nodes if that is `None`.
    TwoReleases(Option<NodeId>, Release, Release),
    /// The release for all nodes applies to none, because each has its own.
    UnusedRelease(Release),
    /// Every order of this number of controllers is requested.
    TooManyOrders(usize),
    TwoRollsInEveryOrder,
    OrderWithoutRoll,
    RolledTwice(NodeId),
    /// The order of a roll names a broker to which the roll gives no release.
    BrokerWithoutRelease(NodeId),
    StartOrderWithoutStart,
    /// A command that a scenario would refuse too, such as one with an unknown feature.
    Command(Problem),
    /// A role such as `leader` stands where the nodes must be known before the runs.
    UnknownNodes,
    /// No step restarts this node after its configuration has changed.
    UnreadConfig(NodeId),
    /// No release of the path accepts the changed configuration of this node, for this reason.
    InvalidConfig(NodeId, String),
    /// `set` or `unset` names a property that decides which node this is, or which files it has.
    FixedProperty(String),
    /// A fault of a link between these brokers, which the model does not have.
    LinkOfBrokers(NodeId, NodeId),
    /// The waits are longer than [`MAX_WAIT`](super::MAX_WAIT) together.
    TooLong,
    /// `release-version` is given a number, such as 4, in place of a name.
    ReleaseVersionIsNumber(i16),
    /// A step names the group `brokers`, and no given node is one.
    NoBrokerGiven,
    /// The brokers are to be rolled, and neither the given nodes nor the metadata have one.
    NoBrokerToRoll,
    AlreadyRunning(NodeId),
    AlreadyStopped(NodeId),
    AlreadyFormatted(NodeId),
}

impl From<PlanErrorKind> for PlanError {
    fn from(kind: PlanErrorKind) -> Self {
        PlanError {
            kind,
            location: None,
        }
    }
}
