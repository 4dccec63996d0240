//! [`MessageBridge`]: converts between typed payloads and the wire frames of an external process, and tracks pending requests.

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use config::ServerConfig;
use config::meta_properties::{self, MetaProperties};
use determinism::Time;
use disk::{Disk, path};
use protocol::transit;
use protocol::wire::controller_rpc::{ControllerApi, ControllerMessage};
use protocol::wire::frame::{Frame, RequestHeader, SIZE_BYTES};
use protocol::wire::{Api, Message, version_between};
use quorum_controller::{ControllerRegistration, ControllerRequest, RequestError};
use raft::Address;
use raft::message::{ApiKey, Errors, Request};
use records::NodeId;
use releases::{Rules, controller_api_versions};

use super::driver::{DriverError, Input};
use crate::controller_channel::{ChannelAction, RequestChannel, Timeouts};
use crate::requester::{ControllerRequester, RaftRequester};
use crate::{Channel, Destination, HandledRequest, Payload, RequestId, Sender, Thread, Versions};

/// The timeout of admin requests whose schema has no default. Kafka expires a request with a timeout of 0 at once.
const TIMEOUT_MS: i32 = 60_000;

/// An input and the thread that handles it; `None` if there is nothing to deliver.
type ThreadInput = Option<(Thread, Input)>;

#[derive(Clone, Debug)]
struct PendingRequest {
    reply_to: Destination,
    request: Payload,
    api: Api,
    version: i16,
}

#[derive(Clone, Debug)]
pub(crate) struct MessageBridge {
    pub(super) outbox: VecDeque<(Destination, Payload)>,
    /// The request that raft has dequeued in the last step.
    pub(crate) handled: Option<HandledRequest>,
    /// The requests that raft completed in the last step, by token. Kept because `Output::Response` precedes `RequestDequeued`.
    completed_requests: Vec<(u64, HandledRequest)>,
    pub(crate) request_versions: Vec<(ApiKey, i16)>,
    pub(crate) cluster_id: String,
    /// Raft's in-flight requests by correlation id: the destination's node id and address, and the request header.
    sent_requests: BTreeMap<i32, ((i32, Address), RequestHeader)>,
    /// The correlation id of the last `FETCH_SNAPSHOT` request.
    snapshot_request: Option<i32>,
    received_requests: BTreeMap<u64, PendingRequest>,
    next_token: u64,
    registration: RequestChannel<ControllerRegistration>,
    registration_version: i16,
}

fn raft_response(correlation_id: i32, frame: Result<Bytes, Errors>) -> (Thread, Input) {
    let input = Input::Response {
        correlation_id,
        frame,
    };
    (Thread::Raft, input)
}

fn codec_error(error: impl std::fmt::Display) -> DriverError {
    DriverError(format!(
        "kraftsim cannot carry a message of the node: {error}"
    ))
}

fn strip_size(frame: Result<Bytes, protocol::wire::EncodeError>) -> Result<Bytes, DriverError> {
    frame
        .map(|frame| frame.slice(SIZE_BYTES..))
        .map_err(codec_error)
}

/// Decodes a request. Unknown tagged fields are an error, because dropping them could change Kafka's behaviour.
fn decode_request(frame: &Bytes) -> Result<(RequestHeader, Payload), DriverError> {
    let frame = Frame::<RequestHeader>::decode(frame).map_err(codec_error)?;
    if frame.unknown_tagged_fields != protocol::wire::UnknownTaggedFields::none() {
        let api = frame.header.api.name();
        return Err(codec_error(format!(
            "its {api} request has an unknown tagged field"
        )));
    }
    let payload = transit::from_wire_message(frame.header.correlation_id, frame.message)
        .map_err(codec_error)?;
    Ok((frame.header, payload))
}

impl MessageBridge {
    pub(super) fn new(server: &ServerConfig, disk: &mut dyn Disk) -> Self {
        let name = meta_properties::FILE_NAME;
        let file = disk.read(&path::join(&server.metadata_log_dir, name));
        let meta = file
            .ok()
            .and_then(|file| MetaProperties::parse(name, &file).ok());
        MessageBridge {
            outbox: VecDeque::new(),
            handled: None,
            completed_requests: Vec::new(),
            request_versions: Vec::new(),
            cluster_id: meta.and_then(|meta| meta.cluster_id).unwrap_or_default(),
            sent_requests: BTreeMap::new(),
            snapshot_request: None,
            received_requests: BTreeMap::new(),
            next_token: 0,
            registration: RequestChannel::new(Timeouts::of(
                Channel::ControllerRegistration,
                server,
            )),
            registration_version: 0,
        }
    }

    pub(super) fn receive(
        &mut self,
        now: Time,
        sender: Sender<'_>,
        payload: Payload,
        rules: &Rules,
    ) -> Result<ThreadInput, DriverError> {
        match &payload {
            Payload::RaftResponse {
                correlation_id,
                response,
            } => {
                let Some((_, header)) = self.sent_requests.remove(correlation_id) else {
                    return Ok(None);
                };
                let (correlation_id, message) =
                    (*correlation_id, Message::Response(response.clone()));
                let frame = transit::response_frame(header.version, correlation_id, message);
                Ok(Some(raft_response(correlation_id, Ok(strip_size(frame)?))))
            }
            Payload::RegistrationReply { number, outcome } => {
                let is_complete = self.registration.on_response(now, *number, Some(outcome));
                let Some((_, message)) = transit::to_wire_message(&payload).filter(|_| is_complete)
                else {
                    return Ok(None);
                };
                let frame = transit::response_frame(self.registration_version, 0, message);
                let input = Input::RegistrationResponse(Some(strip_size(frame)?));
                Ok(Some((Thread::Registration, input)))
            }
            _ if payload.request_id().is_none() => Ok(None),
            _ => self.receive_request(sender, payload, rules),
        }
    }

    fn receive_request(
        &mut self,
        sender: Sender<'_>,
        request: Payload,
        rules: &Rules,
    ) -> Result<ThreadInput, DriverError> {
        let Some((api, version, message)) = self.negotiate(&request, sender.versions, rules)?
        else {
            self.outbox.extend(unsupported_version(sender, &request));
            return Ok(None);
        };
        let (correlation_id, thread) = match &request {
            Payload::RaftRequest {
                correlation_id,
                request,
            } => {
                if !self.request_versions.contains(&(request.api(), version)) {
                    self.request_versions.push((request.api(), version));
                }
                (*correlation_id, Thread::Raft)
            }
            _ => (0, Thread::Controller),
        };
        let frame = transit::request_frame(api, version, correlation_id, message);
        let frame = strip_size(frame)?;
        let (node, connection) = (sender.node, sender.connection);
        let (token, reply_to) = (self.next_token, Destination::Answer { node, connection });
        self.next_token += 1;
        let pending = PendingRequest {
            reply_to,
            request,
            api,
            version,
        };
        self.received_requests.insert(token, pending);
        Ok(Some((thread, Input::Request { token, frame })))
    }

    /// See [`crate::NodeView::open_controller_requests`].
    pub(crate) fn open_controller_requests(&self) -> impl Iterator<Item = (u64, NodeId, &Payload)> {
        self.received_requests
            .iter()
            .filter_map(
                |(token, pending)| match (&pending.reply_to, &pending.request) {
                    (
                        Destination::Answer { node, .. },
                        Payload::Controller { .. } | Payload::UpdateFeatures { .. },
                    ) => Some((*token, *node, &pending.request)),
                    _ => None,
                },
            )
    }

    /// Converts a request to the version that its sender would negotiate; `None` if no common version can express the request.
    fn negotiate(
        &self,
        request: &Payload,
        versions: Versions<'_>,
        rules: &Rules,
    ) -> Result<Option<(Api, i16, Message)>, DriverError> {
        let newest_version = |api| version_between(api, rules, rules);
        let controller_request = match request {
            Payload::RaftRequest { request, .. } => {
                let api = request.api();
                let version = newest_version(api.into()).map(|_| match versions {
                    Versions::Newest(sender_rules) => api.common_version(&rules.raft, sender_rules),
                    Versions::Exactly(version) => version,
                });
                let message = |version| {
                    request
                        .clone()
                        .at_version(version)
                        .ok()
                        .map(Message::Request)
                };
                return Ok(
                    version.and_then(|version| Some((api.into(), version, message(version)?)))
                );
            }
            Payload::Controller { request, .. } => (**request).clone(),
            Payload::UpdateFeatures { update, .. } => {
                ControllerRequest::UpdateFeatures(update.clone())
            }
            other => {
                let message = transit::to_wire_message(other)
                    .map_or(Message::Request(Request::ApiVersions), |(_, message)| {
                        message
                    });
                let api = message.kind().api;
                return Ok(newest_version(api).map(|version| (api, version, message)));
            }
        };
        let no_rpc_error = || {
            DriverError(format!(
                "a real node has no RPC for {}",
                controller_request.name()
            ))
        };
        let api: Api = ControllerApi::for_request(&controller_request)
            .ok_or_else(no_rpc_error)?
            .into();
        let version = match ControllerApi::last_version_for(&controller_request) {
            Some(last) => controller_api_versions(rules.release.rule_set().line(), api.code())
                .and_then(|served| served.contains(&last).then_some(last)),
            None => newest_version(api),
        };
        Ok(version.and_then(|version| {
            let mut message = ControllerMessage::from_request(&controller_request, version)
                .or_else(|| {
                    let ControllerRequest::BrokerHeartbeat(mut heartbeat) = controller_request
                    else {
                        return None;
                    };
                    // Older versions of `BrokerHeartbeat` cannot express cordoned log directories, so encode it without them.
                    heartbeat.cordoned_log_dirs = None;
                    ControllerMessage::from_request(
                        &ControllerRequest::BrokerHeartbeat(heartbeat),
                        version,
                    )
                })?;
            match &mut message {
                ControllerMessage::BrokerRegistrationRequest(body)
                    if body.cluster_id.is_empty() =>
                {
                    body.cluster_id.clone_from(&self.cluster_id);
                }
                ControllerMessage::CreatePartitionsRequest(body) => body.timeout_ms = TIMEOUT_MS,
                ControllerMessage::DeleteTopicsRequest(body) => body.timeout_ms = TIMEOUT_MS,
                _ => {}
            }
            Some((api, version, Message::Controller(message)))
        }))
    }

    pub(super) fn on_request_failed(
        &mut self,
        now: Time,
        request: RequestId,
        error: Errors,
    ) -> ThreadInput {
        match request {
            RequestId::Raft(correlation_id) => {
                self.sent_requests.remove(&correlation_id)?;
                Some(raft_response(correlation_id, Err(error)))
            }
            RequestId::Registration(number) => {
                self.registration.on_response(now, number, None);
                None
            }
            RequestId::Features(_) | RequestId::Controller(_) => None,
        }
    }

    pub(super) fn is_snapshot_response(&self, input: &Input) -> bool {
        matches!(input, Input::Response { correlation_id, .. } if self.snapshot_request == Some(*correlation_id))
    }

    pub(super) fn send_request(
        &mut self,
        id: i32,
        address: Address,
        frame: &Bytes,
    ) -> Result<(), DriverError> {
        let (header, payload) = decode_request(frame)?;
        if header.api == ApiKey::FetchSnapshot.into() {
            self.snapshot_request = Some(header.correlation_id);
        }
        // The channel allows one in-flight request per node, so a new request abandons the previous one.
        let to = (id, address.clone());
        self.sent_requests.retain(|_, (other, _)| *other != to);
        self.sent_requests
            .insert(header.correlation_id, (to, header));
        let expected = (id >= 0).then_some(NodeId(id));
        self.outbox
            .push_back((Destination::Address { address, expected }, payload));
        Ok(())
    }

    pub(super) fn begin_step(&mut self) {
        self.handled = None;
        self.completed_requests.clear();
    }

    fn summarize(&self, request: &Payload) -> Option<HandledRequest> {
        match request {
            Payload::RaftRequest { request, .. } => {
                HandledRequest::from_request(request, &self.cluster_id)
            }
            _ => None,
        }
    }

    pub(super) fn on_request_dequeued(&mut self, token: u64) {
        let pending_request = self
            .received_requests
            .get(&token)
            .and_then(|pending| self.summarize(&pending.request));
        let completed = self.completed_requests.iter().find(|(id, _)| *id == token);
        // `ControllerApis` cannot encode the top-level errors of `FETCH_SNAPSHOT`, so `UNKNOWN_SERVER_ERROR` hides raft's real error.
        let is_error_masked = |handled: &HandledRequest| {
            handled.api == ApiKey::FetchSnapshot
                && handled.error == Some(Errors::UNKNOWN_SERVER_ERROR)
        };
        self.handled = completed
            .map(|(_, handled)| *handled)
            .or(pending_request)
            .filter(|handled| !is_error_masked(handled));
    }

    pub(super) fn on_response(&mut self, token: u64, frame: &Bytes) -> Result<(), DriverError> {
        let Some(pending) = self.received_requests.remove(&token) else {
            return Ok(());
        };
        if frame.is_empty() {
            return Err(codec_error(format!(
                "it closes the connection of a {} request",
                pending.api.name()
            )));
        }
        let decoded = transit::decode_reply(&pending.request, pending.api, pending.version, frame)
            .map_err(codec_error)?;
        if let (Payload::RaftResponse { response, .. }, Some(mut handled)) =
            (&decoded, self.summarize(&pending.request))
        {
            handled.on_response(response);
            self.completed_requests.push((token, handled));
        }
        self.outbox.push_back((pending.reply_to, decoded));
        Ok(())
    }

    pub(super) fn send_registration(
        &mut self,
        now: Time,
        frame: &Bytes,
    ) -> Result<(), DriverError> {
        let (header, Payload::Registration { registration, .. }) = decode_request(frame)? else {
            return Err(codec_error(
                "its registration manager sends another request",
            ));
        };
        self.registration_version = header.version;
        self.registration.enqueue(now, *registration);
        Ok(())
    }

    pub(super) fn registration_thread_next_at(&self) -> Time {
        self.registration.next_at().unwrap_or(Time::MAX)
    }

    /// Sends the registration if that is due. Returns an input for the process if the request timed out.
    pub(super) fn poll_registration(&mut self, now: Time, leader: Option<NodeId>) -> Option<Input> {
        match self.registration.poll(now, leader) {
            ChannelAction::Nothing => None,
            ChannelAction::TimedOut => Some(Input::RegistrationResponse(None)),
            ChannelAction::Send(to, number, registration) => {
                let registration = Box::new(registration);
                let payload = Payload::Registration {
                    number,
                    registration,
                };
                self.outbox.push_back((Destination::Node(to), payload));
                None
            }
        }
    }
}

/// The error response that the sender's network client synthesizes when version negotiation fails.
fn unsupported_version(sender: Sender<'_>, request: &Payload) -> Option<(Destination, Payload)> {
    if let Payload::RaftRequest {
        correlation_id,
        request,
    } = request
    {
        return Some(
            RaftRequester::new(sender, *correlation_id).unsupported_version(request.api()),
        );
    }
    let reason = "the node has no version of this request that can express it";
    let error = protocol::api_error::ApiError::new(
        quorum_controller::ErrorCode::UnsupportedVersion,
        reason,
    );
    ControllerRequester::new(sender, request.request_id()?)
        .respond(Err(RequestError::Refused(error)))
}
