//! The configs that decide which messages a broker keeps.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use image::parts::configs::{BROKER, TOPIC};
use records::NodeId;
use records::metadata::ConfigRecord;

use super::partition::ReplicaFiles;
use crate::configs::{Lines, set_line};

pub(crate) const UNCLEAN_ELECTION: &str = "unclean.leader.election.enable";
pub(super) const OFFSETS_RETENTION: &str = "offsets.retention.minutes";
const MINUTE_MS: i64 = 60_000;
/// By default, a broker applies retention 30 seconds after its start, and then every five minutes.
const FIRST_CHECKS_MS: i64 = 10 * MINUTE_MS;
/// A segment that has been expired for this long shows that another retention was in force.
const OVERDUE_MS: i64 = 60 * MINUTE_MS;
/// Kafka's smallest segment, which stands for a size that the input does not tell.
const MIN_SEGMENT_BYTES: u64 = 1 << 20;

/// The dynamic configs of topics and brokers that concern partition logs.
#[derive(Clone, Debug, Default)]
pub(crate) struct LogConfigs {
    by_resource: BTreeMap<(i8, String), Lines>,
    /// The topics that were ever compacted. The gaps that compaction leaves remain after the policy changes.
    compacted: BTreeSet<String>,
}

/// A setting with which a broker deletes records.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) struct Retention {
    key: &'static str,
    value: i64,
    /// Whether it is in the metadata, and so was in force before the stop.
    pub(crate) is_dynamic: bool,
}

impl fmt::Display for Retention {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}={}", self.key, self.value)
    }
}

/// What one broker applies to one topic: the dynamic configs, and then its `server.properties`.
#[derive(Clone, Copy)]
pub(super) struct TopicSettings<'a> {
    pub(super) configs: &'a LogConfigs,
    pub(super) topic: &'a str,
    pub(super) broker: NodeId,
    pub(super) file: &'a Lines,
}

/// When the input was last written to, and when its nodes start.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Downtime {
    pub(super) from_ms: i64,
    pub(super) to_ms: i64,
}

pub(super) fn is_retention_key(key: &str) -> bool {
    key.contains("retention.") || key.ends_with("cleanup.policy")
}

pub(crate) fn is_true(value: Option<impl AsRef<str>>) -> bool {
    value.is_some_and(|value| value.as_ref().trim().eq_ignore_ascii_case("true"))
}

impl LogConfigs {
    pub(crate) fn apply(&mut self, record: &ConfigRecord) {
        let (resource, key) = (&record.resource_name, &record.name);
        if is_retention_key(key)
            || [UNCLEAN_ELECTION, "remote.storage.enable"].contains(&key.as_str())
        {
            let entry = self
                .by_resource
                .entry((record.resource_type, resource.clone()));
            let configs = entry.or_default();
            set_line(configs, key, record.value.as_ref());
            let policy = configs.get("cleanup.policy");
            if record.resource_type == TOPIC
                && policy.is_some_and(|policy| policy.contains("compact"))
            {
                self.compacted.insert(resource.clone());
            }
        }
    }

    pub(crate) fn remove_topic(&mut self, name: &str) {
        self.by_resource.remove(&(TOPIC, name.to_owned()));
        self.compacted.remove(name);
    }

    pub(crate) fn add_missing(&mut self, mut other: LogConfigs) {
        other.by_resource.append(&mut self.by_resource);
        self.by_resource = other.by_resource;
        self.compacted.append(&mut other.compacted);
    }

    fn get(&self, kind: i8, resource: &str, key: &str) -> Option<&String> {
        self.by_resource.get(&(kind, resource.to_owned()))?.get(key)
    }

    pub(super) fn was_compacted(&self, topic: &str) -> bool {
        self.compacted.contains(topic)
    }

    pub(super) fn is_tiered(&self, topic: &str) -> bool {
        is_true(self.get(TOPIC, topic, "remote.storage.enable"))
    }

    /// Whether a dynamic config allows unclean elections; `None` if there is none, so that the controllers' files decide.
    pub(super) fn unclean_election(&self, topic: &str) -> Option<bool> {
        let value = |kind, resource| self.get(kind, resource, UNCLEAN_ELECTION);
        Some(is_true(Some(value(TOPIC, topic).or(value(BROKER, ""))?)))
    }
}

impl<'a> TopicSettings<'a> {
    pub(super) fn is_compacted_by_file(self) -> bool {
        let policy = self.lookup("log.cleanup.policy");
        policy.is_some_and(|(policy, is_dynamic)| {
            !is_dynamic && policy.to_lowercase().contains("compact")
        })
    }

    /// Whether a setting in the broker's file compacts `replica` or expires the offsets that it holds. No copy shows whether that setting
    /// is new.
    pub(super) fn may_be_cleaned(self, replica: &ReplicaFiles, downtime: Downtime) -> bool {
        let is_compacted = self.is_compacted_by_file();
        let newest = replica
            .timestamps
            .map_or(downtime.from_ms, |(_, newest)| newest);
        let minutes = self
            .file
            .get(OFFSETS_RETENTION)
            .and_then(|value| value.trim().parse::<i32>().ok());
        let has_expired = minutes.is_some_and(|minutes| {
            newest.saturating_add(i64::from(minutes) * MINUTE_MS)
                < downtime.to_ms.saturating_add(FIRST_CHECKS_MS)
        });
        replica.log.has_records()
            && (is_compacted || self.topic == "__consumer_offsets" && has_expired)
    }

    /// The value of a broker's `key` for a topic, and whether it is dynamic. The key of the topic config lacks the prefix `log.`.
    fn lookup(self, key: &str) -> Option<(&'a String, bool)> {
        let dynamic = self
            .configs
            .get(TOPIC, self.topic, key.strip_prefix("log.")?)
            .or(self.configs.get(BROKER, &self.broker.to_string(), key))
            .or(self.configs.get(BROKER, "", key));
        Some((dynamic.or(self.file.get(key))?, dynamic.is_some()))
    }

    fn setting(self, key: &'static str) -> Option<Retention> {
        let (value, is_dynamic) = self.lookup(key)?;
        Some(Retention {
            key,
            value: value.trim().parse().ok()?,
            is_dynamic,
        })
    }

    /// The retention by time, and its unit in milliseconds. `None` if the topic is only compacted.
    fn retention_by_time(self) -> Option<(Retention, i64)> {
        let is_deleted = self
            .lookup("log.cleanup.policy")
            .is_none_or(|(policy, _)| policy.to_lowercase().contains("delete"));
        let units = [
            ("log.retention.ms", 1),
            ("log.retention.minutes", MINUTE_MS),
            ("log.retention.hours", 60 * MINUTE_MS),
        ];
        let default = Retention {
            key: "log.retention.hours",
            value: 168,
            is_dynamic: false,
        };
        let mut by_time = units
            .into_iter()
            .filter_map(|(key, unit)| Some((self.setting(key)?, unit)));
        is_deleted.then(|| by_time.next().unwrap_or((default, 60 * MINUTE_MS)))
    }

    /// The retention in the broker's file, if it is less than a minute.
    pub(super) fn short_retention(self) -> Option<Retention> {
        let (retention, unit) = self.retention_by_time()?;
        let is_short = (0..MINUTE_MS).contains(&retention.value.saturating_mul(unit));
        (is_short && !retention.is_dynamic).then_some(retention)
    }

    /// The setting with which a broker deletes the newest records of `replica` soon after its start, or older ones that the cluster
    /// has kept until now. Without a `replica`, the broker fetches records that the input does not show.
    pub(super) fn deleting_retention(
        self,
        replica: Option<&ReplicaFiles>,
        downtime: Downtime,
    ) -> Option<Retention> {
        let (by_time, unit) = self.retention_by_time()?;
        if replica.is_some_and(|replica| !replica.log.has_records()) {
            return None;
        }
        // Without timestamps, only a retention that even the last possible record does not survive is seen.
        let (oldest, newest) = replica
            .and_then(|replica| replica.timestamps)
            .unwrap_or((downtime.from_ms, downtime.from_ms));
        let expiry = |ms: i64| ms.saturating_add(by_time.value.saturating_mul(unit));
        // The records of an idle partition reach their age on a running broker too, whether or not it restarts.
        let is_routine = replica.is_some_and(|replica| replica.log.is_live_copy)
            && expiry(0) >= OVERDUE_MS
            && downtime.to_ms.saturating_sub(downtime.from_ms) < OVERDUE_MS;
        let is_expired = !is_routine
            && expiry(newest) < downtime.to_ms.saturating_add(FIRST_CHECKS_MS)
            || expiry(oldest) < downtime.from_ms.saturating_sub(OVERDUE_MS);
        if by_time.value >= 0 && newest > 0 && is_expired {
            return Some(by_time);
        }
        // Between two checks, a log can exceed its limit by a few segments.
        let bytes = replica.and_then(|replica| replica.later_segment_bytes);
        let bytes = bytes.unwrap_or(2 * MIN_SEGMENT_BYTES);
        self.setting("log.retention.bytes")
            .filter(|limit| u64::try_from(limit.value).is_ok_and(|limit| bytes / 2 >= limit))
    }
}
