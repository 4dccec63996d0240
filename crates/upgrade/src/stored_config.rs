//! The configs that two releases define differently, derived from their tables.

use std::fmt;

use itertools::iproduct;
use releases::definitions::{Default, Definition, Validator, ValueKind};
use releases::topic_configs::{ConfigKind, TopicConfig};
use releases::{Definitions, Release};

/// A config that a path sets before its first step, and changes again after each one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoredConfig {
    pub(crate) key: String,
    pub(crate) value: String,
    pub(crate) scope: Scope,
}

/// Where a config is stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scope {
    Topic,
    /// The dynamic defaults of all brokers.
    Cluster,
    /// The `server.properties` of every node, which each start reads again.
    Server,
}

impl StoredConfig {
    pub(crate) fn new(key: &str, value: &str, scope: Scope) -> Self {
        let (key, value) = (key.to_owned(), value.to_owned());
        StoredConfig { key, value, scope }
    }

    /// Whether a node of each release starts with this config. A later release can exclude the default of an earlier one, and that of
    /// `broker.id` contradicts the node's id. A run also reads its configuration with the default release.
    pub(crate) fn lets_start(&self, releases: &[Release]) -> bool {
        let definition = |release: &Release| Some(Definitions::of(*release).get(&self.key)?.1);
        let is_in_range = |known: &Definition| match known.valid {
            Validator::Whole { min, max, also } => self
                .value
                .parse()
                .is_ok_and(|number| (min..=max).contains(&number) || also == Some(number)),
            _ => true,
        };
        self.scope != Scope::Server
            || self.key != "broker.id"
                && releases
                    .iter()
                    .chain(&[Release::V4_4_0])
                    .filter_map(definition)
                    .all(is_in_range)
    }
}

impl fmt::Display for StoredConfig {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}

/// What a new release does with a topic config that an old one has stored.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum ConfigFate {
    /// It rejects the values below this minimum.
    RejectedBelow(i64),
    /// It rejects the values above this maximum.
    RejectedAbove(i64),
    /// It accepts other values than the old release does.
    OtherValues,
    /// It does not define the config, and drops it.
    Dropped,
    /// It does not define the config, and refuses every change of the topic's configs that keeps it (KAFKA-19851).
    BlocksChanges,
}

/// The topic configs that `from` can store and `to` does not keep as they are, sorted by name.
pub fn endangered_configs(from: Release, to: Release) -> Vec<(&'static str, ConfigFate)> {
    let safeguards = to.rules().safeguards;
    let drops = safeguards.removed_configs_are_dropped.is_present();
    let mut fates = Vec::new();
    for old in TopicConfig::of_release(from) {
        let mut add = |applies: bool, fate| fates.extend(applies.then_some((old.name, fate)));
        let new = TopicConfig::named_in(to, old.name);
        match (old.kind, new.map(|new| new.kind)) {
            (_, None) => {
                add(drops, ConfigFate::Dropped);
                add(!drops, ConfigFate::BlocksChanges);
            }
            (ConfigKind::Number(old_min, old_max), Some(ConfigKind::Number(min, max))) => {
                add(old_min < min, ConfigFate::RejectedBelow(min));
                add(old_max > max, ConfigFate::RejectedAbove(max));
            }
            (kind, Some(new_kind)) => add(kind != new_kind, ConfigFate::OtherValues),
        }
    }
    fates
}

/// The values on both sides of each difference between the topic configs of two releases.
pub(crate) fn differing_configs(from: Release, to: Release) -> Vec<StoredConfig> {
    let mut configs = Vec::new();
    for (release, other_release) in [(from, to), (to, from)] {
        for config in TopicConfig::of_release(release) {
            let other = TopicConfig::named_in(other_release, config.name);
            if other
                .is_some_and(|other| (other.kind, other.default) == (config.kind, config.default))
            {
                continue;
            }
            let mut values = Vec::from_iter(config.default.map(str::to_owned));
            match (config.kind, other.map(|other| other.kind)) {
                (ConfigKind::Number(min, max), Some(ConfigKind::Number(other_min, other_max))) => {
                    if min < other_min {
                        values
                            .extend([min, other_min - 1, other_min].map(|limit| limit.to_string()));
                    }
                    if max > other_max {
                        values
                            .extend([max, other_max + 1, other_max].map(|limit| limit.to_string()));
                    }
                }
                (ConfigKind::OneOf(words) | ConfigKind::ListOf(words), _) => {
                    values.extend(words.iter().map(|word| (*word).to_owned()));
                }
                _ => {}
            }
            values.retain(|value| !value.is_empty());
            let mut synonyms = config.synonyms.iter();
            let synonym = synonyms.find(|synonym| synonym.factor.is_none());
            let mut keys = vec![(config.name, Scope::Topic)];
            keys.extend(synonym.map(|synonym| (synonym.name, Scope::Cluster)));
            for ((key, scope), value) in iproduct!(keys, &values) {
                let config = StoredConfig::new(key, value, scope);
                if !configs.contains(&config) {
                    configs.push(config);
                }
            }
        }
    }
    configs
}

/// The numbers and flags of `server.properties` that two releases define differently, each with its default in the older one that has it.
pub(crate) fn differing_properties(from: Release, to: Release) -> Vec<StoredConfig> {
    let [old, new] = [from, to].map(Definitions::of);
    let added = new
        .iter()
        .filter(|definition| old.get(definition.key).is_none());
    let differing = old.iter().filter(|definition| {
        // A key that has become required is set already.
        new.get(definition.key)
            .is_none_or(|(_, other)| other != *definition && other.default != Default::Required)
    });
    let properties = differing.chain(added).filter_map(|definition| {
        match (definition.kind, definition.default) {
            (
                ValueKind::Boolean | ValueKind::Short | ValueKind::Int | ValueKind::Long,
                Default::Value(value),
            ) => Some(StoredConfig::new(definition.key, value, Scope::Server)),
            _ => None,
        }
    });
    properties.collect()
}

#[cfg(test)]
mod tests {
    use Release::{V3_9_2, V4_0_2, V4_4_0};

    use super::*;

    #[test]
    fn the_tables_give_the_configs_of_the_upgrade_notes() {
        use ConfigFate::{BlocksChanges, Dropped, RejectedBelow};
        for (to, key, expected) in [
            (V4_4_0, "segment.bytes", Some(RejectedBelow(1 << 20))),
            (V4_0_2, "segment.bytes", None),
            (V4_4_0, "message.format.version", Some(Dropped)),
            (V4_0_2, "message.format.version", Some(BlocksChanges)),
        ] {
            let mut fates = endangered_configs(V3_9_2, to).into_iter();
            let fate = fates.find_map(|(name, fate)| (name == key).then_some(fate));
            assert_eq!(fate, expected, "{key} on {to}");
        }
        assert_eq!(endangered_configs(V4_4_0, V4_4_0), []);
    }

    #[test]
    fn properties_are_those_that_were_removed_changed_or_added() {
        let properties = differing_properties(V3_9_2, V4_4_0);
        let has = |key: &str| properties.iter().any(|property| property.key == key);
        assert!(has("controlled.shutdown.max.retries"));
        assert!(has("log.segment.bytes"));
        assert!(has("controller.quorum.auto.join.enable"));
        assert!(!has("node.id") && !has("num.partitions"));
    }

    #[test]
    fn values_lie_on_both_sides_of_a_new_limit() {
        let configs = differing_configs(V3_9_2, V4_4_0);
        let has = |text: &str| configs.iter().any(|config| config.to_string() == text);
        assert!(has("segment.bytes=1048575") && has("segment.bytes=1048576"));
        assert!(has("log.segment.bytes=14") && has("remote.copy.lag.ms=0"));
        let mut keys = configs.iter().map(|config| &config.key);
        assert!(!keys.any(|key| key.starts_with("retention.ms")));
    }
}
