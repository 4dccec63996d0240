//! Converts admin requests and responses to the types of the reference model that the invariants use.

use std::collections::BTreeSet;

use image::MetadataImage;
use invariants::admin_model::{self as model, Server};
use quorum_controller::request::{BrokerRegistration, Execution, UpgradeType};
use quorum_controller::{ControllerRequest, UpdateFeatures};
use raft::message::{DescribeQuorumResponse, Errors, Request, Response};
use records::feature::KRAFT_VERSION;
use records::{NodeId, ReplicaKey};
use world::{AdminRequest, AdminResponse};

use super::Run;

impl Run {
    /// Converts a request and its receiver for the reference model; `None` unless the run is strict and the model covers it.
    pub(super) fn model_request(
        &mut self,
        node: NodeId,
        admin_request: &AdminRequest,
    ) -> Option<(model::Request, Server)> {
        if !self.spec.is_strict {
            return None;
        }
        if *admin_request == AdminRequest::Controller(ControllerRequest::MeetBug) {
            self.observer.record_injected_error(node);
        }
        let process = self.process(node)?;
        if let AdminRequest::Controller(ControllerRequest::RegisterBroker(broker)) = admin_request
            && !has_own_directories(broker, process.newest_image())
        {
            return None;
        }
        let config = process.config().server();
        let mut server = Server::new(node, process.rules().release);
        server.static_voters = config.quorum_voters.iter().map(|(id, _)| *id).collect();
        server.static_voters.sort_unstable();
        let property = |key: &str| config.lines.get(key).map_or("", |value| value.trim());
        server.replication_factor = property("default.replication.factor").parse().unwrap_or(1);
        server.min_insync_replicas = property("min.insync.replicas").parse().unwrap_or(1);
        server.supported_configs = releases::SupportedConfigs::from_rules(process.rules());
        server.kraft_version_record = process.rules().controller.kraft_version_feature_record;
        server.unstable_feature_versions = config.unstable_feature_versions;
        if let AdminRequest::Raft(Request::AddRaftVoter(add)) = admin_request {
            let listener = process.config().controller_listener();
            let new_voter = self.machine(NodeId(add.voter_id));
            server.new_voter_lacks_endpoint = add.listeners.address(&listener).is_none();
            server.new_voter_is_too_old = new_voter
                .is_some_and(|machine| machine.rules().features.feature(KRAFT_VERSION).is_none());
        }
        // Also true on Kafka's jars without any broker process, because a real controller expires broker sessions regardless.
        server.has_live_brokers = self.has_real_node()
            || !self.spec.brokers.is_empty()
            || !self.machineless_brokers.all.is_empty();
        // A deposed leader's `DescribeQuorum` response is stale, so it is not compared with the model.
        let is_stale = self
            .last_processes()
            .any(|other| other.epoch() > process.epoch());
        let request = convert_request(admin_request)
            .filter(|request| !(is_stale && *request == model::Request::DescribeQuorum))?;
        Some((request, server))
    }
}

/// Whether a registration has directories, each with an ordinary id that occurs nowhere else. Only LIN-3 judges other registrations.
fn has_own_directories(broker: &BrokerRegistration, image: &MetadataImage) -> bool {
    let brokers = image.cluster().brokers();
    let others = brokers.filter(|other| other.broker_id != broker.broker_id.0);
    let mut taken: BTreeSet<_> = others.flat_map(|other| &other.log_dirs).collect();
    let is_own = |id| taken.insert(id) && !id.is_reserved();
    !broker.log_dirs.is_empty() && broker.log_dirs.iter().all(is_own)
}

fn convert_request(admin_request: &AdminRequest) -> Option<model::Request> {
    Some(match admin_request {
        AdminRequest::Raft(Request::AddRaftVoter(add)) => model::Request::AddVoter(
            ReplicaKey::new(NodeId(add.voter_id), add.voter_directory_id),
        ),
        AdminRequest::Raft(Request::RemoveRaftVoter(remove)) => model::Request::RemoveVoter(
            ReplicaKey::new(NodeId(remove.voter_id), remove.voter_directory_id),
        ),
        AdminRequest::Raft(Request::DescribeQuorum) => model::Request::DescribeQuorum,
        AdminRequest::UpdateFeatures(UpdateFeatures { updates, execution }) => {
            let levels = updates
                .iter()
                .map(|update| (update.feature.clone(), update.level));
            let mut types = updates.iter().map(|update| update.upgrade_type);
            model::Request::UpdateFeatures {
                levels: levels.collect(),
                is_upgrade: types.all(|kind| kind == UpgradeType::Upgrade),
                is_dry_run: *execution == Execution::ValidateOnly,
            }
        }
        AdminRequest::Controller(request) => return convert_controller_request(request),
        AdminRequest::Raft(_) | AdminRequest::Features => return None,
    })
}

fn convert_controller_request(request: &ControllerRequest) -> Option<model::Request> {
    Some(match request {
        ControllerRequest::UnregisterController(id) => model::Request::UnregisterController(*id),
        ControllerRequest::CreateConfiguredTopics(_) | ControllerRequest::AlterConfigs(_) => {
            model::Request::Controller(request.clone())
        }
        ControllerRequest::DeleteTopics(names) if names.len() == 1 => {
            model::Request::DeleteTopic(names[0].clone())
        }
        ControllerRequest::RegisterBroker(broker) => model::Request::RegisterBroker {
            id: broker.broker_id,
            features: broker.features.iter().cloned().collect(),
        },
        ControllerRequest::BrokerHeartbeat(heartbeat) => model::Request::Heartbeat {
            id: heartbeat.broker_id,
            epoch: heartbeat.broker_epoch,
        },
        _ => return None,
    })
}

/// A disconnect, and the response to `describe-features` (`Told`), which the model does not cover, count as missing.
pub(super) fn convert_response(response: &AdminResponse) -> model::Response {
    match response {
        AdminResponse::Disconnected | AdminResponse::Told(_) => model::Response::Missing,
        AdminResponse::Raft(Response::DescribeQuorum(DescribeQuorumResponse {
            partition: Some(quorum),
            ..
        })) if quorum.error_code == Errors::NONE => {
            let voters = quorum.current_voters.iter();
            model::Response::Quorum {
                leader: NodeId(quorum.leader_id),
                high_watermark: quorum.high_watermark,
                voters: voters.map(|voter| voter.replica.id).collect(),
            }
        }
        _ => model::Response::Code(super::responses::first_error_code(response)),
    }
}
