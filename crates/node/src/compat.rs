//! Aliases that keep code written for earlier kraftsim releases compiling.

use config::ConfigError;
use std::sync::Arc;

use determinism::{Digest, Time, deprecated_aliases};
use quorum_controller::{ControllerResponse, ControllerRng, RequestError};
use raft::Address;
use records::Uuid;
use records::feature::FeatureTable;
use records::metadata::RegisterBrokerRecord;
use releases::Rules;

pub use crate::{
    AddressMatch as Reach, AdvertisedRouting as Advertised, Callback as Heard, Components as Parts,
    FinalizedFeatures as ToldFeatures, Listener as Hearer, RaftObserver as SeamWatcher,
    Termination as Ended,
};
use crate::{AddressMatch, Broker, BrokerState, Node, NodeConfig, NodeRng, NodeView};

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

#[doc(hidden)]
impl Broker {
    deprecated_aliases! {
        of_registration => from_registration(record: &RegisterBrokerRecord, rules: Option<Arc<Rules>>, template: (Arc<NodeConfig>, &'static FeatureTable), ids: [Uuid; 2], now: Time) -> Self;
        answered => on_response(&mut self, now: Time, number: u32, outcome: Option<&Result<ControllerResponse, RequestError>>);
    }
}

#[doc(hidden)]
impl BrokerState {
    deprecated_aliases! {
        words => description(self) -> &'static str;
    }
}

#[doc(hidden)]
impl NodeConfig {
    deprecated_aliases! {
        read_by => reparse_with(&self, rules: &Rules) -> Result<NodeConfig, ConfigError>;
        reached_at => match_address(&self, address: &Address) -> AddressMatch;
    }
}
