//! Parses the `controller` command into a controller request, as the Java harness for real Kafka does.

use quorum_controller::request::{Execution, RequestedBrokerState, ResourceKind, UpgradeType};
use quorum_controller::{
    BrokerHeartbeat, BrokerRegistration, ConfigResource, ControllerRegistration, ControllerRequest,
    Endpoint, FeatureUpdate, NewTopic, SetConfigs, UpdateFeatures,
};
use records::NodeId;
use records::feature::VersionRange;
use releases::Rules;
use serde_json::Value;

use super::admin_requests;
use super::fields::{Fields, spelling_hint, type_error};
use crate::drive::directories::uuid;
use crate::drive::exception::Exception;
use crate::drive::network::ControllerOperation;

/// The operations whose arguments are fields of the command. All others take a Kafka request as JSON in `request`.
const SHORTHAND_OPERATIONS: [&str; 7] = [
    "registerController",
    "updateFeatures",
    "registerBroker",
    "unregisterBroker",
    "heartbeat",
    "createTopic",
    "setConfig",
];

pub(super) fn parse(
    fields: &Fields<'_>,
    rules: &Rules,
    features: &[(String, VersionRange)],
) -> Result<ControllerOperation, Exception> {
    let request = match fields.text("op")?.unwrap_or_default() {
        "registerController" => controller_registration(fields, features)?,
        "updateFeatures" => feature_update(fields)?,
        "registerBroker" => broker_registration(fields, features)?,
        "unregisterBroker" => fields
            .number("id")?
            .map(|id| ControllerRequest::UnregisterBroker(NodeId(id))),
        "heartbeat" => heartbeat(fields)?,
        "createTopic" => new_topic(fields)?,
        "setConfig" => return parse_set_configs(fields),
        other => return parse_method_call(other, fields, rules),
    };
    // `None` means that a field is missing. The error is deferred, because the Java harness assigns the operation id first.
    Ok(request.ok_or_else(Exception::incomplete))
}

fn controller_registration(
    fields: &Fields<'_>,
    features: &[(String, VersionRange)],
) -> Result<Option<ControllerRequest>, Exception> {
    let incarnation = fields.number::<i32>("incarnation")?;
    Ok(fields.number("id")?.map(|id| {
        ControllerRequest::RegisterController(ControllerRegistration {
            controller_id: NodeId(id),
            incarnation_id: uuid(9, incarnation.unwrap_or(id).into()),
            zk_migration_ready: false,
            endpoints: vec![endpoint("CONTROLLER", 9000, id)],
            features: features.to_vec(),
        })
    }))
}

fn broker_registration(
    fields: &Fields<'_>,
    features: &[(String, VersionRange)],
) -> Result<Option<ControllerRequest>, Exception> {
    let incarnation = fields.number::<i32>("incarnation")?;
    // `previous_epoch` is validated but unused, because the Java harness sends requests of version 0, which lack it.
    fields.integer("previous_epoch")?;
    Ok(fields.number("id")?.map(|id| {
        ControllerRequest::RegisterBroker(BrokerRegistration {
            broker_id: NodeId(id),
            incarnation_id: uuid(7, incarnation.unwrap_or(id).into()),
            endpoints: vec![endpoint("PLAINTEXT", 10_000, id)],
            features: features.to_vec(),
            rack: Some(String::new()), // The Java harness leaves the default of the request.
            log_dirs: vec![uuid(8, id.into())],
            previous_epoch: None,
        })
    }))
}

fn endpoint(name: &str, base_port: i32, id: i32) -> Endpoint {
    Endpoint {
        name: name.to_owned(),
        host: "localhost".to_owned(),
        port: base_port.wrapping_add(id) as u16,
        security_protocol: 0,
    }
}

fn feature_update(fields: &Fields<'_>) -> Result<Option<ControllerRequest>, Exception> {
    // Like the Java harness, truncate the upgrade type and each level without a range check.
    let upgrade_type = UpgradeType::from_code(fields.integer("type")?.unwrap_or(1) as i8);
    let execution = match fields.flag("validate_only")? {
        Some(true) => Execution::ValidateOnly,
        _ => Execution::Apply,
    };
    let Some(levels) = fields.entries("levels")? else {
        return Ok(None);
    };
    let updates = levels.iter().map(|(feature, level)| {
        let number = level.as_i64().map(|level| level as i16);
        Ok(FeatureUpdate {
            feature: feature.clone(),
            level: number.ok_or_else(|| type_error("a level", "an integer", level))?,
            upgrade_type,
        })
    });
    Ok(Some(ControllerRequest::UpdateFeatures(UpdateFeatures {
        updates: updates.collect::<Result<_, Exception>>()?,
        execution,
    })))
}

fn heartbeat(fields: &Fields<'_>) -> Result<Option<ControllerRequest>, Exception> {
    let metadata_offset = fields.integer("offset")?.unwrap_or(0);
    let (fence, shutdown) = (fields.flag("fence")?, fields.flag("shutdown")?);
    let requested_state = match (fence, shutdown) {
        (Some(true), Some(true)) => RequestedBrokerState::FenceAndShutDown,
        (Some(true), _) => RequestedBrokerState::Fence,
        (_, Some(true)) => RequestedBrokerState::ShutDown,
        _ => RequestedBrokerState::Serve,
    };
    let (id, epoch) = (fields.number("id")?, fields.integer("epoch")?);
    Ok(id.zip(epoch).map(|(id, broker_epoch)| {
        ControllerRequest::BrokerHeartbeat(BrokerHeartbeat {
            broker_id: NodeId(id),
            broker_epoch,
            metadata_offset,
            wish: requested_state,
            offline_log_dirs: Vec::new(),
            cordoned_log_dirs: None,
        })
    }))
}

fn new_topic(fields: &Fields<'_>) -> Result<Option<ControllerRequest>, Exception> {
    let partitions = fields.number("partitions")?.unwrap_or(1);
    let replication_factor = fields.number::<i16>("replicas")?.unwrap_or(1);
    let name = fields.text("name")?;
    Ok(name.map(|name| {
        ControllerRequest::CreateTopics(vec![NewTopic {
            name: name.to_owned(),
            partitions,
            replication_factor: replication_factor.into(),
        }])
    }))
}

/// The resource types by name; `None` for types that the simulator does not support.
const RESOURCE_KINDS: [(&str, Option<ResourceKind>); 6] = [
    ("UNKNOWN", Some(ResourceKind::Unknown)),
    ("TOPIC", Some(ResourceKind::Topic)),
    ("BROKER", Some(ResourceKind::Broker)),
    ("BROKER_LOGGER", Some(ResourceKind::BrokerLogger)),
    ("CLIENT_METRICS", None),
    ("GROUP", None),
];

fn parse_set_configs(fields: &Fields<'_>) -> Result<ControllerOperation, Exception> {
    let kind = fields.keyword("resource", &RESOURCE_KINDS)?;
    let name = fields.text("name")?.unwrap_or_default().to_owned();
    let Some(values) = fields.entries("set")? else {
        return Ok(Err(Exception::incomplete()));
    };
    let values = values.iter().map(|(key, value)| {
        let error = || type_error(&format!("the value of `{key}`"), "a string", value);
        Ok((key.clone(), value.as_str().ok_or_else(error)?.to_owned()))
    });
    let values = values.collect::<Result<_, Exception>>()?;
    let Some(kind) = kind.unwrap_or(Some(ResourceKind::Topic)) else {
        let description = "the configuration of groups and of client metrics";
        return Ok(Err(Exception::unavailable(description)));
    };
    let resource = ConfigResource { kind, name };
    Ok(Ok(ControllerRequest::SetConfigs(SetConfigs {
        resource,
        values,
    })))
}

/// Parses an operation that is named after a method of Kafka's `Controller`. Its request has the format of Kafka's JSON converters.
fn parse_method_call(
    operation: &str,
    fields: &Fields<'_>,
    rules: &Rules,
) -> Result<ControllerOperation, Exception> {
    fields.number::<i16>("version")?; // Validated but unused.
    let request = fields.get("request").unwrap_or(&Value::Null);
    let release_line = rules.features.line;
    if let Some(api) = admin_requests::api_for_operation(operation) {
        return admin_requests::read_complete(api, request, release_line);
    }
    if let Some(request) = admin_requests::read_partial(operation, request, release_line)? {
        return Ok(Ok(request));
    }
    let refusal = if OTHER_METHODS.contains(&operation) {
        Exception::unavailable(format!("the controller's operation {operation}"))
    } else {
        let names = SHORTHAND_OPERATIONS.into_iter().chain(OTHER_METHODS);
        let hint = spelling_hint(operation, names.chain(admin_requests::operation_names()));
        Exception::illegal_argument(format!("unknown operation `{operation}`{hint}"))
    };
    Ok(Err(refusal))
}

/// The request methods of `Controller` that `admin_requests::OPERATIONS` does not list (`4.4:metadata/…/controller/Controller.java`).
const OTHER_METHODS: [&str; 10] = [
    "allocateProducerIds",
    "alterPartition",
    "alterPartitionReassignments",
    "assignReplicasToDirs",
    "createDelegationToken",
    "electLeaders",
    "expireDelegationToken",
    "listPartitionReassignments",
    "processBrokerHeartbeat",
    "renewDelegationToken",
];
