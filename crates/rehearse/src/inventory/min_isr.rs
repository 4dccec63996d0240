//! Finds out who wrote the cluster-wide `min.insync.replicas` of the given metadata.

use config::MIN_ISR;
use image::parts::configs::BROKER;
use invariants::records;
use records::feature::ELIGIBLE_LEADER_REPLICAS_VERSION;
use records::metadata::MetadataRecord;

use super::contents::{Expectation, Lookup, config};
use super::{Entity, Inventory};
use crate::config_override::Author;

/// The broker name of a `min.insync.replicas` config, empty for the cluster default. `None` for any other entity.
pub(super) fn min_isr_broker(entity: &Entity) -> Option<&str> {
    match entity {
        Entity::Config {
            resource_type,
            resource,
            key,
        } if *resource_type == BROKER && key == MIN_ISR => Some(resource),
        _ => None,
    }
}

fn sets_cluster_value(record: &MetadataRecord) -> bool {
    matches!(record, MetadataRecord::Config(config)
        if config.resource_type == BROKER && config.resource_name.is_empty() && config.name == MIN_ISR)
}

fn enables_elr(record: &MetadataRecord) -> bool {
    matches!(record, MetadataRecord::FeatureLevel(feature)
        if feature.name == ELIGIBLE_LEADER_REPLICAS_VERSION && feature.feature_level > 0)
}

impl Inventory {
    /// The dynamic value of a broker, or of the cluster if the name is empty; `None` if there is none.
    fn min_isr_of(&self, broker: &str) -> Option<&Expectation> {
        let mut expected = self.expected.iter();
        let (_, value) = expected.find(|(entity, _)| min_isr_broker(entity) == Some(broker))?;
        (*value != Expectation::Deleted).then_some(value)
    }

    /// Whether a difference after enabling ELR is only a new value for the cluster, or the removal of a broker's value that the cluster
    /// has in `after`. The latter counts only if that value `is_certain`, because another controller could have written another.
    pub(super) fn is_harmless_with_elr(
        &self,
        missing: &Entity,
        after: &Lookup<'_>,
        is_certain: bool,
    ) -> bool {
        if let Entity::Deletion(config) = missing {
            return min_isr_broker(config) == Some("");
        }
        let of_cluster = config(BROKER, String::new(), MIN_ISR.to_owned());
        let broker = min_isr_broker(missing).filter(|broker| !broker.is_empty());
        let removed = broker.and_then(|broker| self.min_isr_of(broker));
        is_certain && removed.is_some_and(|value| after.missing(&of_cluster, value).is_none())
    }

    /// `None` if the cluster has no value. It reads the whole log.
    pub(super) fn find_min_isr_author(&self) -> Option<Author> {
        self.min_isr_of("")?;
        let history = self.histories.first()?;
        let (mut last, mut is_in_transaction, mut is_in_bootstrap) = (None, false, false);
        for (offset, batch) in history
            .batches
            .iter()
            .filter(|(_, batch)| !batch.is_control())
        {
            let records = records(batch);
            for (index, versioned) in records.iter().enumerate() {
                match &versioned.record {
                    MetadataRecord::BeginTransaction(_) => is_in_transaction = true,
                    MetadataRecord::EndTransaction(_) | MetadataRecord::AbortTransaction(_) => {
                        (is_in_transaction, is_in_bootstrap) = (false, false);
                    }
                    record if enables_elr(record) => is_in_bootstrap = is_in_transaction,
                    record if sets_cluster_value(record) => {
                        // The record follows the feature level in a bootstrap, and precedes it in an upgrade.
                        let mut later = records[index..].iter();
                        let is_unasked =
                            is_in_bootstrap || later.any(|later| enables_elr(&later.record));
                        last = Some((*offset, is_unasked));
                    }
                    _ => {}
                }
            }
        }
        let is_last = |(offset, _): &(i64, bool)| {
            let mut logs = history.member_logs(&self.sources);
            logs.any(|log| log.contiguous_end_offset(*offset) >= history.base)
                && history.holes.iter().all(|hole| hole.start < *offset)
        };
        Some(match last.filter(is_last) {
            Some((_, true)) => Author::Controller,
            Some((_, false)) => Author::User,
            None => Author::Unknown,
        })
    }
}
