//! Reads controller requests from the JSON of Kafka's converters. Each request is encoded to the wire format and decoded again,
//! so that tests against the Java harness, which runs real Kafka, also cover the wire schemas.

use std::collections::BTreeSet;

use files::json::{Fields, Secrets};
use files::recorded::{EncodeError, message};
use protocol::controller::{AclBinding, ControllerRequest, TopicAddressing};
use protocol::wire::controller_rpc::{ControllerApi, ControllerMessage};
use protocol::wire::{self, Api, Message};
use records::feature::ReleaseLine;
use records::{FieldKind, StructSchema};
use releases::client::{ClientFormats, FixedReplicationFactor, TopicNaming};
use releases::controller_api_versions;
use serde_json::{Map, Value};

use crate::drive::exception::Exception;
use crate::drive::network::ControllerOperation;

// The codes for `ANY` and `MATCH`, which are valid in ACL filters but not in ACL bindings.
const ANY: i8 = 1;
const MATCH: i8 = 2;

/// The operations whose JSON request must have every field: see [`read_complete`].
const OPERATIONS: [(&str, ControllerApi); 7] = [
    ("createTopics", ControllerApi::CreateTopics),
    ("createPartitions", ControllerApi::CreatePartitions),
    (
        "incrementalAlterConfigs",
        ControllerApi::IncrementalAlterConfigs,
    ),
    ("createAcls", ControllerApi::CreateAcls),
    ("deleteAcls", ControllerApi::DeleteAcls),
    (
        "alterUserScramCredentials",
        ControllerApi::AlterUserScramCredentials,
    ),
    ("alterClientQuotas", ControllerApi::AlterClientQuotas),
];

pub(super) fn operation_names<'a>() -> impl Iterator<Item = &'a str> {
    OPERATIONS.into_iter().map(|(name, _)| name)
}

pub(super) fn api_for_operation(operation: &str) -> Option<ControllerApi> {
    let entry = OPERATIONS.into_iter().find(|(name, _)| *name == operation);
    entry.map(|(_, api)| api)
}

fn decode(
    api: ControllerApi,
    request: &Value,
    version: i16,
) -> Result<ControllerMessage, Exception> {
    let kind = Api::from(api).request();
    let malformed =
        |text: String| Exception::malformed(format!("`request` is not a {kind}: {text}"));
    let bytes = message(wire::schema(kind), request, version).map_err(|error| match error {
        // Omit the value from the message, because it may be a password.
        EncodeError::Value {
            field, expected, ..
        } => malformed(format!(
            "`{field}` has a wrong value (expected: {expected})"
        )),
        other => malformed(other.to_string()),
    })?;
    let decoded = wire::decode(kind, version, &bytes.into());
    match decoded.map_err(|error| malformed(error.to_string()))? {
        Message::Controller(message) => Ok(message),
        _ => Err(malformed("it belongs to raft".to_owned())),
    }
}

/// Reads a request whose missing fields take their defaults. `None` if the operation or its content is not supported.
pub(super) fn read_partial(
    operation: &str,
    json: &Value,
    release_line: ReleaseLine,
) -> Result<Option<ControllerRequest>, Exception> {
    let client_rules = ClientFormats::of(release_line);
    let (api, version) = match operation {
        "allocateProducerIds" => (ControllerApi::AllocateProducerIds, 0),
        "alterPartition" => (ControllerApi::AlterPartition, 2),
        "alterPartitionReassignments" => (
            ControllerApi::AlterPartitionReassignments,
            // Version 1 if the release has the `allowReplicationFactorChange` field, and 0 otherwise.
            (client_rules.fixed_replication_factor == FixedReplicationFactor::Known).into(),
        ),
        "assignReplicasToDirs" => (ControllerApi::AssignReplicasToDirs, 0),
        "electLeaders" if !json["electionType"].is_null() => (ControllerApi::ElectLeaders, 2),
        "processBrokerHeartbeat" => (ControllerApi::BrokerHeartbeat, 2),
        _ => return Ok(None),
    };
    let full_request = with_defaults(wire::schema(Api::from(api).request()), json);
    let mut request = decode(api, &full_request, version)?.into_request().ok();
    // The Java harness passes every request as version 0, in which older releases identify topics by name.
    if let Some(ControllerRequest::AlterPartition(request)) = &mut request
        && client_rules.alter_partition_topics == TopicNaming::ByName
    {
        request.form = TopicAddressing::ByName;
        for (index, topic) in request.topics.iter_mut().enumerate() {
            let name = json["topics"][index]["topicName"].as_str();
            topic.name = name.unwrap_or_default().into();
        }
    }
    Ok(request)
}

fn with_defaults(schema: &StructSchema, json: &Value) -> Value {
    let mut object = Map::new();
    for field in schema.fields {
        let value = match (&json[field.name], field.kind) {
            (Value::Null, _) if field.tag.is_some() => continue,
            (Value::Null, _) => {
                let mut default = Fields::new(Secrets::Shown);
                (field.visit_default)(&mut default);
                default.finish()
            }
            (
                Value::Array(items),
                FieldKind::Array(FieldKind::Struct(inner))
                | FieldKind::Nullable(FieldKind::Array(FieldKind::Struct(inner))),
            ) => items
                .iter()
                .map(|item| with_defaults(inner, item))
                .collect(),
            (value, _) => value.clone(),
        };
        object.insert(field.name.to_owned(), value);
    }
    object.into()
}

/// Reads a request that has every field of the newest API version that the release line supports.
pub(super) fn read_complete(
    api: ControllerApi,
    request: &Value,
    release_line: ReleaseLine,
) -> Result<ControllerOperation, Exception> {
    let kind = Api::from(api).request();
    let version = controller_api_versions(release_line, api as i16).map_or(0, |range| *range.end());
    let request = match decode(api, request, version)?.into_request() {
        Ok(request) => request,
        Err(unmodelled) => {
            let description = format!("a {kind} with {}", unmodelled.0);
            return Ok(Err(Exception::unavailable(description)));
        }
    };
    Ok(match harness_rejection_reason(&request) {
        Some(text) => Err(Exception::illegal_argument(text)),
        None => Ok(request),
    })
}

/// Why the Java harness rejects a request before it reaches the controller; `None` if the request is accepted.
fn harness_rejection_reason(request: &ControllerRequest) -> Option<&'static str> {
    fn has_duplicate<T: Ord>(mut keys: impl Iterator<Item = T>) -> bool {
        let mut seen = BTreeSet::new();
        keys.any(|key| !seen.insert(key))
    }
    let has_filter_code = |acl: &AclBinding| {
        [
            acl.resource_type,
            acl.pattern_type,
            acl.operation,
            acl.permission_type,
        ]
        .contains(&ANY)
            || acl.pattern_type == MATCH
    };
    let has_duplicates = match request {
        ControllerRequest::CreateAcls(acls) => {
            return acls
                .iter()
                .any(has_filter_code)
                .then_some("only a filter can have the codes of ANY and MATCH");
        }
        ControllerRequest::CreateConfiguredTopics(request) => {
            has_duplicate(request.topics.iter().map(|topic| &topic.topic.name))
        }
        ControllerRequest::CreatePartitions(request) => {
            has_duplicate(request.topics.iter().map(|topic| &topic.topic))
        }
        ControllerRequest::AlterConfigs(request) => {
            has_duplicate(request.resources.iter().map(|resource| &resource.0))
        }
        _ => false,
    };
    has_duplicates.then_some(
        "the request names a topic or resource twice; a server removes it \
         before it calls the controller",
    )
}
