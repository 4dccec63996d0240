//! The config keys of all releases, and whether their values may be printed.

use std::collections::BTreeMap;
use std::sync::OnceLock;

use crate::definitions::DEFINITIONS;
use crate::supported_configs::is_group_or_metrics_config;
use crate::topic_configs::TopicConfig;
use crate::{Definitions, Release};

/// Configurations of Kafka's own authorizer. No release defines them as server configurations
/// (`4.4:metadata/…/metadata/authorizer/StandardAuthorizer.java`).
const AUTHORIZER_KEYS: [&str; 2] = ["allow.everyone.if.no.acl.found", "super.users"];

/// Maps each key of `server.properties` that some release defines to whether any release defines it as a password.
fn defined_keys() -> &'static BTreeMap<&'static str, bool> {
    static KEYS: OnceLock<BTreeMap<&'static str, bool>> = OnceLock::new();
    KEYS.get_or_init(|| {
        let mut keys = BTreeMap::new();
        for line in DEFINITIONS.lines().skip(1) {
            let mut columns = line.split('\t');
            if let Some(key) = columns.next() {
                *keys.entry(key).or_default() |= columns.next() == Some("PASSWORD");
            }
        }
        keys
    })
}

/// The keys that `server.properties` can have in any release, without duplicates.
pub fn known_keys() -> impl Iterator<Item = &'static str> {
    defined_keys().keys().copied().chain(AUTHORIZER_KEYS)
}

/// Splits a key that applies only to one listener, or to one SASL mechanism of a listener, into its prefix and the
/// actual key; the prefix is empty for any other key. The syntax is `listener.name.NAME.[MECHANISM.]KEY`
/// (`ListenerConfigRegex` in `4.4:core/…/server/DynamicBrokerConfig.scala`).
pub fn split_listener_prefix(key: &str) -> (&str, &str) {
    let rest = key.strip_prefix("listener.name.");
    let Some((_, rest)) = rest.and_then(|rest| rest.split_once('.')) else {
        return ("", key);
    };
    let rest = match rest.split_once('.') {
        Some((_, suffix)) if suffix.starts_with("sasl.") && !defined_keys().contains_key(rest) => {
            suffix
        }
        _ => rest,
    };
    key.split_at(key.len() - rest.len())
}

/// The part of `key` after `config.providers.NAME.`. In a valid key, it is `class` or `param.PARAMETER`.
fn provider_suffix(key: &str) -> Option<&str> {
    let rest = key.strip_prefix("config.providers.")?;
    rest.split_once('.').map(|(_, suffix)| suffix)
}

/// Whether any release accepts `key` in `server.properties`, for the server or for one listener.
pub fn is_known_key(key: &str) -> bool {
    let is_provider_key = |suffix: &str| suffix == "class" || suffix.starts_with("param.");
    provider_suffix(key).is_some_and(is_provider_key)
        || defined_keys().contains_key(split_listener_prefix(key).1)
        || AUTHORIZER_KEYS.contains(&key)
}

/// Whether a configuration value of a node or a resource may be a credential. Like Kafka, this function returns true
/// for keys that no release knows (`4.4:core/…/server/KafkaConfig.scala`, `maybeSensitive`).
pub fn may_be_secret(key: &str) -> bool {
    if let Some(is_password) = defined_keys().get(split_listener_prefix(key).1) {
        return *is_password;
    }
    let is_public = provider_suffix(key) == Some("class")
        || is_group_or_metrics_config(key)
        || AUTHORIZER_KEYS.contains(&key)
        || TopicConfig::all().any(|config| config.name == key);
    !is_public
}

/// Whether a key of a properties file may be printed. If a multi-line password lacks a continuation backslash, its next line is
/// parsed as a key. So an unknown key is printed only if the file has no secret and the key looks like a dotted config name.
#[doc(hidden)]
pub fn may_print_key(key: &str, file_has_secret: bool) -> bool {
    let is_key_char =
        |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
    is_known_key(key) || (!file_has_secret && key.contains('.') && key.chars().all(is_key_char))
}

/// The release that removed `key`; `None` if `release` still defines it, or if no earlier release defined it.
pub fn removed_in(key: &str, release: Release) -> Option<Release> {
    let up_to_release = Release::ALL.into_iter().filter(|older| *older <= release);
    let last_with_key = up_to_release
        .rev()
        .find(|older| Definitions::of(*older).get(key).is_some())?;
    Release::ALL
        .into_iter()
        .find(|next| last_with_key < *next && *next <= release)
}

/// The setting that replaces a removed key (`4.4:docs/getting-started/upgrade.md`).
pub fn replacement(key: &str) -> Option<&'static str> {
    Some(match key {
        "auto.include.jmx.reporter" => "metric.reporters",
        "delegation.token.master.key" => "delegation.token.secret.key",
        "eligible.leader.replicas.enable" => "the feature eligible.leader.replicas.version",
        "group.share.enable" => "the feature share.version",
        "inter.broker.protocol.version" => "the feature metadata.version",
        "log.message.timestamp.difference.max.ms" => {
            "log.message.timestamp.before.max.ms and log.message.timestamp.after.max.ms"
        }
        _ => return None,
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn passwords_and_unknown_keys_may_be_secret_but_other_keys_are_not() {
        for key in [
            "ssl.keystore.password",
            "ssl.keystore.passwrod",
            "ssl.truststore.certificates",
            "listener.name.external.ssl.truststore.password",
            "sasl.jaas.config",
            "listener.name.sasl.scram-sha-256.sasl.jaas.config",
            "delegation.token.secret.key",
            "sasl.oauthbearer.client.credentials.client.secret",
            "config.providers.vault.param.token",
            "",
        ] {
            assert!(may_be_secret(key), "{key}");
        }
        for key in [
            "min.insync.replicas",
            "retention.ms",
            "interval.ms",
            "ssl.keystore.location",
            "listener.name.external.ssl.keystore.type",
            "config.providers",
            "config.providers.vault.class",
        ] {
            assert!(!may_be_secret(key), "{key}");
        }
    }

    #[test]
    fn a_typo_after_a_prefix_is_an_unknown_key() {
        for key in [
            "listener.name.controller.ssl.keystore.type",
            "listener.name.x.scram-sha-256.sasl.jaas.config",
            "listener.name.x.sasl.jaas.config",
            "config.providers.a.class",
            "config.providers.a.param.b",
        ] {
            assert!(is_known_key(key), "{key}");
        }
        for key in [
            "listener.name.controller.ssl.keystor.type",
            "listener.name.controller",
            "listener.name.x.scram-sha-256.sasl.jas.config",
            "config.providers.a.clas",
            "config.providers.a",
        ] {
            assert!(!is_known_key(key), "{key}");
        }
        assert_eq!(
            split_listener_prefix("listener.name.x.scram-sha-256.sasl.jas.config"),
            ("listener.name.x.scram-sha-256.", "sasl.jas.config")
        );
    }
}
