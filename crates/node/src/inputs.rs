//! Queues incoming messages and connection failures for the threads of a [`Node`].

use determinism::Time;
use quorum_controller::{ControllerRequest, RequestError};
use raft::message::{Errors, Inbound, InboundRequest, Request, Response};
use releases::mutant; // `mutant!` is true if a test has injected that bug.

use crate::requester::{ControllerRequester, RaftRequester};
use crate::{Destination, Node, Payload, RequestId, Sender, Versions};

impl Node {
    /// Passes an incoming message to the component that handles it.
    pub fn deliver(&mut self, now: Time, sender: Sender<'_>, payload: Payload) {
        let requester = |request| ControllerRequester::new(sender, request);
        match payload {
            Payload::RaftRequest {
                correlation_id,
                request,
            } => {
                let requester = RaftRequester::new(sender, correlation_id);
                self.receive_request(now, requester, sender.versions, request);
            }
            Payload::RaftResponse {
                correlation_id,
                response,
            } => self.handle_response(now, correlation_id, response),
            Payload::Registration {
                number,
                registration,
            } => {
                let request = ControllerRequest::RegisterController(*registration);
                self.submit_to_controller(now, requester(RequestId::Registration(number)), request);
            }
            Payload::UpdateFeatures { number, update } => {
                let request = ControllerRequest::UpdateFeatures(update);
                self.submit_to_controller(now, requester(RequestId::Features(number)), request);
            }
            Payload::Controller { number, request } => {
                self.submit_to_controller(now, requester(RequestId::Controller(number)), *request);
            }
            // An admin client's `describeFeatures` call.
            Payload::AskForFeatures { number } => {
                let (node, connection) = (sender.node, sender.connection);
                let features = self.finalized_features();
                let response = Payload::Features { number, features };
                self.outbox
                    .push_back((Destination::Answer { node, connection }, response));
            }
            // Only admin clients expect these responses, so a server ignores them.
            Payload::UpdateFeaturesReply { .. } | Payload::Features { .. } => {}
            Payload::ControllerReply { number, outcome } => {
                if let Some(broker) = self.broker_mut() {
                    broker.on_response(now, number, Some(&outcome));
                }
            }
            Payload::RegistrationReply { number, outcome } => {
                if let Some(registrar) = self.registrar_mut() {
                    registrar.on_response(now, number, Some(&outcome));
                }
            }
        }
    }

    fn submit_to_controller(
        &mut self,
        now: Time,
        requester: ControllerRequester,
        request: ControllerRequest,
    ) {
        let result = match &mut self.listeners.controller {
            Some(controller) => controller.handle_request(now, request),
            None => Err(RequestError::NotController { active: None }),
        };
        match result {
            Ok(id) => {
                self.controller_requesters.insert(id, requester);
            }
            Err(error) => self.outbox.extend(requester.respond(Err(error))),
        }
    }

    fn receive_request(
        &mut self,
        now: Time,
        requester: RaftRequester,
        versions: Versions<'_>,
        request: Request,
    ) {
        let api = request.api();
        if self.rules.raft.api_versions.versions(api.code()).is_none() {
            // The receiver lacks this API. In Kafka, the sender's network client synthesizes this error response.
            self.outbox.push_back(requester.unsupported_version(api));
            return;
        }
        let api_version = match versions {
            Versions::Newest(rules) => {
                let is_too_new = mutant!(self.rules, RequestVersionTooNew);
                let version = api.common_version(&self.rules.raft, rules) + i16::from(is_too_new);
                if !self.request_versions.contains(&(api, version)) {
                    self.request_versions.push((api, version));
                }
                version
            }
            Versions::Exactly(version) => version,
        };
        let Ok(request) = request.at_version(api_version) else {
            self.outbox.push_back(requester.unsupported_version(api));
            return;
        };
        let token = self.next_token;
        self.next_token += 1;
        self.raft_requesters.insert(token, requester);
        let listener_name = self.config.controller_listener();
        let inbound = InboundRequest {
            token,
            listener_name,
            api_version,
            request,
        };
        self.inbound.push_back((now, Inbound::Request(inbound)));
    }

    /// Handles a request that will get no response. For a raft request, raft receives a synthetic response with `error`.
    pub fn request_failed(&mut self, now: Time, request: RequestId, error: Errors) {
        match request {
            RequestId::Raft(correlation_id) => {
                if let Some((_, api)) = self.in_flight.get(&correlation_id) {
                    let response = Response::failed(*api, error);
                    self.handle_response(now, correlation_id, response);
                }
            }
            RequestId::Registration(number) => {
                if let Some(registrar) = self.registrar_mut() {
                    registrar.on_response(now, number, None);
                }
            }
            RequestId::Controller(number) => {
                if let Some(broker) = self.broker_mut() {
                    broker.on_response(now, number, None);
                }
            }
            RequestId::Features(_) => {}
        }
    }

    fn handle_response(&mut self, now: Time, correlation_id: i32, response: Response) {
        if let Some((source, _)) = self.in_flight.remove(&correlation_id) {
            let inbound = Inbound::Response {
                source,
                correlation_id,
                response,
            };
            self.inbound.push_back((now, inbound));
        }
    }
}
