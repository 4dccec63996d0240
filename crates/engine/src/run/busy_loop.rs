//! Detects and pauses a process in a busy loop (invariant LIVE-5), which could otherwise take hours to simulate.

use determinism::Time;
use invariants::inspection::{self, Inspection};
use records::NodeId;

use super::Run;

/// Statistics of the events since the last check for a busy loop.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct EventStats {
    since: Time,
    messages_before: u64,
    /// The node with the most events, estimated by the Boyer-Moore majority vote algorithm, and that algorithm's counter.
    busiest: (Option<NodeId>, u32),
}

impl EventStats {
    #[inline]
    fn count(&mut self, node: NodeId) {
        match &mut self.busiest {
            (busiest, lead) if *busiest == Some(node) => *lead += 1,
            busiest @ (_, 0) => *busiest = (Some(node), 1),
            (_, lead) => *lead -= 1,
        }
    }
}

const EVENTS_PER_CHECK: u64 = 16_384;

impl Run {
    /// Counts an event on this node, and periodically checks for a busy loop.
    #[inline]
    pub(super) fn detect_busy_loop(&mut self, node: Option<NodeId>) {
        if !self.spec.is_strict {
            return;
        }
        if let Some(node) = node {
            self.event_stats.count(node);
        }
        if self.world.events().is_multiple_of(EVENTS_PER_CHECK) {
            self.check_event_rate();
        }
    }

    fn check_event_rate(&mut self) {
        let (now, messages) = (self.now(), self.world.messages_sent());
        let fresh_stats = EventStats {
            since: now,
            messages_before: messages,
            busiest: (None, 0),
        };
        let event_stats = std::mem::replace(&mut self.event_stats, fresh_stats);
        // Before an election, Kafka fetches as fast as the network allows. Such traffic has at most one message in transit per connection.
        let max_connections =
            2 * self.world.machines().count().pow(2) + self.world.pending_admin_requests() as usize;
        let is_request_response = messages - event_stats.messages_before > EVENTS_PER_CHECK / 4
            && self.world.messages_in_transit() <= max_connections;
        let (events, elapsed) = (EVENTS_PER_CHECK, now.since(event_stats.since));
        let rate = inspection::EventRate {
            events,
            elapsed,
            is_request_response,
        };
        if let Some(node) = event_stats.busiest.0.filter(|_| rate.is_busy_loop()) {
            self.observer
                .inspect(now, node, &Inspection::EventRate(rate));
            self.world.pause(node);
        }
    }
}
