//! Carries the requests of an administrator to a node, and the responses back.

use node::{Destination, Payload, RequestId};
use records::NodeId;

use super::World;
use super::administrator::{ADMINISTRATOR, AdminRequest, AdminResponse};
use super::pending_message::{Carried, Envelope};
use super::wire::Wire;
use protocol::transit;

/// Sends requests like the tools of an administrator.
impl World {
    /// Sends a request to a node, with tools of the same release. Returns its number, which the response also has.
    pub fn ask(&mut self, to: NodeId, question: AdminRequest) -> u32 {
        self.administrator.asked += 1;
        let number = self.administrator.asked;
        let payload = match question {
            AdminRequest::Raft(request) => Payload::RaftRequest {
                correlation_id: number.cast_signed(),
                request,
            },
            AdminRequest::UpdateFeatures(update) => Payload::UpdateFeatures { number, update },
            AdminRequest::Features => Payload::AskForFeatures { number },
            AdminRequest::Controller(request) => Payload::Controller {
                number,
                request: Box::new(request),
            },
        };
        self.note("ask", to);
        if let Some(rules) = self.machine(to).map(|machine| machine.rules.clone()) {
            self.send(ADMINISTRATOR, rules, Destination::Node(to), payload);
        }
        number
    }

    /// The new responses since the last call, in the order of arrival.
    pub fn take_answers(&mut self) -> Vec<(u32, AdminResponse)> {
        std::mem::take(&mut self.administrator.answers)
    }

    /// Number of requests without a response.
    pub fn unanswered(&self) -> u32 {
        self.administrator.asked - self.administrator.answered
    }

    /// A response reaches the administrator.
    pub(super) fn answer_arrives(&mut self, message: u32) {
        let Envelope {
            direction,
            connection,
            sender,
            content,
            ..
        } = self.messages.remove(message);
        if !self.in_flight.close(connection) {
            return;
        }
        self.note("answer", direction.from);
        let answer = match content {
            Carried::Failed(request, _) => Some((number_of(request), AdminResponse::Disconnected)),
            Carried::Message(payload) => {
                payload.digest(&mut self.digest);
                let rules = &*sender;
                let carried = match self.wire {
                    Wire::Off => Ok(payload),
                    Wire::On => transit::through_bytes(payload, rules, rules),
                };
                match carried {
                    Ok(payload) => answer_of(payload),
                    Err(fault) => {
                        self.wire_faults.push(fault.to_string());
                        return;
                    }
                }
            }
        };
        self.administrator.answered += 1;
        self.administrator.answers.extend(answer);
    }
}

fn answer_of(payload: Payload) -> Option<(u32, AdminResponse)> {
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

fn number_of(request: RequestId) -> u32 {
    match request {
        RequestId::Raft(correlation_id) => correlation_id.cast_unsigned(),
        RequestId::Registration(number)
        | RequestId::Features(number)
        | RequestId::Controller(number) => number,
    }
}
