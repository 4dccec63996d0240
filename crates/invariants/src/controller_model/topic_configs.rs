//! The valid configs of a topic (`4.4:storage/…/log/LogConfig.java`).

use config::{java_trim, parse_java_double, parse_java_integer};
use protocol::api_error::ErrorCode;
use releases::Release;
use releases::topic_configs::{ConfigKind, TopicConfig};

use super::plain_image::Configs;
use super::response::ModelError::Unknown;
use super::response::{Outcome, require};
use crate::Skip;

pub(super) const REMOTE_STORAGE: &str = "remote.storage.enable";

/// The values of a config. Those of the most common configs are stated here, so that the check does not depend on the controller's table.
fn kind(release: Release, key: &str) -> Option<ConfigKind> {
    let defined = TopicConfig::named_in(release, key)?.kind;
    Some(match key {
        "min.insync.replicas" => ConfigKind::Number(1, i32::MAX.into()),
        "max.message.bytes" => ConfigKind::Number(0, i32::MAX.into()),
        "retention.ms" => ConfigKind::Number(-1, i64::MAX),
        "unclean.leader.election.enable" => ConfigKind::Boolean,
        "compression.gzip.level" => ConfigKind::NumberOr(1, 9, -1),
        "compression.type" => {
            ConfigKind::OneOf(&["uncompressed", "zstd", "lz4", "snappy", "gzip", "producer"])
        }
        "min.cleanable.dirty.ratio" => ConfigKind::Ratio,
        "cleanup.policy" => ConfigKind::ListOf(&["compact", "delete"]),
        "leader.replication.throttled.replicas" => ConfigKind::ThrottledReplicas,
        _ => defined,
    })
}

/// Whether a topic config is valid by itself; `None` if the model does not know.
pub(super) fn is_valid(release: Release, key: &str, value: &str) -> Option<bool> {
    let Some(kind) = kind(release, key) else {
        return Some(false);
    };
    let value = java_trim(value);
    let is_in_range = |min: i64, max: i64| {
        parse_java_integer(value).is_some_and(|number| (min..=max).contains(&number))
    };
    let items = || value.split(',').map(str::trim_ascii);
    Some(match kind {
        // It depends on whether the servers have tiered storage.
        ConfigKind::Boolean if key == REMOTE_STORAGE && value.eq_ignore_ascii_case("true") => {
            return None;
        }
        ConfigKind::Boolean => ["TRUE", "FALSE"].contains(&&*value.to_uppercase()),
        ConfigKind::Number(min, max) => is_in_range(min, max),
        ConfigKind::NumberOr(min, max, special) => {
            is_in_range(min, max) || is_in_range(special, special)
        }
        ConfigKind::Ratio if value.ends_with("NaN") => return None,
        ConfigKind::Ratio => {
            parse_java_double(value).is_some_and(|ratio| (0.0..=1.0).contains(&ratio))
        }
        ConfigKind::OneOf(allowed) => allowed.contains(&value),
        ConfigKind::ListOf(allowed) => {
            value.is_empty() || items().all(|item| allowed.contains(&item))
        }
        ConfigKind::ThrottledReplicas => {
            let is_number =
                |text: &str| !text.is_empty() && text.bytes().all(|byte| byte.is_ascii_digit());
            let is_pair = |item: &str| {
                item.split_once(':')
                    .is_some_and(|(partition, broker)| is_number(partition) && is_number(broker))
            };
            items().collect::<String>() == "*"
                || items().all(|item| item.is_empty() || is_pair(item))
        }
        ConfigKind::Text => return None,
    })
}

/// Whether the minimum compaction lag is at most the maximum; `None` if that depends on a default in the server's static config.
fn are_lags_in_order(configs: &Configs) -> Option<bool> {
    let lags = ["min.compaction.lag.ms", "max.compaction.lag.ms"];
    match lags.map(|key| parse_java_integer::<i64>(java_trim(configs.get(key)?))) {
        [Some(min), Some(max)] => Some(min <= max),
        [None | Some(0), None] | [None, Some(i64::MAX)] => Some(true),
        _ => None,
    }
}

/// A topic may leave tiered storage only if its remote data is deleted, in the releases that can do that (KIP-950).
pub(super) fn check_end_of_tiering(
    stored: Option<&str>,
    configs: &Configs,
    release: Release,
) -> Outcome<()> {
    const DELETES: &str = "remote.log.delete.on.disable";
    let is_true = |value: &str| value.eq_ignore_ascii_case("true");
    let is_set = |key| {
        configs
            .get(key)
            .is_some_and(|value| is_true(java_trim(value)))
    };
    require(
        !stored.is_some_and(is_true)
            || is_set(REMOTE_STORAGE)
            || is_set(DELETES)
            || kind(release, DELETES).is_none(),
        ErrorCode::InvalidConfig,
    )
}

/// Validates all configs that a topic would have, as Kafka does even if a request changes only one.
pub(super) fn check(configs: &Configs, release: Release) -> Outcome<()> {
    let verdicts = configs
        .iter()
        .map(|(key, value)| is_valid(release, key, value));
    let verdicts: Vec<_> = verdicts.chain([are_lags_in_order(configs)]).collect();
    require(!verdicts.contains(&Some(false)), ErrorCode::InvalidConfig)?;
    require(!verdicts.contains(&None), Unknown(Skip::UnknownConfig))
}
