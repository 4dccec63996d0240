//! Requests and responses in the terms of the reference model.

use invariants::admin_model::{self as model, Server};
use node::error_code;
use quorum_controller::request::{Execution, ResourceKind, UpgradeType};
use quorum_controller::{ControllerRequest, ControllerResponse};
use raft::message::{Errors, Request, Response};
use records::{NodeId, ReplicaKey};
use world::{AdminRequest, AdminResponse};

use super::Run;

impl Run {
    /// In a strict run: the request, if the model knows it, and its receiver.
    pub(super) fn modelled(
        &mut self,
        node: NodeId,
        question: &AdminRequest,
    ) -> Option<(model::Request, Server)> {
        self.observer_mut().causes_mut(node)?.has_met_bug |=
            *question == AdminRequest::Controller(ControllerRequest::MeetBug);
        let process = self.world().machine(node)?.node()?;
        let config = process.config().server();
        let mut server = Server::new(node, process.rules().release);
        server.static_voters = config.quorum_voters.iter().map(|(id, _)| *id).collect();
        server.static_voters.sort_unstable();
        server.replication_factor = config
            .lines
            .get("default.replication.factor")
            .and_then(|value| value.trim().parse().ok())
            .unwrap_or(1);
        server.has_live_brokers =
            !self.setting().brokers.is_empty() || !self.registered.all.is_empty();
        // A deposed leader describes the quorum as it last knew it.
        let is_stale = self
            .world()
            .machines()
            .filter_map(world::Machine::last_node)
            .any(|other| other.epoch() > process.epoch());
        let request = request(question)
            .filter(|request| !(is_stale && *request == model::Request::DescribeQuorum))?;
        Some((request, server))
    }
}

fn request(question: &AdminRequest) -> Option<model::Request> {
    Some(match question {
        AdminRequest::Raft(Request::AddRaftVoter(add)) => model::Request::AddVoter(
            ReplicaKey::new(NodeId(add.voter_id), add.voter_directory_id),
        ),
        AdminRequest::Raft(Request::RemoveRaftVoter(gone)) => model::Request::RemoveVoter(
            ReplicaKey::new(NodeId(gone.voter_id), gone.voter_directory_id),
        ),
        AdminRequest::Raft(Request::DescribeQuorum) => model::Request::DescribeQuorum,
        AdminRequest::UpdateFeatures(update) => model::Request::UpdateFeatures {
            levels: update
                .updates
                .iter()
                .map(|one| (one.feature.clone(), one.level))
                .collect(),
            is_upgrade: update
                .updates
                .iter()
                .all(|one| one.upgrade_type == UpgradeType::Upgrade),
            is_dry_run: update.execution == Execution::ValidateOnly,
        },
        AdminRequest::Controller(request) => return controller_request(request),
        AdminRequest::Raft(_) | AdminRequest::Features => return None,
    })
}

fn controller_request(request: &ControllerRequest) -> Option<model::Request> {
    Some(match request {
        ControllerRequest::UnregisterController(id) => model::Request::UnregisterController(*id),
        ControllerRequest::CreateTopics(topics) => {
            let topic = topics.first()?;
            model::Request::CreateTopic {
                name: topic.name.clone(),
                partitions: topic.partitions,
            }
        }
        ControllerRequest::DeleteTopics(names) => {
            model::Request::DeleteTopic(names.first()?.clone())
        }
        ControllerRequest::SetConfigs(change) if change.resource.kind == ResourceKind::Topic => {
            let (key, value) = change.values.first()?.clone();
            model::Request::SetTopicConfig {
                topic: change.resource.name.clone(),
                key,
                value,
            }
        }
        ControllerRequest::RegisterBroker(broker) if !broker.log_dirs.is_empty() => {
            model::Request::RegisterBroker {
                id: broker.broker_id,
                features: broker
                    .features
                    .iter()
                    .map(|(name, range)| (name.clone(), *range))
                    .collect(),
            }
        }
        ControllerRequest::BrokerHeartbeat(beat) => model::Request::Heartbeat {
            id: beat.broker_id,
            epoch: beat.broker_epoch,
        },
        _ => return None,
    })
}

pub(super) fn response(answer: &AdminResponse) -> model::Response {
    model::Response::Code(match answer {
        AdminResponse::Disconnected | AdminResponse::Told(_) => return model::Response::Missing,
        AdminResponse::Raft(Response::DescribeQuorum(response)) => match &response.partition {
            Some(quorum) if quorum.error_code == Errors::NONE => {
                let voters = quorum
                    .current_voters
                    .iter()
                    .map(|voter| voter.replica.id)
                    .collect();
                return model::Response::Quorum {
                    leader: NodeId(quorum.leader_id),
                    high_watermark: quorum.high_watermark,
                    voters,
                };
            }
            Some(quorum) => quorum.error_code,
            None => response.error_code,
        },
        AdminResponse::Raft(response) => response.top_level_error(),
        AdminResponse::Features(outcome) | AdminResponse::Controller(outcome) => match outcome {
            Ok(ControllerResponse::Features(results)) => results
                .values()
                .find_map(|result| result.as_ref().err())
                .map_or(Errors::NONE, error_code),
            Ok(response) => response
                .first_error()
                .map_or(Errors::NONE, |error| Errors(error.error.code())),
            Err(error) => error_code(error),
        },
    })
}
