//! The registration and heartbeat requests that brokers send to the controller.

use records::feature::VersionRange;
use records::{NodeId, Uuid};

use super::Endpoint;

/// The registration data of a broker.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerRegistration {
    pub broker_id: NodeId,
    /// A random id that is regenerated at each process start.
    pub incarnation_id: Uuid,
    /// Listeners of the broker. The metadata records preserve this order.
    pub endpoints: Vec<Endpoint>,
    /// Supported features. The metadata records preserve this order.
    pub features: Vec<(String, VersionRange)>,
    /// The broker's `broker.rack`.
    pub rack: Option<String>,
    /// Ids of the broker's log directories.
    pub log_dirs: Vec<Uuid>,
    /// The broker's epoch at its last clean shutdown; `None` if the broker does not report it.
    pub previous_epoch: Option<i64>,
}

/// Where a broker comes from that does not belong to this KRaft cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum BrokerOrigin {
    /// Its registration has another cluster id.
    OtherCluster,
    /// Its registration has Kafka's `isMigratingZkBroker` flag.
    ZooKeeper,
}

/// The state that a broker requests.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RequestedBrokerState {
    /// Unfence the broker as soon as it has caught up with the metadata log.
    Serve,
    Fence,
    /// Controlled shutdown: stop after the broker's partitions have other leaders.
    ShutDown,
    /// Stop immediately, without a controlled shutdown.
    FenceAndShutDown,
}

/// The periodic message with which a broker stays unfenced.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct BrokerHeartbeat {
    pub broker_id: NodeId,
    /// The epoch of the broker's registration.
    pub broker_epoch: i64,
    /// The offset up to which the broker has read the metadata log.
    pub metadata_offset: i64,
    /// The requested state: the `wantFence` and `wantShutDown` flags of the request.
    pub wish: RequestedBrokerState,
    /// Log directories that have failed.
    pub offline_log_dirs: Vec<Uuid>,
    /// Log directories that accept no new replicas; `None` if the broker does not report them.
    pub cordoned_log_dirs: Option<Vec<Uuid>>,
}

impl BrokerHeartbeat {
    /// Kafka's `wantFence` flag.
    pub fn want_fence(&self) -> bool {
        use RequestedBrokerState::{Fence, FenceAndShutDown};
        matches!(self.wish, Fence | FenceAndShutDown)
    }

    /// Kafka's `wantShutDown` flag.
    pub fn want_shut_down(&self) -> bool {
        use RequestedBrokerState::{FenceAndShutDown, ShutDown};
        matches!(self.wish, ShutDown | FenceAndShutDown)
    }
}

/// The response to a heartbeat.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[expect(
    clippy::struct_excessive_bools,
    reason = "the four flags of Kafka's response"
)]
pub struct HeartbeatReply {
    /// Whether the broker has replayed the metadata log up to its own registration record.
    pub is_caught_up: bool,
    pub is_fenced: bool,
    pub in_controlled_shutdown: bool,
    /// Whether the broker can stop now.
    pub should_shut_down: bool,
}
