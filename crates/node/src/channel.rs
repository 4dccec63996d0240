//! [`Channel`]: the network clients of a server, and their timeouts.

use config::ServerConfig;
use determinism::Time;
use quorum_controller::ControllerRequest;

use crate::Payload;

/// The default of `controller.socket.timeout.ms`.
const SOCKET_TIMEOUT_MS: u32 = 30_000;

/// A network client of a server. Each has its own connections, with at most one request in flight on each.
///
/// Sources: `4.4:core/…/raft/KafkaRaftManager.scala`, `core/…/server/BrokerServer.scala`, `core/…/server/ControllerServer.scala`,
/// `server/…/NodeToControllerChannelManagerImpl.java`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Channel {
    Raft,
    ControllerRegistration,
    /// It also carries a broker's registration.
    Heartbeat,
    AlterPartition,
    DirectoryAssignment,
}

impl Channel {
    /// The channel on which a server sends this request.
    pub fn of(payload: &Payload) -> Self {
        match payload {
            Payload::Registration { .. } => Channel::ControllerRegistration,
            Payload::Controller { request, .. } => Channel::of_broker(request),
            _ => Channel::Raft,
        }
    }

    pub(crate) fn of_broker(request: &ControllerRequest) -> Self {
        match request {
            ControllerRequest::AlterPartition(_) => Channel::AlterPartition,
            ControllerRequest::AssignReplicas(_) => Channel::DirectoryAssignment,
            _ => Channel::Heartbeat,
        }
    }

    /// The age up to which a request is sent again.
    pub(crate) fn retry_timeout(self, config: &ServerConfig) -> Time {
        let millis = |value: i32| Time::from_millis(value.unsigned_abs().into());
        match self {
            Channel::Raft => millis(config.quorum.request_timeout_ms),
            Channel::ControllerRegistration => Time::from_secs(5),
            Channel::Heartbeat => millis(config.quorum.broker_heartbeat_interval_ms.max(1)),
            Channel::AlterPartition => Time::MAX,
            Channel::DirectoryAssignment => Time::from_secs(60),
        }
    }

    /// How long a request waits for its response. The channel then closes the connection.
    pub fn request_timeout(self, config: &ServerConfig) -> Time {
        let retry_timeout = self.retry_timeout(config);
        if self == Channel::Raft {
            return retry_timeout;
        }
        let configured = config.lines.get("controller.socket.timeout.ms");
        let configured = configured.and_then(|millis| millis.trim().parse::<u32>().ok());
        let millis = configured.unwrap_or(SOCKET_TIMEOUT_MS).max(1);
        retry_timeout.min(Time::from_millis(millis.into()))
    }
}
