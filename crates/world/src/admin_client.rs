//! The simulated admin client, which sends requests to nodes and collects the responses.

use node::{Connection, Destination, Payload, RequestId};
use protocol::delivery::Wire;
use protocol::transit;
use quorum_controller::ControllerRequest;
use records::NodeId;

use super::World;
use super::administrator::{ADMINISTRATOR, AdminRequest, AdminResponse, BROKER_REQUEST_BASE};
use super::controller_traffic::ControllerMessage;
use super::pending_message::{Delivery, Envelope};

impl World {
    /// Sends an admin request, using the receiver's Kafka release as the client version. Returns the request number.
    pub fn send_admin_request(&mut self, to: NodeId, admin_request: AdminRequest) -> u32 {
        self.administrator.request_count += 1;
        self.send_with_number(to, admin_request, self.administrator.request_count)
    }

    /// The number that [`Self::send_admin_request`] returns next.
    pub fn next_request_number(&self) -> u32 {
        self.administrator.request_count + 1
    }

    /// Sends a request on behalf of a broker that has no simulated machine. The request does not count as a pending admin request.
    pub fn send_broker_request(&mut self, to: NodeId, request: ControllerRequest) -> u32 {
        self.administrator.broker_request_count += 1;
        let number = BROKER_REQUEST_BASE + self.administrator.broker_request_count;
        self.send_with_number(to, AdminRequest::Controller(request), number)
    }

    fn send_with_number(&mut self, to: NodeId, admin_request: AdminRequest, number: u32) -> u32 {
        let payload = match admin_request {
            AdminRequest::Raft(request) => Payload::RaftRequest {
                correlation_id: number.cast_signed(),
                request,
            },
            AdminRequest::UpdateFeatures(update) => Payload::UpdateFeatures { number, update },
            AdminRequest::Features => Payload::api_versions_request(number),
            AdminRequest::Controller(request) => Payload::Controller {
                number,
                request: Box::new(request),
            },
        };
        self.hash_event("ask", to);
        if let Some(rules) = self.machine(to).map(|machine| machine.rules.clone()) {
            self.send(ADMINISTRATOR, rules, Destination::Node(to), payload);
        }
        number
    }

    /// Takes the responses received since the last call, each with its request number, in order of arrival.
    pub fn take_admin_responses(&mut self) -> Vec<(u32, AdminResponse)> {
        std::mem::take(&mut self.administrator.responses)
    }

    pub fn pending_admin_requests(&self) -> u32 {
        self.administrator.request_count - self.administrator.response_count
    }

    /// The connection, the receiver and the number of each admin request that can still get a response.
    pub(super) fn open_admin_requests(&self) -> impl Iterator<Item = (Connection, NodeId, u32)> {
        self.in_flight
            .requests_from(ADMINISTRATOR)
            .map(|(connection, to, request)| (connection, to, request_number(request)))
            .filter(|(.., number)| *number < BROKER_REQUEST_BASE)
    }

    /// Closes the connection of an admin request that has no response yet, as a client does after its request timeout. The request
    /// can still take effect, and its response is [`AdminResponse::Disconnected`].
    #[doc(hidden)]
    pub fn abandon_admin_request(&mut self, number: u32) {
        let open = self.open_admin_requests().find(|open| open.2 == number);
        if let Some((connection, ..)) = open {
            self.in_flight.close(connection);
        }
        self.hash_event("abandon", ADMINISTRATOR);
        let administrator = &mut self.administrator;
        administrator.response_count += 1;
        administrator
            .responses
            .push((number, AdminResponse::Disconnected));
    }

    pub(super) fn receive_admin_response(&mut self, message_key: u32) {
        let Envelope {
            direction,
            connection,
            sender_rules,
            content,
            ..
        } = self.messages.remove(message_key);
        if !self.in_flight.close(connection) {
            return;
        }
        self.hash_event("answer", direction.from);
        let response = match content {
            Delivery::Failed(request, _) => {
                Some((request_number(request), AdminResponse::Disconnected))
            }
            Delivery::Signal(_) => None,
            Delivery::Message(payload) => {
                payload.digest(&mut self.digest);
                let rules = &*sender_rules;
                let decoded = match self.wire {
                    Wire::Off => Ok(payload),
                    Wire::On => transit::round_trip(payload, rules, rules),
                };
                match decoded {
                    Ok(payload) => to_admin_response(payload),
                    Err(error) => {
                        self.wire_faults.push(error.to_string());
                        return;
                    }
                }
            }
        };
        let is_for_broker = matches!(response, Some((BROKER_REQUEST_BASE.., _)));
        self.administrator.response_count += u32::from(!is_for_broker);
        self.administrator.responses.extend(response);
    }
}

fn to_admin_response(payload: Payload) -> Option<(u32, AdminResponse)> {
    match payload {
        Payload::RaftResponse {
            correlation_id,
            response,
        } => Some((
            correlation_id.cast_unsigned(),
            AdminResponse::Raft(response),
        )),
        Payload::UpdateFeaturesReply { number, outcome } => {
            Some((number, AdminResponse::Features(outcome)))
        }
        // `AdminResponse::Told` lists the finalized features; `AdminResponse::Features` is the result of an update.
        Payload::Features { number, features } => Some((number, AdminResponse::Told(features))),
        Payload::ControllerReply { number, outcome } => {
            Some((number, AdminResponse::Controller(outcome)))
        }
        Payload::RegistrationReply { .. }
        | Payload::RaftRequest { .. }
        | Payload::Registration { .. }
        | Payload::UpdateFeatures { .. }
        | Payload::AskForFeatures { .. }
        | Payload::Controller { .. } => None,
    }
}

fn request_number(request: RequestId) -> u32 {
    match request {
        RequestId::Raft(correlation_id) => correlation_id.cast_unsigned(),
        RequestId::Registration(number)
        | RequestId::Features(number)
        | RequestId::Controller(number) => number,
    }
}

#[doc(hidden)]
impl World {
    /// Begins to record the messages for [`Self::take_controller_messages`].
    pub fn record_controller_messages(&mut self) {
        self.controller_traffic.0.get_or_insert_default();
    }

    /// Takes the requests that have reached a controller since the last call, and the responses that controllers have sent.
    #[inline]
    pub fn take_controller_messages(&mut self) -> Vec<ControllerMessage> {
        self.controller_traffic
            .0
            .as_mut()
            .map_or_default(std::mem::take)
    }
}
