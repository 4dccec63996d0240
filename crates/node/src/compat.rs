//! Aliases that keep code written for earlier kraftsim releases compiling.

use std::sync::Arc;

use determinism::Digest;
use quorum_controller::ControllerRng;
use releases::Rules;

pub use crate::{
    Callback as Heard, FinalizedFeatures as ToldFeatures, Listener as Hearer,
    RaftObserver as SeamWatcher,
};
use crate::{Node, NodeRng, NodeView};

#[deprecated = "use `NodeRng`"]
pub type NodeChance = NodeRng;

impl Node {
    #[deprecated = "use `rules`"]
    #[doc(hidden)]
    pub fn shared_rules(&self) -> Arc<Rules> {
        self.rules.clone()
    }

    #[doc(hidden)]
    pub fn told_features(&self) -> ToldFeatures {
        self.finalized_features()
    }

    #[doc(hidden)]
    pub fn heard(&self) -> &[(Hearer, Heard)] {
        self.callbacks()
    }

    #[doc(hidden)]
    pub fn standing(&self, digest: &mut Digest) {
        self.digest_stable_state(digest);
    }

    #[doc(hidden)]
    pub fn controller_chance_mut(&mut self) -> Option<&mut ControllerRng> {
        self.controller_rng_mut()
    }
}

impl<'a> NodeView<'a> {
    #[doc(hidden)]
    pub fn heard(self) -> &'a [(Hearer, Heard)] {
        self.callbacks()
    }

    #[doc(hidden)]
    pub fn standing(self, digest: &mut Digest) {
        self.digest_stable_state(digest);
    }
}
