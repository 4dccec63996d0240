//! Earlier names of methods.

use determinism::Time;
use node::{NodeRng, Parts};
use records::NodeId;

use crate::{Detail, PendingMessage, TraceEvent, World};

impl World {
    /// Use [`Self::manual`].
    #[deprecated = "use `manual`"]
    pub fn by_hand(seed: u64) -> Self {
        Self::manual(seed)
    }

    /// Use [`Self::start_manually`].
    #[deprecated = "use `start_manually`"]
    pub fn start_by_hand(&mut self, id: NodeId, parts: Parts, rng: NodeRng) {
        self.start_manually(id, parts, rng);
    }

    /// Use [`Self::take_pending`].
    #[deprecated = "use `take_pending`"]
    pub fn take_letters(&mut self) -> Vec<PendingMessage> {
        self.take_pending()
    }

    /// Use [`Self::record_trace`].
    #[deprecated = "use `record_trace`"]
    pub fn keep_sights(&mut self, detail: Detail) {
        self.record_trace(detail);
    }

    /// Use [`Self::has_trace`].
    #[deprecated = "use `has_trace`"]
    pub fn has_sights(&self) -> bool {
        self.has_trace()
    }

    /// Use [`Self::take_trace`].
    #[deprecated = "use `take_trace`"]
    pub fn take_sights(&mut self) -> Vec<(Time, NodeId, TraceEvent)> {
        self.take_trace()
    }
}
