//! Extracts the changes from admin requests and classifies the responses, for invariant LIN-1 (linearizability).

use invariants::observation::{AdminChange, AdminOutcome};
use quorum_controller::request::{
    ConfigChange, ConfigOperation, ConfigResource, Execution, ResourceKind,
};
use quorum_controller::{ControllerRequest, RequestError, UpdateFeatures};
use raft::message::{Request, Response};
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::{NodeId, ReplicaKey};
use world::{AdminRequest, AdminResponse};

/// The change that a request makes; `None` if it makes several, or if LIN-1 does not model the change.
pub(super) fn single_change(admin_request: &AdminRequest) -> Option<(AdminChange, Execution)> {
    match admin_request {
        AdminRequest::Raft(Request::AddRaftVoter(add)) if add.ack_when_committed => {
            let key = ReplicaKey::new(NodeId(add.voter_id), add.voter_directory_id);
            Some((AdminChange::AddVoter(key), Execution::Apply))
        }
        AdminRequest::Raft(Request::RemoveRaftVoter(remove)) => {
            let key = ReplicaKey::new(NodeId(remove.voter_id), remove.voter_directory_id);
            Some((AdminChange::RemoveVoter(key), Execution::Apply))
        }
        AdminRequest::UpdateFeatures(UpdateFeatures { updates, execution }) => {
            let [update] = updates.as_slice() else {
                return None;
            };
            let name = update.feature.clone();
            let is_modelled = ![KRAFT_VERSION, METADATA_VERSION].contains(&&*name);
            is_modelled.then_some((AdminChange::SetFeature(name, update.level), *execution))
        }
        AdminRequest::Controller(ControllerRequest::CreateConfiguredTopics(request)) => {
            let [new_topic] = request.topics.as_slice() else {
                return None;
            };
            let change = AdminChange::CreateTopic(new_topic.topic.name.clone());
            Some((change, request.execution))
        }
        AdminRequest::Controller(ControllerRequest::AlterConfigs(request)) => {
            let [(resource, changes)] = request.resources.as_slice() else {
                return None;
            };
            let [change] = changes.as_slice() else {
                return None;
            };
            config_change(resource, change)
                .filter(|change| matches!(change, AdminChange::SetTopicConfig(..)))
                .map(|change| (change, request.execution))
        }
        AdminRequest::Controller(ControllerRequest::DeleteTopics(names)) => match &names[..] {
            [name] => Some((AdminChange::DeleteTopic(name.clone()), Execution::Apply)),
            _ => None,
        },
        _ => None,
    }
}

/// Converts a config change. `None` for a deletion, a `Set` without a value, or a resource that is not a topic.
fn config_change(resource: &ConfigResource, change: &ConfigChange) -> Option<AdminChange> {
    let (topic, key) = (resource.name.clone(), change.name.clone());
    let value = change.value.clone();
    match change.operation {
        _ if resource.kind != ResourceKind::Topic => None,
        ConfigOperation::Set => Some(AdminChange::SetTopicConfig(topic, key, value?)),
        ConfigOperation::Delete => None,
        _ => Some(AdminChange::EditTopicConfig(topic, key)),
    }
}

/// The changes that a request may make if it creates topics, alters configs, or has several topics or features; empty for other requests.
pub(super) fn possible_changes(admin_request: &AdminRequest) -> Vec<AdminChange> {
    let mut changes = Vec::new();
    match admin_request {
        AdminRequest::UpdateFeatures(UpdateFeatures {
            updates,
            execution: Execution::Apply,
        }) if updates.len() > 1 => {
            for update in updates {
                let name = update.feature.clone();
                changes.push(AdminChange::SetFeature(name, update.level));
            }
        }
        AdminRequest::Controller(ControllerRequest::CreateConfiguredTopics(request))
            if request.execution == Execution::Apply =>
        {
            for new_topic in &request.topics {
                let name = &new_topic.topic.name;
                changes.push(AdminChange::CreateTopic(name.clone()));
                for (key, value) in new_topic.configs.clone() {
                    let set = |value| AdminChange::SetTopicConfig(name.clone(), key, value);
                    changes.extend(value.map(set));
                }
            }
        }
        AdminRequest::Controller(ControllerRequest::AlterConfigs(request))
            if request.execution == Execution::Apply =>
        {
            for (resource, edits) in &request.resources {
                let convert = |change| config_change(resource, change);
                changes.extend(edits.iter().filter_map(convert));
            }
        }
        AdminRequest::Controller(ControllerRequest::DeleteTopics(names)) => {
            changes.extend(names.iter().cloned().map(AdminChange::DeleteTopic));
        }
        _ => {}
    }
    changes
}

/// What a response implies about the requested change. `Told`, the response to `describe-features`, implies nothing.
pub(super) fn classify_response(response: &AdminResponse) -> AdminOutcome {
    match response {
        AdminResponse::Raft(
            Response::AddRaftVoter(changed) | Response::RemoveRaftVoter(changed),
        ) => AdminOutcome::from_code(changed.error_code),
        AdminResponse::Features(outcome) | AdminResponse::Controller(outcome) => match outcome {
            Ok(_) if world::controller_error(outcome).is_none() => AdminOutcome::Confirmed,
            Err(
                RequestError::NotController { .. }
                | RequestError::TimedOut
                | RequestError::Unknown(_),
            ) => AdminOutcome::Inconclusive,
            _ => AdminOutcome::Refused,
        },
        AdminResponse::Raft(_) | AdminResponse::Told(_) | AdminResponse::Disconnected => {
            AdminOutcome::Inconclusive
        }
    }
}

#[cfg(test)]
mod tests {
    use quorum_controller::request::AlterConfigs;

    use super::*;

    #[test]
    fn config_operations_map_to_admin_changes() {
        let request = |operation, execution| {
            let topic = ConfigResource {
                kind: ResourceKind::Topic,
                name: "t".to_owned(),
            };
            let change = ConfigChange::new("k".to_owned(), operation, Some("v".to_owned()));
            let request = AlterConfigs::new(vec![(topic, vec![change])], execution);
            AdminRequest::Controller(ControllerRequest::AlterConfigs(request))
        };
        let [topic, key, value] = ["t", "k", "v"].map(str::to_owned);
        assert_eq!(
            possible_changes(&request(ConfigOperation::Append, Execution::Apply)),
            [AdminChange::EditTopicConfig(topic.clone(), key.clone())]
        );
        assert_eq!(
            possible_changes(&request(ConfigOperation::Delete, Execution::Apply)),
            []
        );
        assert_eq!(
            single_change(&request(ConfigOperation::Set, Execution::ValidateOnly)),
            Some((
                AdminChange::SetTopicConfig(topic, key, value),
                Execution::ValidateOnly
            ))
        );
    }
}
