//! Warns of stored topic configs that a later release has removed (KAFKA-19851).

use std::collections::{BTreeMap, BTreeSet};

use records::metadata::MetadataRecord;
use releases::Release;
use releases::topic_configs::TopicConfig;

use super::{Cause, Finding};
use crate::inventory::StoredLog;
use crate::text::truncated_list;

/// The id of `ConfigResource.Type.TOPIC`.
const TOPIC: i8 = 2;

/// One warning for each config in `log` that was removed in or before `release`.
pub(super) fn warnings(log: &StoredLog, release: Release) -> Vec<Finding> {
    let mut removed_in = BTreeMap::new();
    for pair in Release::ALL.windows(2).filter(|pair| pair[1] <= release) {
        let configs = TopicConfig::of_release(pair[0]).map(|config| config.name);
        let removed = configs.filter(|name| TopicConfig::named_in(release, name).is_none());
        removed_in.extend(removed.map(|name| (name, pair[1])));
    }
    if removed_in.is_empty() {
        return Vec::new();
    }
    let (mut topics_by_key, mut names) = (BTreeMap::<_, BTreeSet<String>>::new(), BTreeMap::new());
    for versioned in log.replayed_batches().flat_map(invariants::records) {
        match versioned.record {
            MetadataRecord::Topic(topic) => _ = names.insert(topic.topic_id, topic.name),
            MetadataRecord::RemoveTopic(removal) => {
                let name = names.remove(&removal.topic_id).unwrap_or_default();
                for topics in topics_by_key.values_mut() {
                    topics.remove(&name);
                }
            }
            MetadataRecord::Config(config)
                if config.resource_type == TOPIC && removed_in.contains_key(&*config.name) =>
            {
                let topics = topics_by_key.entry(config.name).or_default();
                match config.value {
                    Some(_) => topics.insert(config.resource_name),
                    None => topics.remove(&config.resource_name),
                };
            }
            _ => {}
        }
    }
    topics_by_key.retain(|_, topics| !topics.is_empty());
    let findings = topics_by_key.into_iter().map(|(key, topics)| {
        let description = format!(
            "Kafka {} has removed the topic config {key}, which is set for {}; it then blocks other changes of these topics' configs, \
             or is dropped (KAFKA-19851): delete or replace it with kafka-configs.sh before the upgrade",
            removed_in[&*key],
            truncated_list(&Vec::from_iter(topics))
        );
        Finding::new(Cause::Configuration, description).with_headline("a topic has a config that was removed".to_owned())
    });
    findings.collect()
}
