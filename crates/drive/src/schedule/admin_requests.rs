//! Reads the requests about topics, configs, ACLs, credentials and quotas. They pass through their wire form, so the
//! comparison with Kafka also covers the names and types of its fields.

use std::collections::BTreeSet;

use files::recorded::{EncodeError, message};
use protocol::controller::{AclBinding, ControllerRequest};
use protocol::wire::controller_rpc::ControllerApi;
use protocol::wire::{self, Api, Message};
use records::feature::Line;
use releases::controller_api_versions;
use serde_json::Value;

use super::exceptions::Exception;
use crate::{CommandRefusal, ControllerOperation};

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

pub(super) fn names<'a>() -> impl Iterator<Item = &'a str> {
    OPERATIONS.into_iter().map(|(name, _)| name)
}

pub(super) fn api(operation: &str) -> Option<ControllerApi> {
    let found = OPERATIONS.into_iter().find(|(name, _)| *name == operation);
    found.map(|(_, api)| api)
}

/// Reads a request in the newest version of its API.
pub(super) fn read(
    api: ControllerApi,
    request: &Value,
    line: Line,
) -> Result<ControllerOperation, Exception> {
    let kind = Api::from(api).request();
    let malformed =
        |text: String| Exception::malformed(format!("`request` is not a {kind}: {text}"));
    let version = controller_api_versions(line, api as i16).map_or(0, |all| *all.end());
    let bytes = message(wire::schema(kind), request, version).map_err(|error| match error {
        // The value may be a password.
        EncodeError::Value {
            field, expected, ..
        } => malformed(format!(
            "`{field}` has a wrong value (expected: {expected})"
        )),
        other => malformed(other.to_string()),
    })?;
    let decoded = wire::decode(kind, version, &bytes.into());
    let Message::Controller(form) = decoded.map_err(|error| malformed(error.to_string()))? else {
        return Err(malformed("it belongs to raft".to_owned()));
    };
    let request = match form.into_request() {
        Ok(request) => request,
        Err(unmodelled) => {
            let what = format!("a {kind} with {}", unmodelled.0);
            return Ok(ControllerOperation::Refused(CommandRefusal::Unavailable(
                what,
            )));
        }
    };
    Ok(match refusal_of_driver(&request) {
        Some(text) => ControllerOperation::Refused(CommandRefusal::illegal_argument(text)),
        None => ControllerOperation::Request(request),
    })
}

/// Why Kafka's driver cannot pass a request to the controller.
fn refusal_of_driver(request: &ControllerRequest) -> Option<&'static str> {
    fn repeats<T: Ord>(mut keys: impl Iterator<Item = T>) -> bool {
        let mut seen = BTreeSet::new();
        keys.any(|key| !seen.insert(key))
    }
    let is_filter = |acl: &AclBinding| {
        [
            acl.resource_type,
            acl.pattern_type,
            acl.operation,
            acl.permission_type,
        ]
        .contains(&1)
            || acl.pattern_type == 2
    };
    let has_duplicates = match request {
        ControllerRequest::CreateAcls(acls) => {
            return acls
                .iter()
                .any(is_filter)
                .then_some("only a filter can have the codes of ANY and MATCH");
        }
        ControllerRequest::CreateConfiguredTopics(request) => {
            repeats(request.topics.iter().map(|topic| &topic.topic.name))
        }
        ControllerRequest::CreatePartitions(request) => {
            repeats(request.topics.iter().map(|topic| &topic.topic))
        }
        ControllerRequest::AlterConfigs(request) => {
            repeats(request.resources.iter().map(|resource| &resource.0))
        }
        _ => false,
    };
    has_duplicates.then_some("the request names a topic or resource twice; a server removes it before it calls the controller")
}
