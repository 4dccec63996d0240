//! Decodes incoming requests, routes them to the node, and encodes the node's responses.

use std::collections::BTreeMap;

use bytes::Bytes;
use determinism::Time;
use node::{Node, Payload, error_code};
use protocol::message::{ApiKey, ControllerRegistrationResponse, Errors, Request};
use protocol::transit;
use protocol::wire::controller_rpc::ControllerMessage;
use protocol::wire::frame::{Frame, RequestHeader, RequestPrefix};
use protocol::wire::{Api, Message};
use records::NodeId;
use records::wire::Layout;

use crate::server::envelope::EnvelopeRequest;
use crate::server::io::{Output, Rejection, Step};
use crate::server::lenient::normalize;
use crate::server::{apis, checks, cluster, envelope, lenient};

/// The incoming requests that await a response from the node, by request id.
#[derive(Debug, Default)]
pub(crate) struct Requests {
    pending: BTreeMap<u64, PendingRequest>,
}

#[derive(Debug)]
struct PendingRequest {
    prefix: RequestPrefix,
    /// The header prefix of the enclosing `Envelope` request, if a broker forwarded this request.
    envelope: Option<RequestPrefix>,
    /// The controller request, whose topics and resources the response must echo.
    controller_request: Option<ControllerMessage>,
    peer: Option<NodeId>,
}

enum Route {
    Respond(Bytes),
    ToNode(Box<(PendingRequest, Payload)>),
}

impl Requests {
    pub(crate) fn receive(
        &mut self,
        node: &mut Node,
        now: Time,
        request_id: u64,
        frame: &Bytes,
        step: &mut Step,
    ) {
        let response = match route(node, frame) {
            Ok(Route::ToNode(routed)) => {
                let (pending, payload) = *routed;
                let version = pending.prefix.version;
                step.deliver(node, now, (pending.peer, request_id), version, payload);
                self.pending.insert(request_id, pending);
                return;
            }
            Ok(Route::Respond(response)) => Ok(response),
            Err(rejection) => Err(rejection),
        };
        step.outputs.push(Output::Respond(request_id, response));
    }

    pub(crate) fn respond(&mut self, request_id: u64, payload: &Payload, step: &mut Step) {
        if let Some(pending) = self.pending.remove(&request_id) {
            step.record_sent(pending.peer, payload.kind());
            step.outputs
                .push(Output::Respond(request_id, pending.response(payload)));
        }
    }
}

fn route(node: &Node, frame: &Bytes) -> Result<Route, Rejection> {
    let prefix = RequestPrefix::decode(frame)?;
    if prefix.api_key == ApiKey::ApiVersions.code() {
        let request = normalize(apis::request_schema(prefix), frame);
        return apis::api_versions_response(node, prefix, &request.frame).map(Route::Respond);
    }
    apis::check_served(node.rules(), prefix)?;
    let request = normalize(apis::request_schema(prefix), frame);
    match prefix.api_key {
        cluster::API_KEY => cluster::describe(node, prefix, &request.frame).map(Route::Respond),
        // The broker shares its connection among all clients, so a bad request inside an envelope must not close it.
        envelope::API_KEY => {
            let envelope = RequestPrefix::request(&request.frame, Layout::flexible(0))?;
            route_envelope(node, prefix, &envelope)
                .or_else(|error| envelope::encode_response(prefix, Err(error)).map(Route::Respond))
        }
        _ => route_request(node, prefix, None, &request),
    }
}

fn route_envelope(
    node: &Node,
    envelope_prefix: RequestPrefix,
    envelope: &EnvelopeRequest,
) -> Result<Route, Errors> {
    envelope.check()?;
    let parse_error = Errors::UNSUPPORTED_VERSION;
    let prefix = RequestPrefix::decode(&envelope.request).map_err(|_| parse_error)?;
    apis::check_served(node.rules(), prefix).map_err(|_| Errors::UNSUPPORTED_VERSION)?;
    if !envelope::is_forwardable(prefix.api_key) {
        return Err(Errors::INVALID_REQUEST);
    }
    let request = normalize(apis::request_schema(prefix), &envelope.request);
    route_request(node, prefix, Some(envelope_prefix), &request).map_err(|_| parse_error)
}

fn route_request(
    node: &Node,
    prefix: RequestPrefix,
    envelope: Option<RequestPrefix>,
    request: &lenient::NormalizedRequest,
) -> Result<Route, Rejection> {
    let frame = Frame::<RequestHeader>::decode(&request.frame);
    if let Some(response) = checks::wrong_partition_response(node, prefix, request, &frame)? {
        return wrap_in_envelope(envelope, response).map(Route::Respond);
    }
    let message = frame?.message;
    let controller_request = match &message {
        Message::Controller(controller_request) => Some(controller_request.clone()),
        _ => None,
    };
    let pending = PendingRequest {
        prefix,
        envelope,
        controller_request,
        peer: sender(&message),
    };
    let refuse = |error, text: &str| pending.error_response(error, text).map(Route::Respond);
    if let Some(ControllerMessage::BrokerRegistrationRequest(body)) = &pending.controller_request
        && body.cluster_id != *node.replica().config().cluster_id
    {
        return refuse(Errors::INCONSISTENT_CLUSTER_ID, "");
    }
    if let Some((error, text)) = checks::validation_error(node, &message)? {
        return refuse(error, text);
    }
    match transit::from_wire_message(prefix.correlation_id, message) {
        Ok(payload) => Ok(Route::ToNode(Box::new((pending, payload)))),
        Err(unmodelled) => {
            tracing::warn!(api_key = prefix.api_key, "refuses a request: {unmodelled}");
            let text = format!("kraftsim live: {unmodelled}");
            refuse(Errors::INVALID_REQUEST, &text)
        }
    }
}

fn sender(request: &Message) -> Option<NodeId> {
    let id = match request {
        Message::Request(Request::Fetch(body)) => body.replica_id,
        Message::Request(Request::FetchSnapshot(body)) => body.replica_id,
        Message::Request(Request::Vote(body)) => body.replica_id,
        Message::Request(Request::BeginQuorumEpoch(body)) => body.leader_id,
        Message::Request(Request::EndQuorumEpoch(body)) => body.leader_id,
        Message::Request(Request::UpdateRaftVoter(body)) => body.voter_id,
        Message::ControllerRegistrationRequest(body) => body.controller_id,
        Message::Controller(ControllerMessage::BrokerRegistrationRequest(body)) => body.broker_id,
        Message::Controller(ControllerMessage::BrokerHeartbeatRequest(body)) => body.broker_id,
        _ => -1,
    };
    (id >= 0).then_some(NodeId(id))
}

impl PendingRequest {
    fn response(&self, payload: &Payload) -> Result<Bytes, Rejection> {
        if let Some(envelope_prefix) = self.envelope
            && envelope::is_not_controller(payload)
        {
            return envelope::encode_response(envelope_prefix, Err(Errors::NOT_CONTROLLER));
        }
        let Payload::ControllerReply { outcome, .. } = payload else {
            let message = transit::to_wire_message(payload).map(|(_, message)| message);
            return self.encode_response(message);
        };
        match outcome {
            Ok(result) => {
                let request = self.controller_request.as_ref();
                let response = request.and_then(|request| request.response(result));
                self.encode_response(response.map(Message::Controller))
            }
            Err(error) => self.error_response(error_code(error), &error.to_string()),
        }
    }

    fn error_response(&self, code: Errors, message: &str) -> Result<Bytes, Rejection> {
        if self.prefix.api_key == Api::ControllerRegistration.code() {
            let response = ControllerRegistrationResponse {
                error_code: code,
                error_message: Some(message.to_owned()),
                ..ControllerRegistrationResponse::default()
            };
            return self.encode_response(Some(Message::ControllerRegistrationResponse(response)));
        }
        let response = self.controller_request.as_ref().and_then(|request| {
            request.error_response_for_version(self.prefix.version, code, message)
        });
        self.encode_response(response.map(Message::Controller))
    }

    fn encode_response(&self, message: Option<Message>) -> Result<Bytes, Rejection> {
        let message = message.expect("the node replies in the API of the request");
        let frame =
            transit::response_frame(self.prefix.version, self.prefix.correlation_id, message)?;
        wrap_in_envelope(self.envelope, frame)
    }
}

fn wrap_in_envelope(envelope: Option<RequestPrefix>, frame: Bytes) -> Result<Bytes, Rejection> {
    match envelope {
        Some(envelope_prefix) => envelope::encode_response(envelope_prefix, Ok(frame)),
        None => Ok(frame),
    }
}
