//! When the lost raft requests of a link fail, in an environment without connections.

use crate::Direction;
use crate::timeouts::{DETECTION_DELAY, Timeouts};
use determinism::{Rng, Time};
use node::Payload;
use raft::message::Request;
use records::NodeId;
use std::collections::BTreeMap;

/// The reconnect state of each link that has lost a raft request since its last successful delivery.
#[derive(Clone, Debug, Default)]
pub(crate) struct LostRequests {
    /// Whether every lost Raft request fails with an error. Otherwise only `AddRaftVoter` and `RemoveRaftVoter` do.
    pub(crate) fails_all_requests: bool,
    pub(crate) attempts: BTreeMap<Direction, Attempt>,
}

/// A request in flight, or an attempt to connect.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Attempt {
    pub(crate) fails_at: Time,
    pub(crate) retry_at: Time,
    pub(crate) connect_count: u32,
}

impl LostRequests {
    pub(crate) fn reports_loss_of(&self, payload: &Payload) -> bool {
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
    pub(crate) fn record_loss(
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
                now + timeouts.setup.uncapped(attempt.connect_count, rng),
                attempt.connect_count + 1,
            ),
        };
        let retry_at = fails_at + timeouts.reconnect.uncapped(connect_count, rng);
        let attempt = Attempt {
            fails_at,
            retry_at,
            connect_count,
        };
        self.attempts.insert(direction, attempt);
        fails_at.min(deadline)
    }

    pub(crate) fn on_delivery(&mut self, direction: Direction) {
        self.attempts.remove(&direction);
    }

    pub(crate) fn on_process_exit(&mut self, node: NodeId) {
        self.attempts.retain(|direction, _| direction.from != node);
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::timeouts::Backoff;

    #[test]
    fn a_timeout_is_followed_by_a_backoff_and_by_longer_attempts_to_connect() {
        let direction = Direction {
            from: NodeId(4),
            to: NodeId(1),
        };
        let timeouts = Timeouts {
            request: Time::from_secs(2),
            setup: Backoff::new(10_000, 30_000),
            reconnect: Backoff::new(50, 500),
            idle: Time::MAX,
        };
        let (mut clients, mut rng) = (LostRequests::default(), Rng::from_seed(1));
        let mut failure_ms = |clients: &mut LostRequests, ms| {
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
