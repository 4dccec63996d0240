//! [`EventStats`]: what the check for a busy loop knows about the latest events.

use determinism::Time;
use records::NodeId;

/// Statistics of the events since the last check for a busy loop.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct EventStats {
    pub(super) since: Time,
    pub(super) messages_before: u64,
    /// The node with the most events, estimated by the Boyer-Moore majority vote algorithm, and that algorithm's counter.
    pub(super) busiest: (Option<NodeId>, u32),
}

impl EventStats {
    #[inline]
    pub(super) fn count(&mut self, node: NodeId) {
        match &mut self.busiest {
            (busiest, lead) if *busiest == Some(node) => *lead += 1,
            busiest @ (_, 0) => *busiest = (Some(node), 1),
            (_, lead) => *lead -= 1,
        }
    }
}
