//! Checks whether the network lets a follower replicate a leader's log.

use determinism::Time;
use node::{Destination, NodeView, Thread};

use super::World;
use super::pending_message::Delivery;
use crate::{Direction, DnsResult};

/// The approximate size of a fetch request, and of a response with one small batch.
const FETCH_BYTES: u64 = 150;

fn millis(value: i32) -> Time {
    Time::from_millis(value.unsigned_abs().into())
}

impl World {
    /// Whether a fetch that the follower sends now would return records before it times out.
    pub fn can_fetch(&self, follower: NodeView<'_>, leader: NodeView<'_>) -> bool {
        let (from, to) = (follower.id(), leader.id());
        let to_leader = Direction { from, to };
        let latency = |direction, message_kinds: &[&str]| {
            self.network
                .latency(self.now, direction, message_kinds, FETCH_BYTES)
        };
        let request_latency = latency(to_leader, &["fetch-request"]);
        let response_latency = latency(
            to_leader.reversed(),
            &["fetch-response", "data-fetch-response"],
        );
        let quorum = &follower.config().server().quorum;
        let timeout = millis(quorum.request_timeout_ms.min(quorum.fetch_timeout_ms));
        request_latency
            .zip(response_latency)
            .is_some_and(|(request, response)| request + response < timeout)
            && self.network.dns_result(to_leader) == DnsResult::Machine(to)
            && self.rejection(to_leader, &Destination::Node(to)).is_none()
    }

    /// Whether the follower has fetched within its fetch timeout, and has a fetch in flight or is about to send the next one.
    /// Unlike [`Self::can_fetch`], this is false while the follower waits for a lost fetch to time out on a repaired link.
    pub fn is_fetching(&self, follower: NodeView<'_>, leader: NodeView<'_>) -> bool {
        let (from, to) = (follower.id(), leader.id());
        let has_pending_failure = |connection| {
            let client = self
                .in_flight
                .get(connection)
                .and_then(|request| request.client);
            client.is_some_and(|index| self.clients.is_held_up(index))
                || self.messages.iter().any(|message| {
                    message.connection == connection
                        && matches!(message.content, Delivery::Failed(..))
                })
        };
        let mut connections = self.in_flight.raft_connections(Direction { from, to });
        // A runnable Raft thread is about to fetch only if it did not wake for an expired fetch timeout, so require a recent fetch.
        let timeout = millis(follower.config().server().quorum.fetch_timeout_ms);
        let last_fetch = self
            .machine(to)
            .and_then(|leader| leader.last_fetch_of(from));
        let waits_for_disk = self
            .machine(from)
            .is_some_and(|machine| machine.is_busy(self.now));
        last_fetch.is_some_and(|at| self.now.since(at) < timeout)
            && (connections.any(|connection| !has_pending_failure(connection))
                || waits_for_disk
                || follower.next_at(Thread::Raft) <= self.now)
    }
}
