//! Lists the Java classes that a server's configuration makes it load.

use releases::definitions::ValueKind;
use releases::{Definitions, split_listener_prefix};

use super::lines::{is_unresolved, items, property};
use super::security::{AUTHORIZER, Channel};
use crate::{ProcessRole, ServerConfig};

pub(super) const REMOTE_STORAGE_MANAGER: &str = "remote.log.storage.manager.class.name";

pub(super) fn has_remote_storage(config: &ServerConfig) -> bool {
    let enabled = property(config, "remote.log.storage.system.enable");
    config.has_role(ProcessRole::Broker)
        && enabled.is_some_and(|value| value.eq_ignore_ascii_case("true"))
}

pub(super) fn is_class_name(text: &str) -> bool {
    text.chars()
        .all(|ch| ch.is_alphanumeric() || "._$".contains(ch))
}

/// Returns a (key, class name) pair for each class that the server loads.
pub(super) fn loaded_classes(config: &ServerConfig) -> impl Iterator<Item = (&str, &str)> {
    let properties = config
        .lines
        .iter()
        .filter(|(key, value)| loads_classes(config, key) && !is_unresolved(value));
    properties.flat_map(|(key, value)| {
        // An assignor without a dot is a built-in name, such as `range`, and not a class.
        let classes =
            items(value, ',').filter(|item| item.contains('.') || !key.ends_with(".assignors"));
        classes.map(move |class| (key.as_str(), class))
    })
}

fn loads_classes(config: &ServerConfig, key: &str) -> bool {
    let provider = key.strip_circumfix("config.providers.", ".class");
    if let Some(provider) = provider {
        return items(property(config, "config.providers").unwrap_or(""), ',')
            .any(|name| name == provider);
    }
    let (prefix, unprefixed_key) = split_listener_prefix(key);
    let Some((_, definition)) = Definitions::of(config.release).get(unprefixed_key) else {
        return false;
    };
    // Parsing a value of type `Class` loads the class, even if nothing uses it. A key with a listener prefix is parsed only if that
    // listener exists (`4.4:clients/…/common/config/AbstractConfig.java`, `valuesWithPrefixOverride`).
    if definition.kind == ValueKind::Class {
        return prefix.is_empty()
            || Channel::all(config).any(|channel| prefix.starts_with(&channel.prefixed_key("")));
    }
    let is_broker = config.has_role(ProcessRole::Broker);
    match key {
        AUTHORIZER | "metric.reporters" | "kafka.metrics.reporters" | "security.providers" => true,
        "replica.selector.class"
        | "group.consumer.assignors"
        | "group.share.assignors"
        | "group.streams.assignors"
        | "group.share.persister.class.name"
        | "group.share.dlq.manager.class.name" => is_broker,
        REMOTE_STORAGE_MANAGER | "remote.log.metadata.manager.class.name" => {
            has_remote_storage(config)
        }
        _ => false,
    }
}
