use protocol::controller::Execution;
use records::NodeId;
use releases::Release;

use super::{MetadataRequest, NodeSelector};
use crate::Spanned;

/// A pseudo feature name that sets all features to the levels of one release, like `kafka-features --release-version`.
pub const RELEASE_VERSION: &str = "release-version";

/// A request from an admin client or a simulated broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum ClientAction {
    /// `add-voter N`: adds the node to the voter set, with the directory id on its disk and its configured address.
    AddVoter(Spanned<NodeSelector>),
    /// `remove-voter N [directory ID]`: removes a voter. `ID` defaults to the node's directory id in the voter set, or, if
    /// the node is not a voter, to the one on its disk.
    RemoveVoter {
        node: Spanned<NodeSelector>,
        /// A directory id, or the placeholder that the output prints for it, such as `"<dir 3>"`.
        directory: Option<Spanned<String>>,
    },
    /// `upgrade-feature NAME LEVEL [dry-run]`, `downgrade-feature NAME LEVEL [unsafe] [dry-run]`
    UpdateFeature {
        /// The name of the feature; `release-version` means all features.
        feature: Spanned<String>,
        /// A number, or the name of a metadata.version or of a release.
        level: Spanned<String>,
        change: UpgradeType,
        /// Whether the request is applied or, with `dry-run`, only validated.
        execution: Execution,
    },
    /// `unregister-controller N`
    UnregisterController(Spanned<NodeSelector>),
    /// `register-brokers on RELEASE`: registers every broker in the metadata again, as a new process of this release.
    RegisterBrokers(Release),
    /// `register-brokers on RELEASE amend`: re-registers every broker with its current incarnation id, so it stays in its ISRs.
    AmendBrokers(Release),
    /// `create-topic NAME [partitions N]`
    CreateTopic {
        name: Spanned<String>,
        partitions: u32,
    },
    /// `delete-topic NAME`
    DeleteTopic(Spanned<String>),
    /// `set-topic-config NAME KEY VALUE`
    SetTopicConfig {
        topic: Spanned<String>,
        key: Spanned<String>,
        value: Spanned<String>,
    },
    /// `broker-heartbeat ID`: registers a broker, or sends its heartbeat if it is registered.
    BrokerHeartbeat(NodeId),
    /// `start-broker ID [on RELEASE]`: simulates a registered broker that is not a node of the scenario. Without a
    /// release, the broker keeps its registered features and, if it is unfenced, its incarnation id.
    StartBroker(NodeId, Option<Release>),
    /// `stop-broker ID`: the controlled shutdown of a broker that `start-broker` started.
    StopBroker(NodeId),
    /// `describe-features NODE`: prints the finalized features according to this node.
    DescribeFeatures(Spanned<NodeSelector>),
    /// `inject-error` (alias `meet-bug`): injects an unexpected exception into the active controller.
    MeetBug,
    /// `describe-quorum`: prints the state of the quorum according to the leader.
    DescribeQuorum,
    /// Any other request that changes the metadata (not Kafka's Metadata API), or one of the above with further options.
    Metadata(MetadataRequest),
}

impl ClientAction {
    /// The preferred name of [`Self::MeetBug`], the `inject-error` command.
    pub const INJECT_EXCEPTION: Self = Self::MeetBug;
}

/// The allowed direction of a feature change.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UpgradeType {
    /// The level can only increase.
    Upgrade,
    /// The level can decrease if no metadata is lost.
    Downgrade,
    /// The level can decrease even if metadata is lost.
    UnsafeDowngrade,
}
