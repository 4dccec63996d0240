//! The part of LIN-2 about the configs that enabling eligible leader replicas (ELR) changes.

use image::parts::configs::BROKER;

use super::{ANY_KEY, Responses};
use crate::Breach;
use crate::controller_model::State;

const MIN_ISR: &str = "min.insync.replicas";

impl Responses {
    /// Checks the broker configs after a batch that enables ELR. The upgrade must set a cluster-wide `min.insync.replicas` if none
    /// exists, remove the per-broker values, and change nothing else (KIP-966).
    pub(in crate::history) fn end_batch(&mut self, state: &State) -> Result<(), Breach> {
        let Some(mut expected) = self.configs_before_elr.take() else {
            return Ok(());
        };
        let actual = state.configs_of(BROKER);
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
        keys.find(|key| expected.get(*key) != actual.get(*key) && !is_concurrent(key))
            .cloned()
            .map_or(Ok(()), |(owner, key)| Err(Breach::ElrConfig { owner, key }))
    }
}
