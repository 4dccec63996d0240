//! Queries about what is still under way in a world, and about which nodes an injected fault separates.

use determinism::Time;
use node::Payload;
use quorum_controller::ControllerRequest;
use raft::message::{Errors, Request, Response};
use records::NodeId;

use super::World;
use super::event::Event;
use super::pending_message::Delivery;
use super::scheduler::Scheduler;
use crate::{Direction, DnsResult};

/// Whether this is a request that a follower repeats. A leader accepts it as proof that the follower is alive.
pub(super) fn is_follower_request(payload: &Payload) -> bool {
    let Payload::RaftRequest { request, .. } = payload else {
        return false;
    };
    matches!(
        request,
        Request::Fetch(_) | Request::FetchSnapshot(_) | Request::UpdateRaftVoter(_)
    )
}

/// The leader's epoch, if this message is the response to a voter update that the voter will not repeat.
pub(super) fn voter_update_epoch(payload: &Payload) -> Option<i32> {
    let Payload::RaftResponse {
        response: Response::UpdateRaftVoter(response),
        ..
    } = payload
    else {
        return None;
    };
    [Errors::NONE, Errors::UNSUPPORTED_VERSION]
        .contains(&response.error_code)
        .then_some(response.leader_epoch)
}

/// Whether the receiver of this message may change the metadata, or leave `epoch`.
fn may_cause_change(payload: &Payload, epoch: i32) -> bool {
    match payload {
        Payload::RaftRequest { request, .. } => match request {
            Request::Vote(vote) => vote.replica_epoch > epoch,
            Request::BeginQuorumEpoch(begin) => begin.leader_epoch > epoch,
            Request::EndQuorumEpoch(end) => end.leader_epoch >= epoch,
            // Auto-join sets no acknowledgement, and repeats its request for ever if the leader cannot grant it.
            Request::AddRaftVoter(add) => add.ack_when_committed,
            Request::RemoveRaftVoter(_) => true,
            _ => false,
        },
        Payload::Controller { request, .. } => {
            !matches!(**request, ControllerRequest::BrokerHeartbeat(_))
        }
        Payload::Registration { .. } | Payload::UpdateFeatures { .. } => true,
        _ => false,
    }
}

#[doc(hidden)]
impl World {
    /// The delay of a request of this kind under the lasting network faults; `None` if it never arrives.
    pub fn request_delay(&self, from: NodeId, to: NodeId, kind: &str) -> Option<Time> {
        let direction = Direction { from, to };
        let resolves = self.network.dns_result(direction) == DnsResult::Machine(to);
        let delay = self.network.lasting_delay(direction, &[kind]);
        delay.filter(|_| resolves)
    }

    /// The round-trip time of a fetch under the lasting network faults; `None` if it never returns records.
    pub fn fetch_round_trip(&self, follower: NodeId, leader: NodeId) -> Option<Time> {
        let back = Direction {
            from: leader,
            to: follower,
        };
        let kinds = ["fetch-response", "data-fetch-response"];
        let response = self.network.lasting_delay(back, &kinds)?;
        Some(self.request_delay(follower, leader, "fetch-request")? + response)
    }

    /// Whether the node is paused for a limited time.
    pub fn will_resume(&self, id: NodeId) -> bool {
        let (Scheduler::Seeded(scheduler), Some(index)) = (&self.scheduler, self.by_id.get(&id))
        else {
            return false;
        };
        let current = self.machines[*index].pause_generation;
        scheduler.events().any(|scheduled| {
            matches!(scheduled.event, Event::Resume(machine, generation)
                if (machine, generation) == (*index, current))
        })
    }

    /// Whether the leader of `epoch` has accepted an `UpdateRaftVoter` request from the node's current process.
    pub fn has_updated_leader(&self, id: NodeId, epoch: i32) -> bool {
        self.machine(id)
            .is_some_and(|machine| machine.voter_update_epoch == Some(epoch))
    }

    /// Whether the node has yet to respond to an admin request, or to receive a request that may change the metadata or end `epoch`.
    pub fn has_pending_request(&self, id: NodeId, epoch: i32) -> bool {
        self.open_admin_requests().any(|(_, to, _)| to == id)
            || self.messages.iter().any(|message| {
                message.direction.to == id
                    && matches!(&message.content, Delivery::Message(payload)
                        if may_cause_change(payload, epoch))
            })
            || (self.retransmissions.iter())
                .filter_map(|segment| Some((segment.direction, segment.payload()?)))
                .chain(self.clients.unsent())
                .any(|(direction, payload)| {
                    direction.to == id
                        && !self.is_silent(direction)
                        && may_cause_change(payload, epoch)
                })
    }
}
