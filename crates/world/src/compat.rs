//! Deprecated aliases, kept for compatibility with earlier releases.

use determinism::Time;
use node::{NodeRng, Parts};
use records::NodeId;

use crate::{Detail, PendingMessage, TraceEvent, World};

#[doc(hidden)]
impl World {
    #[deprecated = "use `manual`"]
    pub fn by_hand(seed: u64) -> Self {
        Self::manual(seed)
    }

    #[deprecated = "use `start_manually`"]
    pub fn start_by_hand(&mut self, id: NodeId, parts: Parts, rng: NodeRng) {
        self.start_manually(id, parts, rng);
    }

    #[deprecated = "use `take_pending`"]
    pub fn take_letters(&mut self) -> Vec<PendingMessage> {
        self.take_pending()
    }

    #[deprecated = "use `record_trace`"]
    pub fn keep_sights(&mut self, detail: Detail) {
        self.record_trace(detail);
    }

    #[deprecated = "use `has_trace`"]
    pub fn has_sights(&self) -> bool {
        self.has_trace()
    }

    #[deprecated = "use `take_trace`"]
    pub fn take_sights(&mut self) -> Vec<(Time, NodeId, TraceEvent)> {
        self.take_trace()
    }
}
