//! The configurations of topics, release by release (`4.4:storage/…/internals/log/LogConfig.java`,
//! `server-common/…/config/ServerTopicConfigSynonyms.java`). The names, types, defaults and synonyms were read from
//! the classes of 3.9.2, 4.0.2, 4.1.2, 4.3.1 and 4.4.0.

use ConfigKind::{Boolean, ListOf, Number, NumberOr, OneOf, Ratio, Text, ThrottledReplicas};
use records::feature::ReleaseLine;
use records::feature::ReleaseLine::{V3_7, V3_8, V3_9, V4_0, V4_1, V4_2, V4_4};

use crate::Release;
use crate::rule::value_at;

/// The definition of a topic config.
#[derive(Clone, Copy, Debug)]
pub struct TopicConfig {
    pub name: &'static str,
    pub kind: ConfigKind,
    /// The default value; `None` if there is none.
    pub default: Option<&'static str>,
    /// The broker configs that supply the default. The first one that is set applies.
    pub synonyms: &'static [Synonym],
    pub visibility: Visibility,
    /// The first minor version (release line) that has the config. `until` is the last one, inclusive.
    since: ReleaseLine,
    until: ReleaseLine,
    /// Patch releases of minor versions before `since` to which the config was backported.
    backports: &'static [Release],
}

/// A broker config that supplies the default of a topic config.
#[derive(Clone, Copy, Debug)]
pub struct Synonym {
    pub name: &'static str,
    /// The factor that converts a numeric value to the unit of the topic config; `None` if the value is copied as text.
    pub factor: Option<i64>,
}

/// The type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ConfigKind {
    Boolean,
    /// `(min, max)`: an integer in this inclusive range.
    Number(i64, i64),
    /// `(min, max, special)`: an integer in `min..=max`, or `special`.
    NumberOr(i64, i64, i64),
    /// A decimal number from 0 to 1.
    Ratio,
    /// One of these strings.
    OneOf(&'static [&'static str]),
    /// Any of these strings, separated by commas.
    ListOf(&'static [&'static str]),
    /// Pairs of partition and broker, separated by commas, or `*`.
    ThrottledReplicas,
    Text,
}

/// Whether the controller lists a config in its responses to clients.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Visibility {
    Public,
    /// Listed only if it is set on the topic.
    Internal,
}

impl TopicConfig {
    /// The topic configs of all releases. A name appears twice if its default or range changed.
    pub(crate) fn all() -> impl Iterator<Item = &'static TopicConfig> {
        TOPIC_CONFIGS.iter()
    }

    /// The topic configs that every patch release of `line` has, sorted by name.
    pub fn of(line: ReleaseLine) -> impl Iterator<Item = &'static TopicConfig> {
        TOPIC_CONFIGS
            .iter()
            .filter(move |config| config.is_in(line))
    }

    /// The topic configs of `release`, including backported ones, sorted by name.
    pub fn of_release(release: Release) -> impl Iterator<Item = &'static TopicConfig> {
        let line = release.rule_set().line();
        let is_defined = move |config: &&TopicConfig| {
            config.is_in(line) || config.backports.contains(&release.base())
        };
        TOPIC_CONFIGS.iter().filter(is_defined)
    }

    /// Looks up a topic config of `release`, including backported ones.
    pub fn named_in(release: Release, name: &str) -> Option<&'static TopicConfig> {
        Self::of_release(release).find(|config| config.name == name)
    }

    fn is_in(&self, line: ReleaseLine) -> bool {
        self.since <= line && line <= self.until
    }

    const fn backported_to(mut self, releases: &'static [Release]) -> Self {
        self.backports = releases;
        self
    }

    /// Looks up a topic config of `line`, ignoring backports.
    pub fn named(line: ReleaseLine, name: &str) -> Option<&'static TopicConfig> {
        Self::of(line).find(|config| config.name == name)
    }

    const fn since(mut self, line: ReleaseLine) -> Self {
        self.since = line;
        self
    }

    const fn until(mut self, line: ReleaseLine) -> Self {
        self.until = line;
        self
    }
}

/// Whether a topic in tiered storage is refused an empty `cleanup.policy` (KAFKA-19273; `LogConfig.java` of the branches 4.0 to 4.2).
pub fn tiered_topics_need_a_policy(line: ReleaseLine) -> bool {
    value_at(line, false, &[(V4_1, true), (V4_2, false)])
}

const INT_MAX: i64 = i32::MAX as i64;
const INT_MIN: i64 = i32::MIN as i64;

const fn int(min: i64) -> ConfigKind {
    Number(min, INT_MAX)
}

const fn long(min: i64) -> ConfigKind {
    Number(min, i64::MAX)
}

/// A synonym that needs no unit conversion.
const fn synonym(name: &'static str) -> Synonym {
    Synonym { name, factor: None }
}

const fn minutes(name: &'static str) -> Synonym {
    let factor = Some(60_000);
    Synonym { name, factor }
}

const fn hours(name: &'static str) -> Synonym {
    let factor = Some(3_600_000);
    Synonym { name, factor }
}

const fn config(
    name: &'static str,
    kind: ConfigKind,
    default: &'static str,
    synonyms: &'static [Synonym],
) -> TopicConfig {
    TopicConfig {
        name,
        kind,
        default: Some(default),
        synonyms,
        visibility: Visibility::Public,
        since: V3_7,
        backports: &[],
        until: V4_4,
    }
}

const fn internal(name: &'static str, kind: ConfigKind) -> TopicConfig {
    TopicConfig {
        default: None,
        visibility: Visibility::Internal,
        ..config(name, kind, "", &[])
    }
}

#[rustfmt::skip]
const TOPIC_CONFIGS: &[TopicConfig] = &[
    config("cleanup.policy", ListOf(&["compact", "delete"]), "delete", &[synonym("log.cleanup.policy")]),
    config("compression.gzip.level", NumberOr(1, 9, -1), "-1", &[synonym("compression.gzip.level")]).since(V3_8),
    config("compression.lz4.level", Number(1, 17), "9", &[synonym("compression.lz4.level")]).since(V3_8),
    config("compression.type", OneOf(&["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"]), "producer", &[synonym("compression.type")]),
    config("compression.zstd.level", Number(-131_072, 22), "3", &[synonym("compression.zstd.level")]).since(V3_8),
    config("delete.retention.ms", long(0), "86400000", &[synonym("log.cleaner.delete.retention.ms")]),
    config("errors.deadletterqueue.group.enable", Boolean, "false", &[]).since(V4_4),
    config("file.delete.delay.ms", long(0), "60000", &[synonym("log.segment.delete.delay.ms")]),
    config("flush.messages", long(1), "9223372036854775807", &[synonym("log.flush.interval.messages")]),
    config("flush.ms", long(0), "9223372036854775807", &[synonym("log.flush.interval.ms"), synonym("log.flush.scheduler.interval.ms")]),
    config("follower.replication.throttled.replicas", ThrottledReplicas, "", &[]),
    config("index.interval.bytes", int(0), "4096", &[synonym("log.index.interval.bytes")]),
    internal("internal.segment.bytes", int(INT_MIN)).since(V4_1),
    config("leader.replication.throttled.replicas", ThrottledReplicas, "", &[]),
    config("local.retention.bytes", long(-2), "-2", &[synonym("log.local.retention.bytes")]),
    config("local.retention.ms", long(-2), "-2", &[synonym("log.local.retention.ms")]),
    config("max.compaction.lag.ms", long(1), "9223372036854775807", &[synonym("log.cleaner.max.compaction.lag.ms")]),
    config("max.decompressed.message.bytes", Number(1, 2_147_483_639), "2147483639", &[synonym("max.decompressed.message.bytes")])
        .since(V4_4).backported_to(&[Release::V4_2_2, Release::V4_3_2]),
    config("max.message.bytes", int(0), "1048588", &[synonym("message.max.bytes")]),
    config("message.downconversion.enable", Boolean, "true", &[synonym("log.message.downconversion.enable")]).until(V3_9),
    config("message.format.version", Text, "3.0-IV1", &[synonym("log.message.format.version")]).until(V3_9),
    config("message.timestamp.after.max.ms", long(0), "9223372036854775807", &[synonym("log.message.timestamp.after.max.ms")]).until(V3_9),
    config("message.timestamp.after.max.ms", long(0), "3600000", &[synonym("log.message.timestamp.after.max.ms")]).since(V4_0),
    config("message.timestamp.before.max.ms", long(0), "9223372036854775807", &[synonym("log.message.timestamp.before.max.ms")]),
    config("message.timestamp.difference.max.ms", long(0), "9223372036854775807", &[synonym("log.message.timestamp.difference.max.ms")]).until(V3_9),
    config("message.timestamp.type", OneOf(&["CreateTime", "LogAppendTime"]), "CreateTime", &[synonym("log.message.timestamp.type")]),
    config("min.cleanable.dirty.ratio", Ratio, "0.5", &[synonym("log.cleaner.min.cleanable.ratio")]),
    config("min.compaction.lag.ms", long(0), "0", &[synonym("log.cleaner.min.compaction.lag.ms")]),
    config("min.insync.replicas", int(1), "1", &[synonym("min.insync.replicas")]),
    config("preallocate", Boolean, "false", &[synonym("log.preallocate")]),
    config("remote.copy.lag.bytes", long(-1), "-1", &[synonym("log.remote.copy.lag.bytes")]).since(V4_4),
    config("remote.copy.lag.ms", long(-1), "0", &[synonym("log.remote.copy.lag.ms")]).since(V4_4),
    config("remote.log.copy.disable", Boolean, "false", &[]).since(V3_9),
    config("remote.log.delete.on.disable", Boolean, "false", &[]).since(V3_9),
    config("remote.storage.enable", Boolean, "false", &[]),
    config("retention.bytes", long(i64::MIN), "-1", &[synonym("log.retention.bytes")]),
    config("retention.ms", long(-1), "604800000", &[synonym("log.retention.ms"), minutes("log.retention.minutes"), hours("log.retention.hours")]),
    config("segment.bytes", int(14), "1073741824", &[synonym("log.segment.bytes")]).until(V4_0),
    config("segment.bytes", int(1_048_576), "1073741824", &[synonym("log.segment.bytes")]).since(V4_1),
    config("segment.index.bytes", int(4), "10485760", &[synonym("log.index.size.max.bytes")]),
    config("segment.jitter.ms", long(0), "0", &[synonym("log.roll.jitter.ms"), hours("log.roll.jitter.hours")]),
    config("segment.ms", long(1), "604800000", &[synonym("log.roll.ms"), hours("log.roll.hours")]),
    config("unclean.leader.election.enable", Boolean, "false", &[synonym("unclean.leader.election.enable")]),];

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_are_sorted_and_unique_in_each_release_line() {
        for line in ReleaseLine::ALL {
            let names: Vec<_> = TopicConfig::of(line).map(|config| config.name).collect();
            assert!(
                names.is_sorted_by(|left, right| left < right),
                "{line:?}: {names:?}"
            );
        }
        let count = |line| TopicConfig::of(line).count();
        assert_eq!(
            [V3_7, V3_8, V3_9, V4_0, V4_1, V4_4].map(count),
            [31, 34, 36, 33, 34, 38]
        );
        let count = |release| TopicConfig::of_release(release).count();
        assert_eq!([Release::V4_2_1, Release::V4_2_2].map(count), [34, 35]);
    }

    #[test]
    fn configs_differ_between_release_lines() {
        let default = |line| {
            TopicConfig::named(line, "message.timestamp.after.max.ms")
                .unwrap()
                .default
        };
        assert_eq!(default(V3_9), Some("9223372036854775807"));
        assert_eq!(default(V4_0), Some("3600000"));
        let kind_in = |line| TopicConfig::named(line, "segment.bytes").unwrap().kind;
        assert_eq!(kind_in(V4_0), Number(14, INT_MAX));
        assert_eq!(kind_in(V4_1), Number(1_048_576, INT_MAX));
    }
}
