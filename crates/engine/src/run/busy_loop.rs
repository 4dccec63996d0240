//! Detects a thread that never waits (LIVE-5). Its run would otherwise take hours, and end without a verdict.

use invariants::inspection::{self, Inspection};
use records::NodeId;

use super::Run;
use super::pace::Pace;

const EVENTS_PER_CHECK: u64 = 16_384;

impl Run {
    /// Counts an event on this node, and periodically checks for a busy loop.
    #[inline]
    pub(super) fn watch_pace(&mut self, node: Option<NodeId>) {
        if !self.setting().is_strict {
            return;
        }
        if let Some(node) = node {
            self.pace.count(node);
        }
        if self.world.events().is_multiple_of(EVENTS_PER_CHECK) {
            self.check_pace();
        }
    }

    fn check_pace(&mut self) {
        let (now, messages) = (self.now(), self.world.messages_sent());
        let next = Pace {
            since: now,
            messages_before: messages,
            busiest: (None, 0),
        };
        let pace = std::mem::replace(&mut self.pace, next);
        // Before an election, Kafka fetches as fast as the network allows, but it waits for each response.
        let connections =
            2 * self.world.machines().count().pow(2) + self.world.unanswered() as usize;
        let waits = messages - pace.messages_before > EVENTS_PER_CHECK / 4
            && self.world.messages_in_transit() <= connections;
        let (events, elapsed) = (EVENTS_PER_CHECK, now.since(pace.since));
        let measured = inspection::Pace {
            events,
            elapsed,
            waits,
        };
        if let Some(node) = pace.busiest.0.filter(|_| measured.is_busy_loop()) {
            self.observer_mut()
                .inspect(now, node, &Inspection::Pace(measured));
            self.world.pause(node);
        }
    }
}
