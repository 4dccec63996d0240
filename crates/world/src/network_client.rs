//! Models when Kafka's network client fails a request to a peer that does not respond.
//!
//! The request in flight times out and closes the connection. During the reconnect backoff, requests fail at once. Later requests
//! wait until the request or the connection setup times out. `KafkaRaftClient` sees each failure as `BROKER_NOT_AVAILABLE`.
//!
//! Sources: `4.4:server-common/…/util/InterBrokerSendThread.java`, `clients/…/ClusterConnectionStates.java`,
//! `core/…/raft/KafkaRaftManager.scala`, `raft/…/KafkaNetworkChannel.java`.

use std::collections::BTreeMap;

use config::ServerConfig;
use determinism::{Rng, Time};
use node::Payload;
use raft::message::Request;
use records::NodeId;

use crate::Direction;

/// The initial and the maximum backoff.
const RECONNECT_BACKOFF_MS: (u64, u64) = (50, 500);
/// How much later than `KafkaRaftClient` the network client detects a request timeout.
pub(super) const DETECTION_DELAY: Time = Time::from_millis(1);

/// The reconnect state of each raft connection that has lost a message since its last successful delivery.
#[derive(Clone, Debug, Default)]
pub(super) struct NetworkClients {
    /// Whether every lost Raft request fails with an error. Otherwise only `AddRaftVoter` and `RemoveRaftVoter` do.
    pub(super) fails_all_requests: bool,
    attempts: BTreeMap<Direction, Attempt>,
}

/// A request in flight, or an attempt to connect.
#[derive(Clone, Copy, Debug)]
struct Attempt {
    fails_at: Time,
    retry_at: Time,
    connect_count: u32,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct Timeouts {
    request: Time,
    /// The initial and the maximum connection setup timeout.
    setup_ms: (u64, u64),
}

impl Timeouts {
    pub(super) fn from_config(config: &ServerConfig) -> Self {
        let millis = |key: &str, default| {
            let configured = config
                .lines
                .get(key)
                .and_then(|value| value.trim().parse::<u32>().ok());
            configured.map_or(default, u64::from)
        };
        Timeouts {
            request: Time::from_millis(config.quorum.request_timeout_ms.unsigned_abs().into()),
            setup_ms: (
                millis("socket.connection.setup.timeout.ms", 10_000),
                millis("socket.connection.setup.timeout.max.ms", 30_000),
            ),
        }
    }
}

/// Returns a delay that doubles with each attempt, with a jitter of 20 %.
fn exponential_backoff((initial, max): (u64, u64), attempts: u32, rng: &mut Rng) -> Time {
    let millis = (initial << attempts.min(16)).min(max.max(initial));
    Time::from_micros(millis * rng.range(800, 1_200))
}

impl NetworkClients {
    /// Whether the sender gets an error if this message is lost.
    pub(super) fn reports_loss_of(&self, payload: &Payload) -> bool {
        let Payload::RaftRequest { request, .. } = payload else {
            return false;
        };
        self.fails_all_requests
            || matches!(
                request,
                Request::AddRaftVoter(_) | Request::RemoveRaftVoter(_)
            )
    }

    /// Records a lost request that was sent at `now`, and returns the time at which the client fails it.
    pub(super) fn record_loss(
        &mut self,
        direction: Direction,
        now: Time,
        timeouts: Timeouts,
        rng: &mut Rng,
    ) -> Time {
        let deadline = now + timeouts.request + DETECTION_DELAY;
        let (fails_at, connect_count) = match self.attempts.get(&direction) {
            None => (deadline, 0),
            Some(attempt) if now < attempt.retry_at => {
                return attempt.fails_at.clamp(now, deadline);
            }
            Some(attempt) => (
                now + exponential_backoff(timeouts.setup_ms, attempt.connect_count, rng),
                attempt.connect_count + 1,
            ),
        };
        let retry_at = fails_at + exponential_backoff(RECONNECT_BACKOFF_MS, connect_count, rng);
        let attempt = Attempt {
            fails_at,
            retry_at,
            connect_count,
        };
        self.attempts.insert(direction, attempt);
        fails_at.min(deadline)
    }

    /// Records that a connection was refused or reset, unless that is the failure which an earlier attempt has foreseen.
    pub(super) fn on_disconnect(
        &mut self,
        direction: Direction,
        now: Time,
        rng: impl FnOnce() -> Rng,
    ) {
        let connect_count = match self.attempts.get(&direction) {
            Some(attempt) if now < attempt.retry_at + DETECTION_DELAY => return,
            Some(attempt) => attempt.connect_count + 1,
            None => 0,
        };
        let attempt = Attempt {
            fails_at: now,
            retry_at: now + exponential_backoff(RECONNECT_BACKOFF_MS, connect_count, &mut rng()),
            connect_count,
        };
        self.attempts.insert(direction, attempt);
    }

    /// Whether the client has lost its connection, and does not try to connect yet.
    pub(super) fn is_backing_off(&self, direction: Direction, now: Time) -> bool {
        let attempt = self.attempts.get(&direction);
        attempt.is_some_and(|attempt| (attempt.fails_at..attempt.retry_at).contains(&now))
    }

    pub(super) fn on_delivery(&mut self, direction: Direction) {
        self.attempts.remove(&direction);
    }

    pub(super) fn on_process_exit(&mut self, node: NodeId) {
        self.attempts.retain(|direction, _| direction.from != node);
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_timeout_is_followed_by_a_backoff_and_by_longer_attempts_to_connect() {
        let direction = Direction {
            from: NodeId(4),
            to: NodeId(1),
        };
        let timeouts = Timeouts {
            request: Time::from_secs(2),
            setup_ms: (10_000, 30_000),
        };
        let (mut clients, mut rng) = (NetworkClients::default(), Rng::from_seed(1));
        let mut failure_ms = |clients: &mut NetworkClients, ms| {
            clients
                .record_loss(direction, Time::from_millis(ms), timeouts, &mut rng)
                .as_millis()
        };
        assert_eq!(failure_ms(&mut clients, 0), 2_001, "the request timeout");
        assert_eq!(failure_ms(&mut clients, 2_000), 2_001, "queued behind it");
        assert_eq!(failure_ms(&mut clients, 2_020), 2_020, "in the backoff");
        assert_eq!(failure_ms(&mut clients, 3_000), 5_001, "while connecting");
        let first = clients.attempts[&direction].fails_at.as_millis();
        assert!((11_000..=15_000).contains(&first), "{first}");
        assert_eq!(
            failure_ms(&mut clients, first - 500),
            first,
            "setup timeout"
        );
        failure_ms(&mut clients, 20_000);
        let second = clients.attempts[&direction].fails_at.as_millis();
        assert!((36_000..=44_000).contains(&second), "{second}");
        clients.on_delivery(direction);
        assert_eq!(failure_ms(&mut clients, 21_000), 23_001);
    }
}
