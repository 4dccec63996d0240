//! The configs that two releases define differently, derived from their tables.

use std::fmt;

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
    let drops = to
        .rules()
        .safeguards
        .removed_configs_are_dropped
        .is_present();
    let fates = TopicConfig::of_release(from).flat_map(|old| {
        let fates = match (
            old.kind,
            TopicConfig::named_in(to, old.name).map(|new| new.kind),
        ) {
            (_, None) if drops => vec![ConfigFate::Dropped],
            (_, None) => vec![ConfigFate::BlocksChanges],
            (ConfigKind::Number(old_min, old_max), Some(ConfigKind::Number(min, max))) => {
                let below = (old_min < min).then_some(ConfigFate::RejectedBelow(min));
                below
                    .into_iter()
                    .chain((old_max > max).then_some(ConfigFate::RejectedAbove(max)))
                    .collect()
            }
            (kind, Some(new_kind)) => {
                Vec::from_iter((kind != new_kind).then_some(ConfigFate::OtherValues))
            }
        };
        fates.into_iter().map(|fate| (old.name, fate))
    });
    fates.collect()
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
                    values.extend(
                        (min < other_min)
                            .then(|| [min, other_min - 1, other_min])
                            .into_iter()
                            .flatten()
                            .map(|n| n.to_string()),
                    );
                    values.extend(
                        (max > other_max)
                            .then(|| [max, other_max + 1, other_max])
                            .into_iter()
                            .flatten()
                            .map(|n| n.to_string()),
                    );
                }
                (ConfigKind::OneOf(words) | ConfigKind::ListOf(words), _) => {
                    values.extend(words.iter().map(|word| (*word).to_owned()));
                }
                _ => {}
            }
            let synonym = config
                .synonyms
                .iter()
                .find(|synonym| synonym.factor.is_none());
            let keys = [(config.name, Scope::Topic)]
                .into_iter()
                .chain(synonym.map(|synonym| (synonym.name, Scope::Cluster)));
            for (key, scope) in keys {
                for value in values.iter().filter(|value| !value.is_empty()) {
                    let config = StoredConfig {
                        key: key.to_owned(),
                        value: value.clone(),
                        scope,
                    };
                    if !configs.contains(&config) {
                        configs.push(config);
                    }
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
            ) => Some(StoredConfig {
                key: definition.key.to_owned(),
                value: value.to_owned(),
                scope: Scope::Server,
            }),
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
        let fate = |to, key| {
            endangered_configs(V3_9_2, to)
                .into_iter()
                .find(|(name, _)| *name == key)
                .map(|(_, fate)| fate)
        };
        assert_eq!(
            fate(V4_4_0, "segment.bytes"),
            Some(ConfigFate::RejectedBelow(1 << 20))
        );
        assert_eq!(fate(V4_0_2, "segment.bytes"), None);
        assert_eq!(
            fate(V4_4_0, "message.format.version"),
            Some(ConfigFate::Dropped)
        );
        assert_eq!(
            fate(V4_0_2, "message.format.version"),
            Some(ConfigFate::BlocksChanges)
        );
        assert_eq!(endangered_configs(V4_4_0, V4_4_0), []);
    }

    #[test]
    fn properties_are_those_that_were_removed_changed_or_added() {
        let properties = differing_properties(V3_9_2, V4_4_0);
        let has = |key: &str| properties.iter().any(|property| property.key == key);
        assert!(
            [
                "controlled.shutdown.max.retries",
                "log.segment.bytes",
                "controller.quorum.auto.join.enable"
            ]
            .into_iter()
            .all(has)
        );
        assert!(!has("node.id") && !has("num.partitions"));
    }

    #[test]
    fn values_lie_on_both_sides_of_a_new_limit() {
        let configs: Vec<String> = differing_configs(V3_9_2, V4_4_0)
            .iter()
            .map(ToString::to_string)
            .collect();
        for expected in [
            "segment.bytes=1048575",
            "segment.bytes=1048576",
            "log.segment.bytes=14",
            "remote.copy.lag.ms=0",
        ] {
            assert!(
                configs.iter().any(|config| config == expected),
                "{expected}"
            );
        }
        assert!(
            !configs
                .iter()
                .any(|config| config.starts_with("retention.ms"))
        );
    }
}
