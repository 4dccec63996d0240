//! Notices a thread that never waits (LIVE-5). Its run would otherwise take hours, and end without a verdict.

use determinism::Time;
use invariants::{Breach, StrictProperty};
use records::NodeId;

use super::Run;

/// One thread that never waits has 50,000 events a second, and a busy cluster a few thousand.
const EVENTS: u64 = 16_384;
const MIN_TIME: Time = Time::from_millis(500);

impl Run {
    /// After an event on this node.
    #[inline]
    pub(super) fn watch_pace(&mut self, node: Option<NodeId>) {
        if !self.world.events().is_multiple_of(EVENTS) || !self.setting().is_strict {
            return;
        }
        let (now, messages) = (self.now(), self.world.messages_sent());
        let (since, messages_before) = std::mem::replace(&mut self.pace, (now, messages));
        // Before an election, Kafka fetches as fast as the network allows, but it waits for each response.
        let (elapsed, waits) = (now.since(since), messages - messages_before > EVENTS / 4);
        if let Some(node) = node.filter(|_| elapsed < MIN_TIME && !waits) {
            let breach = Breach::BusyLoop {
                events: EVENTS,
                millis: elapsed.as_millis(),
            };
            self.observer_mut()
                .report(now, node, StrictProperty::NoBusyLoop, breach);
            self.world.pause(node);
        }
    }
}
