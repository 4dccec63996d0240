//! The part of LIN-2 about the configs that enabling eligible leader replicas (ELR) changes.

use super::{ANY_KEY, BrokerConfigs, Responses};
use crate::controller_model::State;
use crate::metadata::MIN_ISR;
use crate::{Breach, Skip};

pub(super) fn broker_configs(state: &State) -> BrokerConfigs {
    let configs = state.metadata.broker_configs();
    configs
        .map(|(id, key, value)| ((id.to_owned(), key.clone()), value.clone()))
        .collect()
}

impl Responses {
    /// The upgrade must set a cluster-wide `min.insync.replicas` if none exists, remove the per-broker values, and change nothing else
    /// (KIP-966). `expected` begins as the configs before it.
    pub(super) fn check_elr_configs(&mut self, mut expected: BrokerConfigs) -> Result<(), Breach> {
        let actual = broker_configs(&self.state);
        let cluster_key = (String::new(), MIN_ISR.to_owned());
        let min_isr = actual.get(&cluster_key).filter(|value| {
            value
                .parse()
                .is_ok_and(|value| self.static_min_isr.contains(&value))
        });
        let min_isr = min_isr.cloned().unwrap_or_default();
        expected.retain(|(owner, key), _| owner.is_empty() || key != MIN_ISR);
        expected.entry(cluster_key).or_insert(min_isr);
        let mut keys = expected.keys().chain(actual.keys());
        let is_concurrent = |(owner, key): &(String, String)| {
            [key, ANY_KEY].iter().any(|key| {
                self.concurrent_configs
                    .contains(&(owner.clone(), (*key).to_owned()))
            })
        };
        keys.find(|key| {
            expected.get(*key) != actual.get(*key)
                && !self
                    .coverage
                    .excuse_if(is_concurrent(key), Skip::ConcurrentConfig)
        })
        .cloned()
        .map_or(Ok(()), |(owner, key)| Err(Breach::ElrConfig { owner, key }))
    }
}
