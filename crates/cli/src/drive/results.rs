//! Converts the responses of a controller to the JSON that the Java harness for real Kafka prints.

use protocol::message::Errors;
use protocol::wire::Message;
use protocol::wire::controller_rpc::{ControllerMessage, UpdateFeaturesRequest};
use quorum_controller::request::{ConfigResource, HeartbeatReply};
use quorum_controller::{ApiError, ControllerResponse, ErrorCode, RequestError};
use raft::message::Response;
use records::feature::ReleaseLine;
use releases::Rules;
use releases::client::{ClientFormats, ReplyText};
use serde_json::{Value, json};

use super::bodies;
use super::setup::Setup;

/// Selects the fields of the newest version of any API.
const NEWEST_VERSION: i16 = i16::MAX;

/// The report on the client request `op` to a replica.
pub(super) fn of_replica(op: u64, response: &Response, version: i16, setup: &Setup) -> Value {
    json!({ "op": op, "result": bodies::response_json(response, version, setup) })
}

/// The report on the client request `op` to a controller.
pub(super) fn of_controller(
    op: u64,
    outcome: &Result<ControllerResponse, RequestError>,
    rules: &Rules,
) -> Value {
    match outcome {
        Ok(response) => json!({ "op": op, "result": result_json(response, rules) }),
        Err(error) => match error_result_json(error) {
            Some(result) => json!({ "op": op, "result": result }),
            None => json!({ "op": op, "error": exception_text(error) }),
        },
    }
}

/// The result of a request. The Java harness prints Java objects as text, and RPC responses as JSON.
fn result_json(response: &ControllerResponse, rules: &Rules) -> Value {
    let line = rules.features.line;
    match response {
        ControllerResponse::Done => Value::Null,
        ControllerResponse::BrokerRegistered { epoch } => registration_reply(*epoch, line).into(),
        ControllerResponse::Heartbeat(reply) => heartbeat_reply(*reply, line).into(),
        ControllerResponse::TopicsDeleted(topics) => topics
            .iter()
            .map(|(name, outcome)| (name, api_error(outcome)))
            .collect(),
        ControllerResponse::Configs { resource, outcome } => {
            Value::from_iter([config_result(resource, outcome)])
        }
        ControllerResponse::ConfigsAltered(resources) => resources
            .iter()
            .map(|(resource, outcome)| config_result(resource, outcome))
            .collect(),
        _ => rpc_response(response, line).unwrap_or_default(),
    }
}

/// A wire response is built from its request. An empty feature update serves for all APIs, because no other JSON result depends on it.
fn placeholder_request() -> ControllerMessage {
    ControllerMessage::UpdateFeaturesRequest(UpdateFeaturesRequest::default())
}

fn rpc_response(response: &ControllerResponse, line: ReleaseLine) -> Option<Value> {
    let mut message = placeholder_request().response(response)?;
    let mut version = NEWEST_VERSION;
    // The Java harness prints Kafka's defaults where the wire format has null.
    match (&mut message, response) {
        (ControllerMessage::UpdateFeaturesResponse(body), ControllerResponse::Features(_)) => {
            body.error_message = Some(String::new());
            version = 1;
        }
        (ControllerMessage::CreateTopicsResponse(body), _) => {
            for topic in &mut body.topics {
                topic.configs.get_or_insert_default();
            }
        }
        (_, ControllerResponse::Reassigned { .. }) if !line.is_at_least(ReleaseLine::V4_1) => {
            version = 0;
        }
        _ => {}
    }
    let mut json = bodies::to_json(&Message::Controller(message), version);
    // The recorded output of the Java harness orders these keys differently from Kafka's schemas.
    move_to_end(&mut json, "allowReplicationFactorChange");
    for list in ["filterResults", "entries"] {
        let items = json.get_mut(list).and_then(Value::as_array_mut);
        for item in items.into_iter().flatten() {
            move_to_end(item, "errorCode");
            move_to_end(item, "errorMessage");
        }
    }
    Some(json)
}

fn move_to_end(json: &mut Value, key: &str) {
    if let Some(value) = json.as_object_mut().and_then(|map| map.shift_remove(key)) {
        json[key] = value;
    }
}

fn config_result(resource: &ConfigResource, outcome: &Result<(), ApiError>) -> (String, Value) {
    let kind = resource.kind.name();
    let name = format!("ConfigResource(type={kind}, name='{}')", resource.name);
    (name, api_error(outcome).into())
}

fn api_error(outcome: &Result<(), ApiError>) -> String {
    match outcome {
        Ok(()) => "ApiError(error=NONE, message=null)".to_owned(),
        Err(error) => format!("ApiError(error={}, message={error})", error.error.name()),
    }
}

/// The `toString()` of Kafka's reply, which changed when the class became a Java record.
fn registration_reply(epoch: i64, line: ReleaseLine) -> String {
    match ClientFormats::of(line).broker_replies {
        ReplyText::Class => format!("BrokerRegistrationReply(epoch={epoch})"),
        ReplyText::Record => format!("BrokerRegistrationReply[epoch={epoch}]"),
    }
}

fn heartbeat_reply(reply: HeartbeatReply, line: ReleaseLine) -> String {
    let HeartbeatReply {
        is_caught_up,
        is_fenced,
        in_controlled_shutdown,
        should_shut_down,
    } = reply;
    let fields = format!(
        "isCaughtUp={is_caught_up}, isFenced={is_fenced}, inControlledShutdown={in_controlled_shutdown}"
    );
    match ClientFormats::of(line).broker_replies {
        ReplyText::Class => {
            format!("BrokerHeartbeatReply({fields}, shouldShutDown = {should_shut_down})")
        }
        ReplyText::Record => {
            format!("BrokerHeartbeatReply[{fields}, shouldShutDown={should_shut_down}]")
        }
    }
}

/// The response for an error that Kafka's controller returns as a result. `None` if the controller throws an exception instead.
fn error_result_json(error: &RequestError) -> Option<Value> {
    let RequestError::InvalidUpdateVersion { .. } = error else {
        return None;
    };
    let code = Errors(ErrorCode::InvalidUpdateVersion.code());
    let message = placeholder_request().error_response(code, Some(&error.to_string()))?;
    let message = Message::Controller(message);
    Some(bodies::to_json(&message, NEWEST_VERSION))
}

/// Formats an error with the class name of the exception that Kafka's controller throws for it.
fn exception_text(error: &RequestError) -> String {
    let exception = match error {
        RequestError::NotController { .. } => "NotControllerException",
        RequestError::TimedOut => "TimeoutException",
        RequestError::UnsupportedVersion { .. } => "UnsupportedVersionException",
        RequestError::InvalidUpdateVersion { .. } => "InvalidUpdateVersionException",
        RequestError::InvalidRegistration { .. } => "InvalidRegistrationException",
        RequestError::Refused(refusal) => refusal.error.exception(),
        RequestError::ControllerIdNotRegistered { .. } => "ControllerIdNotRegisteredException",
        RequestError::InvalidRequest { .. } => "InvalidRequestException",
        RequestError::PolicyViolation { .. } => "PolicyViolationException",
        RequestError::Unknown(_) => "UnknownServerException",
    };
    format!("org.apache.kafka.common.errors.{exception}: {error}")
}
