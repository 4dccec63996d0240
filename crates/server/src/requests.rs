//! The requests of other processes: from a frame to the node, and from its reply to a frame.

use std::collections::BTreeMap;

use bytes::Bytes;
use determinism::Time;
use node::{Node, Payload, error_code};
use protocol::message::{ApiKey, Errors, Request};
use protocol::transit;
use protocol::wire::Message;
use protocol::wire::controller_rpc::ControllerMessage;
use protocol::wire::frame::{Frame, RequestHeader, RequestPrefix};
use records::NodeId;

use crate::io::{Output, Rejection, Step};
use crate::{apis, cluster, envelope};

/// The requests that wait for the node, by the driver's numbers.
#[derive(Debug, Default)]
pub(crate) struct Requests(BTreeMap<u64, Pending>);

#[derive(Debug)]
struct Pending {
    prefix: RequestPrefix,
    envelope: Option<RequestPrefix>,
    /// An error response of the controller repeats the parts of its request.
    form: Option<ControllerMessage>,
    peer: Option<NodeId>,
}

/// What becomes of a request.
enum Routed {
    Answered(Bytes),
    ToNode(Box<(Pending, Payload)>),
}

impl Requests {
    pub(crate) fn receive(
        &mut self,
        node: &mut Node,
        now: Time,
        number: u64,
        frame: &Bytes,
        step: &mut Step,
    ) {
        let (pending, payload) = match route(node, frame) {
            Ok(Routed::ToNode(both)) => *both,
            Ok(Routed::Answered(response)) => {
                return step.outputs.push(Output::Respond(number, Ok(response)));
            }
            Err(rejection) => return step.outputs.push(Output::Respond(number, Err(rejection))),
        };
        step.deliver(
            node,
            now,
            (pending.peer, number),
            pending.prefix.version,
            payload,
        );
        self.0.insert(number, pending);
    }

    pub(crate) fn respond(&mut self, number: u64, reply: &Payload, step: &mut Step) {
        if let Some(pending) = self.0.remove(&number) {
            step.sent(pending.peer, reply.kind());
            step.outputs
                .push(Output::Respond(number, pending.response(reply)));
        }
    }
}

fn route(node: &Node, frame: &Bytes) -> Result<Routed, Rejection> {
    let prefix = RequestPrefix::decode(frame)?;
    if prefix.api_key == ApiKey::ApiVersions.code() {
        return apis::api_versions(node, prefix, frame).map(Routed::Answered);
    }
    apis::check(node.rules(), prefix)?;
    match prefix.api_key {
        cluster::API_KEY => cluster::describe(node, prefix, frame).map(Routed::Answered),
        envelope::API_KEY => forwarded(node, prefix, &envelope::open(frame)?),
        _ => decoded(node, prefix, None, frame),
    }
}

/// The broker shares its connection among all clients, so a bad request inside an envelope must not close it.
fn forwarded(node: &Node, outer: RequestPrefix, frame: &Bytes) -> Result<Routed, Rejection> {
    let failed = |error| envelope::close(outer, Err(error)).map(Routed::Answered);
    match RequestPrefix::decode(frame) {
        Ok(prefix) if apis::check(node.rules(), prefix).is_err() => {
            failed(Errors::UNSUPPORTED_VERSION)
        }
        Ok(prefix) if envelope::is_forwardable(prefix.api_key) => {
            decoded(node, prefix, Some(outer), frame).or_else(|_| failed(Errors::INVALID_REQUEST))
        }
        _ => failed(Errors::INVALID_REQUEST),
    }
}

fn decoded(
    node: &Node,
    prefix: RequestPrefix,
    envelope: Option<RequestPrefix>,
    frame: &Bytes,
) -> Result<Routed, Rejection> {
    let message = Frame::<RequestHeader>::decode(frame)?.message;
    let form = match &message {
        Message::Controller(form) => Some(form.clone()),
        _ => None,
    };
    let pending = Pending {
        prefix,
        envelope,
        form,
        peer: sender(&message),
    };
    if let Some(ControllerMessage::BrokerRegistrationRequest(it)) = &pending.form
        && it.cluster_id != *node.replica().config().cluster_id
    {
        return pending
            .error(Errors::INCONSISTENT_CLUSTER_ID, "")
            .map(Routed::Answered);
    }
    match transit::typed(prefix.correlation_id, message) {
        Ok(payload) => Ok(Routed::ToNode(Box::new((pending, payload)))),
        Err(unmodelled) => {
            tracing::warn!(api_key = prefix.api_key, "refuses a request: {unmodelled}");
            pending
                .error(
                    Errors::INVALID_REQUEST,
                    &format!("kraftsim live: {unmodelled}"),
                )
                .map(Routed::Answered)
        }
    }
}

fn sender(request: &Message) -> Option<NodeId> {
    let id = match request {
        Message::Request(Request::Fetch(it)) => it.replica_id,
        Message::Request(Request::FetchSnapshot(it)) => it.replica_id,
        Message::Request(Request::Vote(it)) => it.replica_id,
        Message::Request(Request::BeginQuorumEpoch(it)) => it.leader_id,
        Message::Request(Request::EndQuorumEpoch(it)) => it.leader_id,
        Message::Request(Request::UpdateRaftVoter(it)) => it.voter_id,
        Message::ControllerRegistrationRequest(it) => it.controller_id,
        Message::Controller(ControllerMessage::BrokerRegistrationRequest(it)) => it.broker_id,
        Message::Controller(ControllerMessage::BrokerHeartbeatRequest(it)) => it.broker_id,
        _ => -1,
    };
    (id >= 0).then_some(NodeId(id))
}

impl Pending {
    fn response(&self, reply: &Payload) -> Result<Bytes, Rejection> {
        if let Some(outer) = self.envelope.filter(|_| envelope::is_not_controller(reply)) {
            return envelope::close(outer, Err(Errors::NOT_CONTROLLER));
        }
        match reply {
            Payload::ControllerReply {
                outcome: Ok(result),
                ..
            } => self.frame(
                self.form
                    .as_ref()
                    .and_then(|form| form.response(result))
                    .map(Message::Controller),
            ),
            Payload::ControllerReply {
                outcome: Err(error),
                ..
            } => self.error(error_code(error), &error.to_string()),
            _ => self.frame(transit::untyped(reply).map(|(_, message)| message)),
        }
    }

    fn error(&self, code: Errors, message: &str) -> Result<Bytes, Rejection> {
        self.frame(
            self.form
                .as_ref()
                .and_then(|form| form.error_response(code, Some(message)))
                .map(Message::Controller),
        )
    }

    fn frame(&self, message: Option<Message>) -> Result<Bytes, Rejection> {
        let message = message.expect("the node replies in the API of the request");
        let frame =
            transit::response_frame(self.prefix.version, self.prefix.correlation_id, message)?;
        match self.envelope {
            Some(outer) => envelope::close(outer, Ok(frame)),
            None => Ok(frame),
        }
    }
}
