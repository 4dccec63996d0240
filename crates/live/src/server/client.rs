//! Sends outgoing requests, and handles connections, versions and timeouts (`4.4:clients/…/clients/NetworkClient.java`).

use std::collections::{BTreeMap, VecDeque};

use bytes::Bytes;
use determinism::Time;
use node::{Destination, Node, Payload, RequestId};
use protocol::message::{ApiKey, ApiVersionData, ApiVersionsResponseData, Errors, Request};
use protocol::wire::frame::{Frame, ResponseHeader};
use protocol::wire::{Api, Message};
use protocol::{Address, transit};
use records::NodeId;
use records::wire::{Described as _, Path, Reader, Wire as _};

use crate::server::apis;
use crate::server::io::{Output, Step};

/// A version of `ApiVersions` that every modelled Kafka release supports.
const HANDSHAKE_VERSION: i16 = 3;
/// The timeout of a controller registration. Source: `4.4:core/…/server/ControllerServer.scala`.
const REGISTRATION_TIMEOUT: Time = Time::from_secs(5);

#[derive(Debug, Default)]
pub(crate) struct Client {
    connections: BTreeMap<u64, Connection>,
    last_conn_id: u64,
}

/// Identifies a connection. Controller registrations (`is_raft` is false) have their own connection, so that they never delay a fetch.
#[derive(Clone, Debug, PartialEq, Eq)]
struct Target {
    address: Address,
    node: Option<NodeId>,
    is_raft: bool,
}

#[derive(Debug)]
struct Connection {
    target: Target,
    /// The API versions that the peer serves; `None` until the handshake is complete.
    versions: Option<Vec<ApiVersionData>>,
    /// Queued and in-flight requests, oldest first.
    requests: VecDeque<PendingRequest>,
}

#[derive(Debug)]
struct PendingRequest {
    id: RequestId,
    payload: Payload,
    deadline: Time,
    /// The API, the version and the correlation id of the request; `None` until it is sent.
    sent_header: Option<(Api, i16, i32)>,
}

impl Client {
    pub(crate) fn next_timeout(&self) -> Time {
        let deadlines = self.connections.values().map(Connection::deadline);
        deadlines.min().unwrap_or(Time::MAX)
    }

    pub(crate) fn send(
        &mut self,
        node: &mut Node,
        now: Time,
        to: &Destination,
        payload: Payload,
        step: &mut Step,
    ) {
        let Some(id) = payload.request_id() else {
            return;
        };
        let Some(target) = resolve_target(node, to) else {
            return node.request_failed(now, id, Errors::BROKER_NOT_AVAILABLE);
        };
        let timeout = if target.is_raft {
            let timeout_ms = node.config().server().quorum.request_timeout_ms;
            Time::from_millis(timeout_ms.unsigned_abs().into())
        } else {
            REGISTRATION_TIMEOUT
        };
        let mut connections = self.connections.iter_mut();
        let (conn_id, connection) = match connections.find(|(_, open)| open.target == target) {
            Some((conn_id, connection)) => (*conn_id, connection),
            None => self.connect(target, step),
        };
        connection.requests.push_back(PendingRequest {
            id,
            payload,
            deadline: now + timeout,
            sent_header: None,
        });
        connection.flush(node, now, conn_id, step);
    }

    fn connect(&mut self, target: Target, step: &mut Step) -> (u64, &mut Connection) {
        self.last_conn_id += 1;
        let (id, request) = (self.last_conn_id, Message::Request(Request::ApiVersions));
        let handshake =
            transit::request_frame(ApiKey::ApiVersions.into(), HANDSHAKE_VERSION, 0, request)
                .expect("the handshake has only constants");
        let connect = Output::Connect(id, target.address.clone());
        step.outputs.extend([connect, Output::Send(id, handshake)]);
        let connection = Connection {
            target,
            versions: None,
            requests: VecDeque::new(),
        };
        (id, self.connections.entry(id).or_insert(connection))
    }

    /// Handles a response frame. An unexpected frame closes the connection.
    pub(crate) fn receive(
        &mut self,
        node: &mut Node,
        now: Time,
        conn_id: u64,
        frame: &Bytes,
        step: &mut Step,
    ) {
        let Some(connection) = self.connections.get_mut(&conn_id) else {
            return;
        };
        if connection.versions.is_none() {
            connection.versions = decode_handshake(frame);
            if connection.versions.is_some() {
                return connection.flush(node, now, conn_id, step);
            }
        } else if let Some((response, version)) = connection.decode_response(frame) {
            let sender = (connection.target.node, conn_id);
            return step.deliver(node, now, sender, version, response);
        }
        self.close(node, now, conn_id, step);
    }

    pub(crate) fn expire(&mut self, node: &mut Node, now: Time, step: &mut Step) {
        let is_due = |(_, connection): &(&u64, &Connection)| connection.deadline() <= now;
        while let Some((&conn_id, _)) = self.connections.iter().find(is_due) {
            self.close(node, now, conn_id, step);
        }
    }

    pub(crate) fn close(&mut self, node: &mut Node, now: Time, conn_id: u64, step: &mut Step) {
        let Some(connection) = self.connections.remove(&conn_id) else {
            return;
        };
        step.outputs.push(Output::Disconnect(conn_id));
        for request in connection.requests {
            node.request_failed(now, request.id, Errors::BROKER_NOT_AVAILABLE);
        }
    }
}

fn resolve_target(node: &Node, to: &Destination) -> Option<Target> {
    match to {
        Destination::Address { address, expected } => Some(Target {
            address: address.clone(),
            node: *expected,
            is_raft: true,
        }),
        Destination::Node(id) => {
            let listeners = node.replica().voters().listeners(*id);
            let address = listeners.address(&node.config().controller_listener())?;
            Some(Target {
                address: address.clone(),
                node: Some(*id),
                is_raft: false,
            })
        }
        // `Answer` addresses a response, which uses the connection of its request.
        Destination::Answer { .. } => None,
    }
}

/// The API versions that the peer supports; `None` if the frame is not a successful `ApiVersions` response.
fn decode_handshake(frame: &Bytes) -> Option<Vec<ApiVersionData>> {
    let root = Path::Root("response");
    let layout = apis::api_versions_layout(HANDSHAKE_VERSION);
    let mut input = Reader::shared(frame, 0);
    let correlation_id = i32::read(&root, layout, &mut input).ok()?;
    let data = ApiVersionsResponseData::read_fields(&root, layout, &mut input).ok()?;
    (correlation_id == 0 && data.error_code == Errors::NONE).then_some(data.api_keys)
}

impl Connection {
    fn deadline(&self) -> Time {
        self.requests
            .front()
            .map_or(Time::MAX, |request| request.deadline)
    }

    /// Sends the queued requests if the handshake is complete.
    fn flush(&mut self, node: &mut Node, now: Time, conn_id: u64, step: &mut Step) {
        let Some(peer_versions) = &self.versions else {
            return;
        };
        self.requests.retain_mut(|request| {
            if request.sent_header.is_none() {
                match request.encode(node, peer_versions) {
                    Some(frame) => {
                        step.record_sent(self.target.node, request.payload.kind());
                        step.outputs.push(Output::Send(conn_id, frame));
                    }
                    None => node.request_failed(now, request.id, Errors::UNSUPPORTED_VERSION),
                }
            }
            request.sent_header.is_some()
        });
    }

    fn decode_response(&mut self, frame: &Bytes) -> Option<(Payload, i16)> {
        let (api, version, correlation_id) = self.requests.front()?.sent_header?;
        let decoded = Frame::<ResponseHeader>::decode(api, version, frame).ok()?;
        let response = transit::from_wire_message(correlation_id, decoded.message).ok();
        let response = response.filter(|_| decoded.header.correlation_id == correlation_id)?;
        self.requests.pop_front();
        Some((response, version))
    }
}

impl PendingRequest {
    /// The frame in the newest version that both sides support; `None` if there is none, or if it cannot express the request.
    fn encode(&mut self, node: &Node, peer_versions: &[ApiVersionData]) -> Option<Bytes> {
        let (correlation_id, message) = transit::to_wire_message(&self.payload)?;
        let api = message.kind().api;
        let local_versions = apis::versions(node.rules(), api.code())?;
        let peer_versions = peer_versions
            .iter()
            .find(|entry| entry.api_key == api.code())?;
        let version = local_versions.rev().find(|version| {
            (peer_versions.min_version..=peer_versions.max_version).contains(version)
        })?;
        let frame = transit::request_frame(api, version, correlation_id, message).ok()?;
        self.sent_header = Some((api, version, correlation_id));
        Some(frame)
    }
}
