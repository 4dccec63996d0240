//! Dynamic configuration (`4.4:…/controller/ConfigurationControlManager.java`,
//! `core/…/server/ControllerConfigurationValidator.scala`).

use std::collections::BTreeMap;

use config::{MIN_ISR, is_metadata_version, java_trim, parse_java_integer};
use determinism::java::HashTable;
use records::NodeId;
use records::digest_text::Text as _;
use records::feature::Capability;
use records::metadata::{ClearElrRecord, ConfigRecord, VersionedRecord};
use releases::definitions::{self, Definitions, ValueKind};
use releases::replication::{ConfigurableNodes, CordonedLogDirs, LongConfigValues};
use releases::topic_configs::{ConfigKind, TopicConfig};

use crate::api_error::ErrorCode;
use crate::java_map::in_map_order;
use crate::request::{
    AlterConfigs, ConfigChange, ConfigForm, ConfigOperation, ConfigResource, ControllerResponse,
    ResourceKind, SetConfigs,
};
use crate::result::{
    ControllerResult, ItemResult, OperationResult, WriteFailure, check_record_limit, refuse,
    without_duplicates,
};
use crate::tiered_storage;
use crate::topic_config::{check_topic_name, is_valid_config, new_or_static_value};
use crate::view::View;

const CORDONED_LOG_DIRS: &str = "cordoned.log.dirs";
/// `Short.MAX_VALUE`
const MAX_VALUE_LENGTH: usize = 32_767;

pub(crate) fn set_configs(
    view: View<'_>,
    change: &SetConfigs,
) -> (ControllerResult, ControllerResponse) {
    let resource = change.resource.clone();
    let values = change.values.iter();
    let values = values
        .map(|(key, value)| (key.as_str(), Some(value.clone())))
        .collect();
    let (mut records, outcome) = match records_for_existing_resource(view, &resource, &values) {
        Ok(records) => (records, Ok(())),
        Err(error) => (Vec::new(), Err(error)),
    };
    records.extend(clear_elr_records(view, &records));
    (
        ControllerResult::atomic(records),
        ControllerResponse::Configs { resource, outcome },
    )
}

/// Config keys with their new values, in the order in which their records are written; `None` deletes a key.
type NewValues<'a> = Vec<(&'a str, Option<String>)>;

pub(crate) fn alter_configs(view: View<'_>, request: &AlterConfigs) -> OperationResult {
    let (resources, mut results) = without_duplicates(&request.resources, |resource| &resource.0);
    let mut records = Vec::new();
    for (resource, changes) in resources {
        let outcome = new_values(view, resource, changes)?.and_then(|mut values| {
            if request.form == ConfigForm::Legacy {
                let order = &view.state.config_order;
                let mut omitted = order.keys(resource.kind as i8, &resource.name);
                omitted.retain(|key| changes.iter().all(|change| change.name != *key));
                values.extend(omitted.into_iter().map(|key| (key, None)));
            }
            records_for_existing_resource(view, resource, &values)
        });
        results.push((resource.clone(), outcome.map(|new| records.extend(new))));
    }
    records.extend(clear_elr_records(view, &records));
    Ok((
        ControllerResult::for_execution(check_record_limit(records)?, request.execution),
        ControllerResponse::ConfigsAltered(results),
    ))
}

/// Evaluates the operations in the order of the server's hash map (`4.4:core/…/server/ControllerApis.scala`).
/// The outer error fails the whole request; the inner error fails only this resource.
fn new_values<'a>(
    view: View<'_>,
    resource: &ConfigResource,
    changes: &'a [ConfigChange],
) -> Result<ItemResult<NewValues<'a>>, WriteFailure> {
    let changes = in_map_order(
        HashTable::new(),
        changes.iter().map(|change| (change.name.as_str(), change)),
    );
    let mut values = Vec::new();
    for (key, change) in changes {
        let value = match change.operation {
            ConfigOperation::Set => change.value.clone(),
            ConfigOperation::Delete => None,
            operation => {
                let Some(default) = list_default(view, resource.kind, key) else {
                    let text = format!("{key} is not a list; set or delete it");
                    return Ok(refuse(ErrorCode::InvalidConfig, text));
                };
                // For a missing operand, Kafka throws a `NullPointerException`.
                let operand = change.value.as_deref().ok_or_else(|| {
                    WriteFailure::Unexpected(format!("the list operation on {key} has no value"))
                })?;
                let current = view
                    .image()
                    .configs()
                    .get(resource.kind as i8, &resource.name, key);
                Some(apply_list_operation(
                    current.unwrap_or(default),
                    operation,
                    operand,
                ))
            }
        };
        values.push((key, value));
    }
    Ok(Ok(values))
}

/// The default of a config whose type is a list; `None` for other configs (`4.4:metadata/…/KafkaConfigSchema.java`).
fn list_default(view: View<'_>, kind: ResourceKind, key: &str) -> Option<&'static str> {
    match kind {
        ResourceKind::Topic => {
            let config = TopicConfig::named_in(view.rules.release, key)?;
            let is_list = matches!(
                config.kind,
                ConfigKind::ListOf(_) | ConfigKind::ThrottledReplicas
            );
            is_list.then(|| config.default.unwrap_or_default())
        }
        ResourceKind::Broker => {
            let (_, definition) = Definitions::of(view.rules.release).get(key)?;
            (definition.kind == ValueKind::List).then_some(match definition.default {
                definitions::Default::Value(value) => value,
                definitions::Default::Required | definitions::Default::Absent => "",
            })
        }
        ResourceKind::Unknown | ResourceKind::BrokerLogger => None,
    }
}

/// Appends or subtracts items. As in Kafka, whitespace is part of an item.
fn apply_list_operation(current: &str, operation: ConfigOperation, operand: &str) -> String {
    let mut items: Vec<&str> = current.split(',').filter(|item| !item.is_empty()).collect();
    // Java's `split` drops empty items at the end, unless the whole text is empty.
    let trimmed = operand.trim_end_matches(',');
    let operands = trimmed
        .split(',')
        .filter(|_| operand.is_empty() || !trimmed.is_empty());
    for item in operands {
        match (
            operation,
            items.iter().position(|existing| *existing == item),
        ) {
            (ConfigOperation::Append, None) => items.push(item),
            (ConfigOperation::Subtract, Some(index)) => drop(items.remove(index)),
            _ => {}
        }
    }
    items.join(",")
}

/// The config records of a new topic, and any `ClearElrRecord` that they require. They follow its `TopicRecord`.
pub(crate) fn new_topic_records(
    view: View<'_>,
    name: &str,
    configs: &[(String, Option<String>)],
) -> ItemResult<Vec<VersionedRecord>> {
    if configs.is_empty() {
        return Ok(Vec::new());
    }
    if let Some((key, _)) = configs.iter().find(|(_, value)| value.is_none()) {
        return refuse(ErrorCode::InvalidConfig, format!("{key} has no value"));
    }
    let resource = ConfigResource {
        kind: ResourceKind::Topic,
        name: name.to_owned(),
    };
    let values = configs
        .iter()
        .map(|(key, value)| (key.as_str(), value.clone()));
    let values = in_map_order(HashTable::new(), values);
    let mut records = config_records(view, &resource, &values)?;
    records.extend(clear_elr_records(view, &records));
    Ok(records)
}

fn records_for_existing_resource(
    view: View<'_>,
    resource: &ConfigResource,
    values: &NewValues<'_>,
) -> ItemResult<Vec<VersionedRecord>> {
    let records = config_records(view, resource, values)?;
    if resource.kind == ResourceKind::Topic && !view.is_name_taken(&resource.name) {
        let text = format!("there is no topic {}", resource.name);
        return refuse(ErrorCode::UnknownTopicOrPartition, text);
    }
    Ok(records)
}

fn config_records(
    view: View<'_>,
    resource: &ConfigResource,
    values: &NewValues<'_>,
) -> ItemResult<Vec<VersionedRecord>> {
    let ConfigResource { kind, name } = resource;
    let resource_type = *kind as i8;
    let configs = view.image().configs();
    let mut new_configs: BTreeMap<&str, &str> = configs.for_resource(resource_type, name).collect();
    let mut records = Vec::new();
    for (key, value) in values {
        // For a broker resource, even an unchanged value is written, so that the broker reloads it (KAFKA-14136).
        let is_unchanged = configs.get(resource_type, name, key) == value.as_deref();
        if is_unchanged && *kind != ResourceKind::Broker {
            continue;
        }
        check_value(view, resource, key, value.as_deref())?;
        match value {
            Some(value) => new_configs.insert(key, value),
            None => new_configs.remove(key),
        };
        let record = ConfigRecord {
            resource_type,
            resource_name: name.clone(),
            name: (*key).to_owned(),
            value: value.clone(),
            ..Default::default()
        };
        records.push(VersionedRecord::new(0, record));
    }
    check_resource(view, resource, &new_configs)?;
    Ok(records)
}

fn check_value(
    view: View<'_>,
    resource: &ConfigResource,
    key: &str,
    value: Option<&str>,
) -> ItemResult {
    let invalid = |text: &str| refuse(ErrorCode::InvalidConfig, text);
    let is_broker_resource = resource.kind == ResourceKind::Broker;
    if is_broker_resource && key == MIN_ISR && !resource.name.is_empty() && view.is_elr_enabled() {
        return invalid("one node cannot have its own while eligible leaders are enabled");
    }
    if is_broker_resource && key == MIN_ISR && value.is_none() && view.is_elr_enabled() {
        return invalid("the cluster needs it while eligible leaders are enabled");
    }
    let safeguards = &view.rules.safeguards;
    let is_invalid_min_isr =
        |value| !is_valid_config(ConfigKind::Number(1, i32::MAX.into()), value);
    if is_broker_resource
        && key == MIN_ISR
        && safeguards.min_isr_of_brokers_is_validated.is_present()
        && value.is_some_and(is_invalid_min_isr)
    {
        return invalid("it must be a positive number");
    }
    let value = value.unwrap_or_default();
    if safeguards.config_bytes_are_limited.is_present() && value.len() > MAX_VALUE_LENGTH {
        return invalid("the value is too long");
    }
    if is_broker_resource && key == CORDONED_LOG_DIRS {
        match view.rules.replication.cordoned_log_dirs {
            CordonedLogDirs::Unknown => {} // The release predates this config.
            CordonedLogDirs::Checked if !view.supports(Capability::CordonedLogDirs) => {
                return invalid("the metadata.version is too old for it");
            }
            CordonedLogDirs::Checked => {
                let current = view.image().configs();
                let current = current.get(resource.kind as i8, &resource.name, key);
                if !only_removes_directories(current, value) {
                    return invalid("a controller only takes directories out of it");
                }
            }
        }
    }
    match view.rules.replication.long_config_values {
        LongConfigValues::Refused if value.encode_utf16().count() > MAX_VALUE_LENGTH => {
            invalid("the value is too long")
        }
        LongConfigValues::Refused | LongConfigValues::Accepted => Ok(()),
    }
}

fn check_resource(
    view: View<'_>,
    resource: &ConfigResource,
    new_configs: &BTreeMap<&str, &str>,
) -> ItemResult {
    let name = &resource.name;
    match resource.kind {
        ResourceKind::Unknown | ResourceKind::BrokerLogger => refuse(
            ErrorCode::InvalidRequest,
            format!("{resource} has no configuration in the metadata log"),
        ),
        ResourceKind::Topic if name.is_empty() => refuse(
            ErrorCode::InvalidRequest,
            "there is no configuration of all topics",
        ),
        ResourceKind::Topic => {
            check_topic_name(name)?;
            check_topic_configs(view, new_configs)?;
            tiered_storage::check(view, name, new_configs)
        }
        ResourceKind::Broker if name.is_empty() => Ok(()),
        ResourceKind::Broker => match name.parse() {
            Ok(id) if id >= 0 && is_known_node(view, NodeId(id)) => Ok(()),
            Ok(id) if id >= 0 => refuse(
                ErrorCode::BrokerIdNotRegistered,
                format!("there is no node {id}"),
            ),
            _ => refuse(
                ErrorCode::InvalidRequest,
                format!("no node is called {name}"),
            ),
        },
    }
}

fn check_topic_configs(view: View<'_>, new_configs: &BTreeMap<&str, &str>) -> ItemResult {
    let release = view.rules.release;
    let invalid = |text: String| refuse(ErrorCode::InvalidConfig, text);
    for (name, value) in new_configs {
        let Some(config) = TopicConfig::named_in(release, name) else {
            return invalid(format!("topics have no configuration {name}"));
        };
        // Its type is text, but it has a validator (`3.9:storage/…/internals/log/LogConfig.java`).
        let is_unknown_version =
            *name == "message.format.version" && !is_metadata_version(java_trim(value));
        if is_unknown_version || !is_valid_config(config.kind, value) {
            return invalid(format!("{name} cannot be {}", value.to_text()));
        }
    }
    let effective_number = |name: &str| -> i64 {
        new_or_static_value(view, new_configs, name)
            .and_then(|value| parse_java_integer(java_trim(&value)))
            .unwrap_or(0)
    };
    if effective_number("min.compaction.lag.ms") > effective_number("max.compaction.lag.ms") {
        return invalid("min.compaction.lag.ms is above max.compaction.lag.ms".to_owned());
    }
    Ok(())
}

/// Returns a `ClearElrRecord` for each change of `min.insync.replicas`, if eligible leader replicas are enabled.
fn clear_elr_records(view: View<'_>, records: &[VersionedRecord]) -> Vec<VersionedRecord> {
    if !view.is_elr_enabled() {
        return Vec::new();
    }
    let configs = records.iter().filter_map(|record| match &record.record {
        records::metadata::MetadataRecord::Config(config) => Some(config),
        _ => None,
    });
    let configs = configs.filter(|config| config.name == MIN_ISR);
    let clear_records = configs.map(|config| {
        let is_topic = config.resource_type == ResourceKind::Topic as i8;
        let record = ClearElrRecord {
            topic_name: if is_topic {
                config.resource_name.clone()
            } else {
                String::new()
            },
            ..Default::default()
        };
        VersionedRecord::new(0, record)
    });
    clear_records.collect()
}

fn is_known_node(view: View<'_>, id: NodeId) -> bool {
    let cluster = view.image().cluster();
    let is_voter = view.config.quorum_node_ids.contains(&id);
    let allows_controllers =
        view.rules.replication.configurable_nodes == ConfigurableNodes::RegisteredControllersToo;
    cluster.broker(id).is_some()
        || is_voter
        || (allows_controllers && cluster.controller(id).is_some())
}

/// The records that must precede enabling eligible leader replicas: they set `min.insync.replicas` for the whole cluster,
/// and remove per-node overrides.
pub(crate) fn elr_safety_records(view: View<'_>) -> Result<Vec<VersionedRecord>, WriteFailure> {
    let broker_type = ResourceKind::Broker as i8;

    let configs = view.image().configs();
    let mut records = Vec::new();
    let overwrites = releases::mutant!(view.rules, UpgradeResetsMinIsr) && !view.is_elr_enabled();
    if (overwrites || configs.get(broker_type, "", MIN_ISR).is_none())
        && !releases::mutant!(view.rules, UpgradeWithoutMinIsr)
    {
        records.push(min_isr_record("", Some(view.config.min_insync_replicas)));
    }
    for (id, ()) in view.state.configured_nodes.in_order() {
        let name = id.to_string();
        let mut overrides = configs.for_resource(broker_type, &name).peekable();
        if overrides.peek().is_none() {
            // The node was configured under a non-canonical id, such as 007. Kafka's lookup then returns null.
            let text = format!("node {id} has no configuration under the name {name}");
            return Err(WriteFailure::Unexpected(text));
        }
        if overrides.any(|(config, _)| config == MIN_ISR) {
            records.push(min_isr_record(&name, None));
        }
    }
    Ok(records)
}

/// Whether `value` contains only directories that `current` also contains.
fn only_removes_directories(current: Option<&str>, value: &str) -> bool {
    fn parts(text: &str) -> Vec<&str> {
        text.trim().split(',').map(str::trim).collect()
    }
    let current = current.map_or_default(parts);
    value.trim().is_empty() || parts(value).iter().all(|part| current.contains(part))
}

/// Sets or deletes `min.insync.replicas` of a node, or of the cluster if `node` is empty.
pub(crate) fn min_isr_record(node: &str, value: Option<u32>) -> VersionedRecord {
    let record = ConfigRecord {
        resource_type: ResourceKind::Broker as i8,
        resource_name: node.to_owned(),
        name: MIN_ISR.to_owned(),
        value: value.map(|value| value.to_string()),
        ..Default::default()
    };
    VersionedRecord::new(0, record)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn cordoned_directories_can_only_be_removed() {
        assert!(only_removes_directories(Some("/a, /b"), "/b"));
        assert!(!only_removes_directories(Some("/a"), "/b"));
        assert!(only_removes_directories(None, " "));
    }
}
