//! Determines which server properties `kraftsim live` applies and which it ignores.

use std::time::Duration;

use config::{ServerConfig, parse_java_integer};
use releases::topic_configs::TopicConfig;
use releases::{Definitions, is_known_key, may_be_secret, may_print_key};

use crate::limits::{MAX_IDLE, MAX_REQUEST_BYTES};
use crate::network::PLUGIN_KEYS;

const MAX_BYTES_KEY: &str = "socket.request.max.bytes";
const IDLE_KEY: &str = "connections.max.idle.ms";

/// The keys that the node applies, provided that its Kafka release defines them. `is_supported` handles the special cases.
const SUPPORTED_KEYS: &[&str] = &[
    "advertised.listeners",
    "auto.leader.rebalance.enable",
    "broker.id",
    "broker.session.timeout.ms",
    "controller.listener.names",
    "controller.quorum.append.linger.ms",
    "controller.quorum.auto.join.enable",
    "controller.quorum.election.backoff.max.ms",
    "controller.quorum.election.timeout.ms",
    "controller.quorum.fetch.max.bytes",
    "controller.quorum.fetch.snapshot.max.bytes",
    "controller.quorum.fetch.timeout.ms",
    "controller.quorum.request.timeout.ms",
    "controller.quorum.retry.backoff.ms",
    "controller.quorum.voters",
    "default.replication.factor",
    "internal.metadata.log.segment.bytes",
    "leader.imbalance.check.interval.seconds",
    "listener.security.protocol.map",
    "listeners",
    "log.dir",
    "log.dirs",
    "metadata.log.dir",
    "metadata.log.max.record.bytes.between.snapshots",
    "metadata.log.max.snapshot.interval.ms",
    "metadata.log.segment.bytes",
    "metadata.log.segment.min.bytes",
    "metadata.log.segment.ms",
    "metadata.max.idle.interval.ms",
    "metadata.max.retention.bytes",
    "metadata.max.retention.ms",
    "node.id",
    "num.partitions",
    "process.roles",
    "unstable.feature.versions.enable",
    "unstable.metadata.versions.enable",
];

/// The limits for incoming connections. Server properties can lower the built-in limits, but not raise them.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct SocketLimits {
    pub(crate) request_bytes: usize,
    pub(crate) idle_timeout: Duration,
}

impl SocketLimits {
    pub(crate) fn from_config(config: &ServerConfig) -> Self {
        SocketLimits {
            request_bytes: request_bytes(config).unwrap_or(MAX_REQUEST_BYTES),
            idle_timeout: idle_timeout(config).unwrap_or(MAX_IDLE),
        }
    }
}

/// The configured request size limit; `None` if it is unset, invalid or above the built-in limit.
fn request_bytes(config: &ServerConfig) -> Option<usize> {
    parse_java_integer(config.lines.get(MAX_BYTES_KEY)?.trim())
        .filter(|bytes| *bytes <= MAX_REQUEST_BYTES)
}

fn idle_timeout(config: &ServerConfig) -> Option<Duration> {
    let idle_timeout =
        Duration::from_millis(parse_java_integer(config.lines.get(IDLE_KEY)?.trim())?);
    (idle_timeout <= MAX_IDLE).then_some(idle_timeout)
}

fn is_defined(config: &ServerConfig, key: &str) -> bool {
    Definitions::of(config.release).get(key).is_some()
}

fn is_supported(config: &ServerConfig, key: &str) -> bool {
    let is_topic_default = || {
        TopicConfig::of_release(config.release)
            .any(|topic| topic.synonyms.iter().any(|synonym| synonym.name == key))
    };
    match key {
        MAX_BYTES_KEY => request_bytes(config).is_some(),
        IDLE_KEY => idle_timeout(config).is_some(),
        "controller.quorum.bootstrap.servers" => {
            !config.quorum_bootstrap_servers.is_empty() || config.lines[key].trim().is_empty()
        }
        _ if key == "config.providers" || key.starts_with("config.providers.") => true,
        _ => {
            is_defined(config, key)
                && (SUPPORTED_KEYS.contains(&key)
                    || PLUGIN_KEYS.contains(&key)
                    || is_topic_default())
        }
    }
}

/// The properties of a configuration that have no effect on `kraftsim live`.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct IgnoredProperties {
    /// The ignored keys, in alphabetical order.
    pub names: Vec<String>,
    /// The number of ignored properties whose names are hidden because they may be part of a password: malformed lines, and
    /// unknown keys if the file has a secret.
    pub unnamed: usize,
}

impl IgnoredProperties {
    /// Collects the properties of `config` that `kraftsim live` does not support.
    pub fn from_config(config: &ServerConfig) -> Self {
        let is_secret = |key: &String| is_known_key(key) && may_be_secret(key);
        let has_secret = config.lines.keys().any(is_secret);
        let mut ignored = Self::default();
        let lines = config.lines.iter();
        for (key, value) in lines.filter(|(key, _)| !is_supported(config, key)) {
            let has_value = !value.trim_matches('=').is_empty();
            if may_print_key(key, has_secret || !has_value) {
                ignored.names.push(key.clone());
            } else {
                ignored.unnamed += 1;
            }
        }
        ignored
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use super::*;

    fn config(release: Release, extra: &[(&str, &str)]) -> ServerConfig {
        let required = [
            ("process.roles", "controller"),
            ("node.id", "1"),
            ("controller.quorum.voters", "1@localhost:9093"),
            ("controller.listener.names", "CONTROLLER"),
            ("listeners", "CONTROLLER://localhost:9093"),
        ];
        ServerConfig::parse(&release.rules(), required.iter().chain(extra).copied()).unwrap()
    }

    #[test]
    fn every_property_without_an_effect_is_reported() {
        let extra = [
            ("controller.quorum.auto.join.enable", "false"),
            ("min.insync.replicas", "2"),
            ("num.network.threads", "2"),
            ("ssl.key.password", "first"),
            ("rest.of.the.password", ""),
            ("some.plugin.key", "1"),
        ];
        let on_4_4 = IgnoredProperties::from_config(&config(Release::V4_4_0, &extra));
        assert_eq!(on_4_4.names, ["num.network.threads", "ssl.key.password"]);
        assert_eq!(on_4_4.unnamed, 2);
        let without_secret = IgnoredProperties::from_config(&config(Release::V4_4_0, &extra[4..]));
        assert_eq!(without_secret.names, ["some.plugin.key"]);
        let on_3_9 = IgnoredProperties::from_config(&config(Release::V3_9_2, &extra));
        assert_eq!(
            (&*on_3_9.names[0], &on_3_9.names[1..]),
            (extra[0].0, &on_4_4.names[..])
        );
    }

    #[test]
    fn a_socket_limit_is_either_applied_or_reported() {
        let outcome = |bytes, idle_ms| {
            let config = config(
                Release::V4_4_0,
                &[(MAX_BYTES_KEY, bytes), (IDLE_KEY, idle_ms)],
            );
            let limits = SocketLimits::from_config(&config);
            let ignored = IgnoredProperties::from_config(&config);
            ((limits.request_bytes, limits.idle_timeout), ignored)
        };
        let applied = ((100, Duration::from_secs(3)), IgnoredProperties::default());
        assert_eq!(outcome("100", "3000"), applied);
        for idle_ms in ["600001", "-1"] {
            let (limits, ignored) = outcome("104857600", idle_ms);
            assert_eq!(limits, (MAX_REQUEST_BYTES, MAX_IDLE));
            assert_eq!(ignored.names, [IDLE_KEY, MAX_BYTES_KEY]);
        }
    }

    #[test]
    fn every_supported_key_is_defined_by_kafka() {
        let configs =
            [Release::V3_7_2, Release::V3_9_2, Release::V4_4_0].map(|release| config(release, &[]));
        for key in SUPPORTED_KEYS {
            assert!(
                configs.iter().any(|config| is_defined(config, key)),
                "{key}"
            );
        }
    }
}
