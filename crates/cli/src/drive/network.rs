//! Sending, delivering and dropping messages.

use std::sync::Arc;

use node::{Destination, Node, Payload};
use quorum_controller::{ControllerRequest, ControllerResponse};
use raft::message::{ApiKey, Errors, Request, Response};
use records::NodeId;
use releases::raft::LostFetchSnapshot::TimesOut;
use serde_json::{Value, json};
use world::{ADMINISTRATOR, AdminRequest, PendingMessage};

use super::directories::port;
use super::driver_node::{InboxItem, PendingRequest};
use super::exception::Exception;
use super::in_flight::{InFlight, MessagePayload};
use super::results;
use super::state_machine::Drive;

/// A client request to a replica.
pub(super) enum ClientRequest {
    /// A Raft request for the metadata partition.
    Raft(Request),
    /// A request for a partition other than the metadata partition.
    Misaddressed {
        api: ApiKey,
        cluster_id: Option<Arc<str>>,
    },
    /// A request that the simulator does not support, with its description.
    Unavailable(String),
}

/// A request to a controller, or why it is invalid or not supported. The Java harness assigns the operation id before it finds that out.
pub(super) type ControllerOperation = Result<ControllerRequest, Exception>;

/// The result for a message whose receiver is down, or no longer awaits that response.
fn lost() -> Value {
    json!({ "lost": true })
}

/// Converts a request from `latest_version` to `version`. Fields that the two versions do not share are lost.
fn convert_to_version(
    request: Request,
    version: i16,
    latest_version: i16,
) -> Result<Request, Exception> {
    let mut request = request
        .at_version(version)
        .map_err(Exception::unsupported_version)?;
    let is_older_version = version < latest_version;
    match &mut request {
        Request::EndQuorumEpoch(end) if is_older_version => end.preferred_candidates.clear(),
        Request::Fetch(_) if version < 15 => {
            return Err(Exception::unsupported_version("a replica that fetches"));
        }
        _ => {}
    }
    Ok(request)
}

/// Whether Kafka fails to encode the response because its snapshot bytes are null (`singletonFetchSnapshotResponse` in
/// `4.4:raft/…/RaftUtil.java`). A server would send another error instead, but the Java harness sends nothing.
fn is_unencodable(response: &Response) -> bool {
    matches!(response, Response::FetchSnapshot(fetch) if fetch.error_code == Errors::UNKNOWN_SERVER_ERROR)
}

/// The immediate response, even from a standby, to an empty request; otherwise `None` (`4.4:…/controller/QuorumController.java`).
fn response_to_empty_request(request: &ControllerRequest) -> Option<ControllerResponse> {
    use ControllerRequest as Req;
    use ControllerResponse as Res;
    let (is_empty, response) = match request {
        Req::CreateTopics(topics) => (topics.is_empty(), Res::TopicsCreated(vec![])),
        Req::CreateConfiguredTopics(request) => {
            (request.topics.is_empty(), Res::TopicsCreated(vec![]))
        }
        Req::CreatePartitions(request) => {
            (request.topics.is_empty(), Res::PartitionsCreated(vec![]))
        }
        Req::AlterConfigs(request) => (request.resources.is_empty(), Res::ConfigsAltered(vec![])),
        Req::AlterClientQuotas(request) => {
            (request.entries.is_empty(), Res::ClientQuotasAltered(vec![]))
        }
        Req::AlterScramCredentials(request) => (
            request.deletions.is_empty() && request.upsertions.is_empty(),
            Res::ScramCredentialsAltered(vec![]),
        ),
        _ => return None,
    };
    is_empty.then_some(response)
}

impl Drive {
    /// Puts the new Raft messages of a process in flight, and records its responses to client requests.
    pub(super) fn collect_messages(&mut self, node: NodeId) -> Result<(), Exception> {
        let mut raft_thread_failed = false;
        for mut message in self.world.take_pending() {
            match message.payload.clone() {
                Payload::ControllerReply { number, outcome } => {
                    let pending = self.driver_node_mut(node)?.pending.remove(&number);
                    if let Some(PendingRequest::Controller { operation }) = pending {
                        let result = results::of_controller(operation, &outcome, &self.setup.rules);
                        self.driver_node_mut(node)?.unreported.ops.push(result);
                    }
                }
                _ if raft_thread_failed => {}
                Payload::RaftRequest {
                    correlation_id,
                    request,
                } => {
                    let Destination::Address { address, .. } = &message.destination else {
                        continue;
                    };
                    let mut nodes = self.nodes.keys();
                    let receiver = nodes.find(|id| port(**id) == i32::from(address.port));
                    let Some(receiver) = receiver.copied() else {
                        // The Java harness's network throws an exception, which terminates the replica's thread.
                        let refusal = format!("nobody listens at {address}");
                        self.driver_node_mut(node)?.fail_raft_thread(&refusal);
                        raft_thread_failed = true;
                        continue;
                    };
                    let version = request.api().latest_version(&self.setup.rules.raft);
                    let request = request
                        .at_version(version)
                        .map_err(Exception::unsupported_version)?;
                    message.to = Some(receiver);
                    self.send(InFlight {
                        message,
                        to: receiver,
                        version,
                        correlation_id,
                        payload: MessagePayload::Request(request),
                        in_reply_to: None,
                    });
                }
                Payload::RaftResponse {
                    correlation_id,
                    response,
                } if !is_unencodable(&response) => {
                    self.send_response(node, message, correlation_id, response)?;
                }
                _ => {}
            }
        }
        Ok(())
    }

    fn send_response(
        &mut self,
        node: NodeId,
        message: PendingMessage,
        correlation_id: i32,
        response: Response,
    ) -> Result<(), Exception> {
        match message.to {
            Some(ADMINISTRATOR) => {
                let number = correlation_id.cast_unsigned();
                let pending = self.driver_node_mut(node)?.pending.remove(&number);
                if let Some(PendingRequest::Replica { operation, version }) = pending {
                    let result = results::of_replica(operation, &response, version, &self.setup);
                    self.driver_node_mut(node)?.unreported.ops.push(result);
                }
            }
            Some(to) => {
                let Some((id, version)) = self.open_requests.remove(&message.connection()) else {
                    return Ok(());
                };
                self.send(InFlight {
                    message,
                    to,
                    version,
                    correlation_id,
                    payload: MessagePayload::Response(response),
                    in_reply_to: Some(id),
                });
            }
            None => {}
        }
        Ok(())
    }

    fn send(&mut self, in_flight: InFlight) {
        let id = self.next_message_id;
        self.next_message_id += 1;
        self.new_messages.push(in_flight.to_json(id, &self.setup));
        self.in_flight_messages.insert(id, in_flight);
    }

    pub(super) fn take_in_flight(&mut self, id: u64) -> Result<InFlight, Exception> {
        self.in_flight_messages
            .remove(&id)
            .ok_or_else(|| Exception::illegal_argument(format!("message {id} is not in flight")))
    }

    /// Delivers the message `id` to its receiver. `version` is that of a request; `None` for the latest.
    pub(super) fn deliver(&mut self, id: u64, version: Option<i16>) -> Result<Value, Exception> {
        let InFlight {
            mut message,
            to,
            version: latest_version,
            correlation_id,
            payload,
            ..
        } = self.take_in_flight(id)?;
        if self.running_node(to).is_err() {
            return Ok(lost());
        }
        match payload {
            MessagePayload::Request(Request::ApiVersions) => {
                // In Kafka, the server layer handles this request, not the Raft client.
                let Some(process) = self.process(to) else {
                    return Ok(lost());
                };
                let response = Response::ApiVersions(process.replica().api_versions_response());
                self.open_requests
                    .insert(message.connection(), (id, latest_version));
                if let Some(response_message) = message.make_response(response.clone()) {
                    self.send_response(to, response_message, correlation_id, response)?;
                }
                return Ok(Value::Null);
            }
            MessagePayload::Request(request) => {
                let version = version.unwrap_or(latest_version);
                message.version = Some(version);
                message.payload = Payload::RaftRequest {
                    correlation_id,
                    request: convert_to_version(request, version, latest_version)?,
                };
                self.open_requests
                    .insert(message.connection(), (id, version));
            }
            MessagePayload::Response(_) if !self.world.is_awaited(&message) => {
                return Ok(lost());
            }
            MessagePayload::Response(_) => {}
        }
        let item = InboxItem::PendingMessage(message);
        self.driver_node_mut(to)?.inbox.push_back((id, item));
        Ok(Value::Null)
    }

    /// Queues the error response that Kafka's network channel generates when the connection for message `id` is lost.
    pub(super) fn fail(&mut self, id: u64, error: Option<Errors>) -> Result<Value, Exception> {
        let in_flight = self.take_in_flight(id)?;
        let requester = match in_flight.payload {
            MessagePayload::Request(_) => in_flight.message.from,
            MessagePayload::Response(_) => in_flight.to,
        };
        let is_fetch_snapshot = in_flight.payload.api() == ApiKey::FetchSnapshot;
        let message = in_flight.message;
        if self.process(requester).is_none() || !self.world.is_awaited(&message) {
            return Ok(lost());
        }
        if is_fetch_snapshot && self.setup.rules.raft.lost_fetch_snapshot == TimesOut {
            return Err(Exception::illegal_argument("no error response exists"));
        }
        let error = error.ok_or_else(|| Exception::illegal_argument("there is no such error"))?;
        let item = InboxItem::Failure { message, error };
        self.driver_node_mut(requester)?.inbox.push_back((id, item));
        Ok(Value::Null)
    }

    /// Queues a client request in the inbox of a replica. It has no message id, so the inbox lists it as 0.
    pub(super) fn request(
        &mut self,
        node: NodeId,
        version: Option<i16>,
        request: ClientRequest,
    ) -> Result<Value, Exception> {
        self.running_node(node)?;
        let request = match request {
            ClientRequest::Raft(request) => request,
            ClientRequest::Misaddressed { api, cluster_id } => {
                return self.reject_wrong_partition(node, version, api, cluster_id.as_deref());
            }
            ClientRequest::Unavailable(description) => {
                return Err(Exception::unavailable(description));
            }
        };
        let latest_version = request.api().latest_version(&self.setup.rules.raft);
        let version = version.unwrap_or(latest_version);
        let operation = self.next_operation_id();
        let (number, messages) = self.send_request(node, AdminRequest::Raft(request));
        let driver_node = self.running_node(node)?;
        let pending = PendingRequest::Replica { operation, version };
        driver_node.pending.insert(number, pending);
        for mut message in messages {
            message.version = Some(version);
            driver_node
                .inbox
                .push_back((0, InboxItem::PendingMessage(message)));
        }
        Ok(json!({ "op": operation }))
    }

    fn reject_wrong_partition(
        &mut self,
        node: NodeId,
        version: Option<i16>,
        api: ApiKey,
        cluster_id: Option<&str>,
    ) -> Result<Value, Exception> {
        let version = version.unwrap_or_else(|| api.latest_version(&self.setup.rules.raft));
        let error = match cluster_id {
            Some(id) if id != self.setup.cluster_id => Errors::INCONSISTENT_CLUSTER_ID,
            _ => Errors::INVALID_REQUEST,
        };
        let operation = self.next_operation_id();
        let response = Response::failed(api, error);
        let result = results::of_replica(operation, &response, version, &self.setup);
        let item = InboxItem::PrecomputedResponse(result);
        self.running_node(node)?.inbox.push_back((0, item));
        Ok(json!({ "op": operation }))
    }

    /// Sends a client request to a controller, whose thread handles it immediately unless it is paused.
    pub(super) fn send_to_controller(
        &mut self,
        node: NodeId,
        request: ControllerOperation,
    ) -> Result<Value, Exception> {
        self.running_node(node)?;
        if self.process(node).and_then(Node::controller).is_none() {
            return Err(Exception::illegal_argument(format!(
                "node {node} has no controller"
            )));
        }
        let operation = self.next_operation_id();
        let request = request?;
        if let Some(response) = response_to_empty_request(&request) {
            let outcome = results::of_controller(operation, &Ok(response), &self.setup.rules);
            self.driver_node_mut(node)?.unreported.ops.push(outcome);
            return Ok(json!({ "op": operation }));
        }
        let pending = PendingRequest::Controller { operation };
        let (number, messages) = self.send_request(node, AdminRequest::Controller(request));
        for message in messages {
            self.world.deliver(message);
        }
        for message in self.world.take_pending() {
            // An immediate error means that the controller rejected the request before queueing it.
            if let Payload::ControllerReply {
                outcome: Err(error),
                ..
            } = message.payload
            {
                let exception = "org.apache.kafka.common.errors.NotControllerException";
                return Err(Exception::new(exception, error));
            }
        }
        self.driver_node_mut(node)?.pending.insert(number, pending);
        self.drain_controller_events(node)?;
        self.collect_messages(node)?;
        Ok(json!({ "op": operation }))
    }

    /// Sends a request from the simulated admin client. Returns the request number and the undelivered messages.
    fn send_request(&mut self, node: NodeId, request: AdminRequest) -> (u32, Vec<PendingMessage>) {
        let number = self.world.send_admin_request(node, request);
        (number, self.world.take_pending())
    }
}
