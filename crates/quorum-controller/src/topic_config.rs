//! Validates topic names and configs, and resolves effective configs (`4.4:metadata/…/metadata/KafkaConfigSchema.java`).

use std::collections::BTreeMap;

use config::{MIN_ISR, java_trim, parse_java_double, parse_java_integer};
use image::parts::configs::{BROKER, TOPIC};
use records::digest_text::Text as _;
use releases::replication::UncleanElections;
use releases::topic_configs::{ConfigKind, TopicConfig};

use crate::api_error::ErrorCode;
use crate::request::{ConfigSource, EffectiveConfig};
use crate::result::{ItemResult, WriteFailure, refuse};
use crate::view::View;

const MAX_NAME_LENGTH: usize = 249;

/// Checks whether a name is allowed for a topic (`4.4:clients/…/common/internals/Topic.java`).
pub(crate) fn check_topic_name(name: &str) -> ItemResult {
    let invalid = |reason: String| refuse(ErrorCode::InvalidTopic, reason);
    let is_allowed =
        |character: char| character.is_ascii_alphanumeric() || "._-".contains(character);
    match name {
        "" => invalid("the name is empty".to_owned()),
        "." | ".." => invalid(format!("the name cannot be `{name}`")),
        _ if name.chars().count() > MAX_NAME_LENGTH => invalid(format!(
            "the name is longer than {MAX_NAME_LENGTH} characters"
        )),
        _ if !name.chars().all(is_allowed) => invalid(format!(
            "`{name}` has other characters than letters, digits, `.`, `_` and `-`"
        )),
        _ => Ok(()),
    }
}

/// Resolves a topic config. In order of precedence: the topic override, this node's dynamic config, the cluster-wide
/// dynamic config, the static config, the default (`4.4:metadata/…/metadata/KafkaConfigSchema.java`).
pub(crate) fn effective_config(
    view: View<'_>,
    config: &'static TopicConfig,
    topic: Option<&str>,
) -> EffectiveConfig {
    let configs = view.image().configs();
    let with_source = |value: Option<String>, source| EffectiveConfig {
        name: config.name,
        value,
        source,
    };
    if let Some(value) = topic.and_then(|topic| configs.get(TOPIC, topic, config.name)) {
        return with_source(Some(value.to_owned()), ConfigSource::Topic);
    }
    let node_id = view.config.node_id.to_string();
    let look_up = |source: ConfigSource, name: &str| match source {
        ConfigSource::Node => configs.get(BROKER, &node_id, name).map(str::to_owned),
        ConfigSource::Cluster => configs.get(BROKER, "", name).map(str::to_owned),
        ConfigSource::File => view.config.static_config.get(name).cloned(),
        ConfigSource::Topic | ConfigSource::Default => None,
    };
    for source in [
        ConfigSource::Node,
        ConfigSource::Cluster,
        ConfigSource::File,
    ] {
        for synonym in config.synonyms {
            if let Some(value) = look_up(source, synonym.name) {
                return with_source(Some(convert_unit(value, synonym.factor)), source);
            }
        }
    }
    with_source(config.default.map(str::to_owned), ConfigSource::Default)
}

/// The value of a topic config from the controller's static properties, or else its default.
fn static_config_value(view: View<'_>, config: &'static TopicConfig) -> Option<String> {
    let properties = &view.config.static_config;
    let configured = config.synonyms.iter().find_map(|synonym| {
        let value = properties.get(synonym.name)?.clone();
        Some(convert_unit(value, synonym.factor))
    });
    configured.or_else(|| config.default.map(str::to_owned))
}

/// The value with which a request is validated: the one in `new_configs`, or else the static one. `None` if the release lacks the config.
pub(crate) fn new_or_static_value(
    view: View<'_>,
    new_configs: &BTreeMap<&str, &str>,
    name: &str,
) -> Option<String> {
    let topic_value = new_configs.get(name).map(|value| (*value).to_owned());
    topic_value
        .or_else(|| static_config_value(view, TopicConfig::named_in(view.rules.release, name)?))
}

fn effective_value(view: View<'_>, topic: &str, name: &str) -> String {
    let config = TopicConfig::named_in(view.rules.release, name);
    let value = config
        .and_then(|config| effective_config(view, config, Some(topic)).value)
        .unwrap_or_default();
    if view.rules.safeguards.config_values_are_trimmed.is_present() {
        java_trim(&value).to_owned()
    } else {
        value
    }
}

pub(crate) fn allows_unclean_elections(view: View<'_>, topic: &str) -> bool {
    let value = effective_value(view, topic, "unclean.leader.election.enable");
    view.rules.replication.unclean_elections == UncleanElections::Configurable
        && value.eq_ignore_ascii_case("true")
}

/// The topic's `min.insync.replicas`, capped at the replica count of its partition 0.
pub(crate) fn min_isr(view: View<'_>, topic: &str) -> Result<i32, WriteFailure> {
    let value = effective_value(view, topic, MIN_ISR);
    let configured: i32 = parse_java_integer(&value).ok_or_else(|| {
        let value = value.to_text();
        WriteFailure::Unexpected(format!("min.insync.replicas of {topic} is {value}"))
    })?;
    let partition_zero = view.image().topics().by_name(topic);
    let partition_zero = partition_zero.and_then(|topic| topic.partition(0));
    let replica_count = partition_zero.map_or(0, |partition| partition.replicas.len() as i32);
    Ok(configured.min(replica_count))
}

/// Multiplies a numeric broker config value by `factor`, if any, to convert it to the topic config's unit (such as hours to ms).
fn convert_unit(value: String, factor: Option<i64>) -> String {
    match factor.zip(value.trim().parse::<i64>().ok()) {
        Some((factor, number)) => number.saturating_mul(factor).to_string(),
        None => value,
    }
}

/// Whether `value` is valid for this type of configuration. It is read with Java's syntax
/// (`parseType` in `4.4:clients/…/common/config/ConfigDef.java`).
pub fn is_valid_config(kind: ConfigKind, value: &str) -> bool {
    let value = java_trim(value);
    let number = parse_java_integer::<i64>(value);
    let items = || value.split(',').map(str::trim_ascii);
    match kind {
        ConfigKind::Boolean => ["TRUE", "FALSE"].contains(&value.to_uppercase().as_str()),
        ConfigKind::Number(min, max) => number.is_some_and(|number| min <= number && number <= max),
        ConfigKind::NumberOr(min, max, special) => {
            number.is_some_and(|number| (min <= number && number <= max) || number == special)
        }
        ConfigKind::Ratio => {
            // Kafka rejects values below or above the range, and NaN is neither.
            parse_java_double(value)
                .is_some_and(|ratio| ratio.is_nan() || (0.0..=1.0).contains(&ratio))
        }
        ConfigKind::OneOf(allowed) => allowed.contains(&value),
        ConfigKind::ListOf(allowed) => {
            value.is_empty() || items().all(|item| allowed.contains(&item))
        }
        ConfigKind::ThrottledReplicas => {
            let is_pair = |item: &str| {
                let pair = item.split_once(':');
                let is_number =
                    |text: &str| !text.is_empty() && text.bytes().all(|b| b.is_ascii_digit());
                item.is_empty()
                    || pair.is_some_and(|(partition, broker)| {
                        is_number(partition) && is_number(broker)
                    })
            };
            // Empty items are ignored (4.4:storage/…/log/ThrottledReplicaListValidator.java).
            items().all(is_pair) || items().collect::<String>() == "*"
        }
        ConfigKind::Text => true,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn check(kind: ConfigKind, accepted: &[&str], refused: &[&str]) {
        for value in accepted.iter().chain(refused) {
            assert_eq!(
                is_valid_config(kind, value),
                accepted.contains(value),
                "{value:?}"
            );
        }
    }

    #[test]
    fn config_values_are_validated_by_kind() {
        check(ConfigKind::Number(-1, 9), &[" -1 "], &[]);
        check(ConfigKind::Number(0, 9), &[], &["10"]);
        check(ConfigKind::NumberOr(1, 9, -1), &["-1"], &["0"]);
        check(ConfigKind::Boolean, &["TRUE"], &["yes"]);
        check(
            ConfigKind::ListOf(&["compact", "delete"]),
            &["compact, delete"],
            &["keep"],
        );
        check(
            ConfigKind::ThrottledReplicas,
            &["0:1,1:2", "0:1,, 1:2,", "*,"],
            &["0:1,x", "*,0:1"],
        );
    }

    /// The jars of 4.4.0 gave these answers.
    #[test]
    fn config_values_have_javas_syntax() {
        check(
            ConfigKind::Number(-1, 99),
            &["+1", "١٢", "\u{1}1"],
            &["++1", "+-1", "1\u{a0}", "1L"],
        );
        check(
            ConfigKind::Ratio,
            &["0.5f", "0.5D", "0x1p-1", "-NaN"],
            &["nan", "Infinity", "0.5\u{a0}"],
        );
        check(ConfigKind::Boolean, &[" true", "falſe"], &["1"]);
        check(ConfigKind::OneOf(&["gzip"]), &[" gzip "], &["gzip\u{a0}"]);
    }

    #[test]
    fn topic_names_are_validated() {
        assert!(check_topic_name("a.b_c-9").is_ok());
        let long = "a".repeat(250);
        for name in ["", ".", "..", "a b", "é", &long] {
            let error = check_topic_name(name).unwrap_err();
            assert_eq!(error.error, ErrorCode::InvalidTopic, "{name}");
        }
    }
}
