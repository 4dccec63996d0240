//! The topic configs that two releases define differently, derived from their tables.

use std::fmt;

use releases::Release;
use releases::topic_configs::{ConfigKind, TopicConfig};

/// A config that a path sets before its first step, and changes again after each one.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct StoredConfig {
    pub(crate) key: String,
    pub(crate) value: String,
    /// Whether it is a default of the cluster, and not a topic's own config.
    pub(crate) is_default: bool,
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
                    values.extend(words.iter().map(|word| (*word).to_owned()))
                }
                _ => {}
            }
            let synonym = config
                .synonyms
                .iter()
                .find(|synonym| synonym.factor.is_none());
            let keys = [(config.name, false)]
                .into_iter()
                .chain(synonym.map(|synonym| (synonym.name, true)));
            for (key, is_default) in keys {
                for value in values.iter().filter(|value| !value.is_empty()) {
                    let config = StoredConfig {
                        key: key.to_owned(),
                        value: value.clone(),
                        is_default,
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
