//! Detects and pauses a process in a busy loop (invariant LIVE-5), which could otherwise take hours to simulate.

use invariants::inspection::{self, Fact, Inspection};
use records::NodeId;

use super::Run;
use super::event_stats::EventStats;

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
                .inspect(now, node, &Inspection::Fact(Fact::EventRate(rate)));
            self.world.pause(node);
        }
    }
}
