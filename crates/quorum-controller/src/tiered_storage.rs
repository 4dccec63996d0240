//! Validates the tiered storage configs of a topic (`validateTopicLogConfigValues` in `4.4:storage/…/internals/log/LogConfig.java`).

use std::collections::BTreeMap;

use config::{java_trim, parse_java_integer};
use image::parts::configs::TOPIC;
use releases::topic_configs::{TopicConfig, tiered_topics_need_a_policy};

use crate::api_error::ErrorCode;
use crate::result::{ItemResult, refuse};
use crate::topic_config::new_or_static_value;
use crate::view::View;

const ENABLE: &str = "remote.storage.enable";
const DELETE_ON_DISABLE: &str = "remote.log.delete.on.disable";
/// As a retention, this value means no limit.
const UNLIMITED: i64 = -1;
/// As a local retention, this value means the topic's total retention.
const SAME_AS_TOTAL: i64 = -2;

/// `new_configs` are all configs that the topic would have. Each of them must be valid by itself.
pub(crate) fn check(view: View<'_>, topic: &str, new_configs: &BTreeMap<&str, &str>) -> ItemResult {
    let release = view.rules.release;
    let invalid = |text: &str| refuse(ErrorCode::InvalidConfig, text);
    let is_true = |value: &str| java_trim(value).eq_ignore_ascii_case("true");
    let is_set = |name: &str| new_configs.get(name).is_some_and(|value| is_true(value));
    if !is_set(ENABLE) {
        // Kafka does not trim the stored value.
        let stored = view.image().configs().get(TOPIC, topic, ENABLE);
        if stored.is_some_and(|value| value.eq_ignore_ascii_case("true"))
            && TopicConfig::named_in(release, DELETE_ON_DISABLE).is_some()
            && !is_set(DELETE_ON_DISABLE)
        {
            return invalid("a topic leaves tiered storage only with remote.log.delete.on.disable");
        }
        return Ok(());
    }
    let properties = &view.config.static_config;
    let system = properties.get("remote.log.storage.system.enable");
    if !system.is_some_and(|value| is_true(value)) {
        return invalid("tiered storage is disabled");
    }
    let value = |name: &str| new_or_static_value(view, new_configs, name);
    let policy = value("cleanup.policy").unwrap_or_default();
    if policy.contains("compact")
        || java_trim(&policy).is_empty() && tiered_topics_need_a_policy(release.rule_set().line())
    {
        return invalid("a topic in tiered storage needs the cleanup.policy delete");
    }
    for unit in ["bytes", "ms"] {
        let number = |name: &str| -> Option<i64> {
            parse_java_integer(java_trim(&value(&format!("{name}.{unit}"))?))
        };
        let mut total = number("retention").unwrap_or(UNLIMITED);
        if unit == "ms" {
            // A negative number of hours or minutes in the server's properties means no limit, too.
            total = total.max(UNLIMITED);
        }
        let local = number("local.retention").filter(|local| *local != SAME_AS_TOTAL);
        let local = local.unwrap_or(total);
        if total >= 0 && (local == UNLIMITED || local > total) {
            return invalid(&format!("local.retention.{unit} is above retention.{unit}"));
        }
        if local >= 0 && number("remote.copy.lag").is_some_and(|lag| lag > local) {
            return invalid(&format!(
                "remote.copy.lag.{unit} is above the local retention"
            ));
        }
        if local != total && is_set("remote.log.copy.disable") {
            return invalid(&format!(
                "without copies, local.retention.{unit} must equal retention.{unit}"
            ));
        }
    }
    Ok(())
}
