//! [`SupportedConfigs`]: the dynamic configs that a release keeps when it replays the metadata log.

use records::feature::ReleaseLine;
use records::feature::ReleaseLine::{V4_2, V4_3, V4_4};

use crate::topic_configs::TopicConfig;
use crate::{KnownBug, Release, Rules, Safeguard};

// The ids of `ConfigResource.Type`.
const TOPIC: i8 = 2;
const BROKER: i8 = 4;
const CLIENT_METRICS: i8 = 16;
const GROUP: i8 = 32;

/// `4.4:server/…/server/metrics/ClientMetricsConfigs.java`.
const CLIENT_METRICS_CONFIGS: [&str; 3] = ["interval.ms", "match", "metrics"];

/// Each group config, with the first minor release that defines it. Older configs are listed as 4.2, the first to skip unknown configs
/// (`group-coordinator/…/coordinator/group/GroupConfig.java` of 4.2, 4.3 and 4.4).
const GROUP_CONFIGS: &[(&str, ReleaseLine)] = &[
    ("consumer.assignment.interval.ms", V4_3),
    ("consumer.assignor.offload.enable", V4_3),
    ("consumer.heartbeat.interval.ms", V4_2),
    ("consumer.session.timeout.ms", V4_2),
    ("errors.deadletterqueue.copy.record.enable", V4_4),
    ("errors.deadletterqueue.topic.name", V4_4),
    ("share.assignment.interval.ms", V4_3),
    ("share.assignor.offload.enable", V4_3),
    ("share.auto.offset.reset", V4_2),
    ("share.delivery.count.limit", V4_3),
    ("share.heartbeat.interval.ms", V4_2),
    ("share.isolation.level", V4_2),
    ("share.partition.max.record.locks", V4_3),
    ("share.record.lock.duration.ms", V4_2),
    ("share.renew.acknowledge.enable", V4_3),
    ("share.session.timeout.ms", V4_2),
    ("streams.acceptable.recovery.lag", V4_4),
    ("streams.assignment.interval.ms", V4_3),
    ("streams.assignor.name", V4_4),
    ("streams.assignor.offload.enable", V4_3),
    ("streams.heartbeat.interval.ms", V4_2),
    ("streams.initial.rebalance.delay.ms", V4_2),
    ("streams.num.standby.replicas", V4_2),
    ("streams.num.warmup.replicas", V4_4),
    ("streams.rack.aware.assignment.tags", V4_4),
    ("streams.session.timeout.ms", V4_2),
    ("streams.task.offset.interval.ms", V4_4),
];

/// Which `ConfigRecord`s the controller and the metadata loader replay (KAFKA-19851;
/// `4.4:server/…/server/config/DefaultSupportedConfigChecker.java`). A skipped record stays in the log, but is in no
/// image and no new snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum SupportedConfigs {
    /// All records.
    All,
    /// All broker configs, and the other configs that this minor version of Kafka defines for their resource type.
    DefinedBy(ReleaseLine),
    /// Like `DefinedBy`, for a patch release with backported topic configs.
    DefinedByRelease(Release),
}

impl SupportedConfigs {
    /// Returns the config filter that `release` applies.
    pub fn of(release: Release) -> Self {
        if KnownBug::KAFKA_19851.is_in(release) {
            return SupportedConfigs::All;
        }
        Self::without_bug(release)
    }

    /// Like [`Self::of`], with the bugs that were added to or removed from the release.
    pub fn from_rules(rules: &Rules) -> Self {
        match rules.safeguards.removed_configs_are_dropped {
            Safeguard::Present => Self::without_bug(rules.release),
            Safeguard::Missing => SupportedConfigs::All,
        }
    }

    fn without_bug(release: Release) -> Self {
        static BY_RELEASE: [std::sync::OnceLock<SupportedConfigs>; Release::ALL.len()] =
            [const { std::sync::OnceLock::new() }; Release::ALL.len()];
        *BY_RELEASE[release.index()].get_or_init(|| Self::compute(release.base()))
    }

    fn compute(release: Release) -> Self {
        let line = release.rule_set().line();
        if release < Release::V4_0_0 {
            SupportedConfigs::All
        } else if TopicConfig::of_release(release).count() == TopicConfig::of(line).count() {
            SupportedConfigs::DefinedBy(line)
        } else {
            SupportedConfigs::DefinedByRelease(release)
        }
    }

    /// Whether a record for the config `name` of this resource type is replayed.
    pub fn contains(self, resource_type: i8, name: &str) -> bool {
        let line = match self {
            SupportedConfigs::All => return true,
            SupportedConfigs::DefinedByRelease(release) if resource_type == TOPIC => {
                return TopicConfig::named_in(release, name).is_some();
            }
            SupportedConfigs::DefinedByRelease(release) => release.rule_set().line(),
            SupportedConfigs::DefinedBy(line) => line,
        };
        match resource_type {
            TOPIC => TopicConfig::named(line, name).is_some(),
            BROKER => true,
            CLIENT_METRICS => CLIENT_METRICS_CONFIGS.contains(&name),
            GROUP => GROUP_CONFIGS
                .iter()
                .any(|(config, since)| *config == name && *since <= line.max(V4_2)),
            _ => false,
        }
    }

    /// Whether every release replays records for this resource type and config.
    pub fn in_every_release(resource_type: i8, name: &str) -> bool {
        let mut filters = Release::ALL.into_iter().map(Self::of);
        filters.all(|filter| filter.contains(resource_type, name))
    }
}

/// Whether any release defines `name` for groups or client metrics.
pub(crate) fn is_group_or_metrics_config(name: &str) -> bool {
    CLIENT_METRICS_CONFIGS.contains(&name)
        || GROUP_CONFIGS.iter().any(|(config, _)| *config == name)
}
