//! Detects settings that make a server exit during startup.

use releases::Definitions;
use releases::classes::{OAUTH_VALIDATOR, ZOOKEEPER_AUTHORIZER, lacks_its_package, releases_with};

use super::lines::{items, property};
use super::security::{AUTHORIZER, Channel, JAAS_CONFIG, SERVER_HANDLER, super_users};
use super::{Cause, JaasError, classes, start_limits};
use crate::ServerConfig;

/// The reasons why a server of `config.release` exits at startup with this configuration.
pub fn exit_causes(config: &ServerConfig) -> Vec<Cause> {
    let (mut causes, release) = (Vec::new(), config.release);
    for (key, class) in classes::loaded_classes(config) {
        if !classes::is_class_name(class)
            || lacks_its_package(class)
            || releases_with(class).is_some_and(|releases| !releases.contains(&release.base()))
        {
            // The rest may be a comment or the next line, with a secret.
            let cut = class.split_once([' ', '\t', '\n', '=', ':', '#']);
            let class = cut.map_or_else(|| class.to_owned(), |(name, _)| format!("{name} …"));
            let key = key.to_owned();
            causes.push(Cause::MissingClass {
                key,
                class,
                release,
            });
        } else if (key, class) == (AUTHORIZER, ZOOKEEPER_AUTHORIZER)
            && property(config, "zookeeper.connect")
                .or(property(config, "authorizer.zookeeper.url"))
                .is_none()
        {
            causes.push(Cause::AuthorizerNeedsZooKeeper);
        }
    }
    // `createRemoteStorageManager` in `4.3:storage/…/remote/storage/RemoteLogManager.java` fails if no class is set.
    if classes::has_remote_storage(config)
        && property(config, classes::REMOTE_STORAGE_MANAGER).is_none()
    {
        causes.push(Cause::RemoteStorageWithoutPlugin);
    }
    // Kafka rejects a voter at the wildcard address (`4.4:raft/…/QuorumConfig.java`, `parseVoterConnections`).
    if config.has_wildcard_voter() {
        causes.push(Cause::UnroutableVoter);
    }
    if super_users(config).is_some_and(|users| users.iter().any(|user| !user.contains(':'))) {
        causes.push(Cause::MalformedSuperUser);
    }
    for channel in Channel::all(config).filter(|channel| channel.uses_sasl()) {
        for mechanism in items(channel.enabled_mechanisms(), ',') {
            let key = channel.mechanism_key(mechanism, JAAS_CONFIG);
            match channel.jaas(mechanism).map(|entry| entry.is_terminated) {
                Ok(false) => causes.push(Cause::UnterminatedJaasConfig { key }),
                Err(JaasError::Malformed) => causes.push(Cause::MalformedJaasConfig { key }),
                _ => {}
            }
            for claim in ["audience", "issuer"] {
                if lacks_expected_claim(channel, mechanism, claim) {
                    let listener = channel.listener.name.clone();
                    causes.push(Cause::OAuthClaimNotVerified { listener, claim });
                }
            }
        }
    }
    causes.extend(start_limits::invalid_values(config));
    causes
}

/// Whether the OAuth validator requires an expected value for `claim`, and none is set. Only releases that define the opt-out property
/// require the value (`4.4:clients/…/oauthbearer/BrokerJwtValidator.java`).
fn lacks_expected_claim(channel: Channel<'_>, mechanism: &str, claim: &str) -> bool {
    let get = |key: &str| {
        channel
            .mechanism_property(mechanism, key)
            .or(channel.get(key))
            .filter(|value| !value.is_empty())
    };
    let opt_out = format!("sasl.oauthbearer.allow.unverified.{claim}");
    let is_builtin_validator = |class: &str| {
        let name = class.strip_prefix("org.apache.kafka.common.security.oauthbearer.");
        matches!(name, Some("DefaultJwtValidator" | "BrokerJwtValidator"))
    };
    Definitions::of(channel.config.release)
        .get(&opt_out)
        .is_some()
        && channel.mechanism_property(mechanism, SERVER_HANDLER) == Some(OAUTH_VALIDATOR)
        && get("sasl.oauthbearer.jwt.validator.class").is_none_or(is_builtin_validator)
        && get("sasl.oauthbearer.jwks.endpoint.url").is_some()
        && get(&format!("sasl.oauthbearer.expected.{claim}")).is_none()
        && get(&opt_out).is_none_or(|value| value.eq_ignore_ascii_case("false"))
}
