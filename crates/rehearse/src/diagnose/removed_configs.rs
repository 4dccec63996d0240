//! Warns of stored topic configs that a later release has removed (KAFKA-19851).

use std::collections::BTreeMap;

use image::parts::configs::TOPIC;
use releases::Release;
use releases::topic_configs::TopicConfig;

use super::{Cause, Finding};
use crate::inventory::{Entity, Inventory};
use crate::text::truncated_list;

/// One warning for each stored config that was removed in or before `release`.
pub(super) fn warnings(inventory: &Inventory, release: Release) -> Vec<Finding> {
    let mut removed_in = BTreeMap::new();
    for pair in Release::ALL.windows(2).filter(|pair| pair[1] <= release) {
        let configs = TopicConfig::of_release(pair[0]).map(|config| config.name);
        let removed = configs.filter(|name| TopicConfig::named_in(release, name).is_none());
        removed_in.extend(removed.map(|name| (name, pair[1])));
    }
    let mut topics_by_key = BTreeMap::<_, Vec<String>>::new();
    for entity in inventory.present_entities() {
        if let Entity::Config {
            resource_type: TOPIC,
            resource,
            key,
        } = entity
            && removed_in.contains_key(key.as_str())
        {
            topics_by_key
                .entry(key.as_str())
                .or_default()
                .push(resource.clone());
        }
    }
    let findings = topics_by_key.into_iter().map(|(key, topics)| {
        let description = format!(
            "Kafka {} has removed the topic config {key}, which is set for {}; it then blocks other changes of these topics' configs, \
             or is dropped (KAFKA-19851): delete or replace it with kafka-configs.sh before the upgrade",
            removed_in[key],
            truncated_list(&topics)
        );
        Finding::new(Cause::Configuration, description)
            .with_known_bug(releases::KnownBug::KAFKA_19851.id)
            .with_headline("a topic has a config that was removed")
    });
    findings.collect()
}
