//! What an administrator asks for and is told, in the terms of the invariants.

use quorum_controller::request::{
    ConfigChange, ConfigOperation, ConfigResource, Execution, ResourceKind,
};
use quorum_controller::{ControllerRequest, ControllerResponse, RequestError, UpdateFeatures};
use raft::message::{Errors, Request, Response};
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use records::{NodeId, ReplicaKey};

use super::Run;
use super::answers::kind;
use invariants::Observed;
use invariants::observation::{AdminChange, Answer};
use world::{AdminRequest, AdminResponse};

/// Errors after which a change of the voters may still come about.
const SAY_NOTHING: [Errors; 5] = [
    Errors::REQUEST_TIMED_OUT,
    Errors::NOT_LEADER_OR_FOLLOWER,
    Errors::FENCED_LEADER_EPOCH,
    Errors::UNKNOWN_SERVER_ERROR,
    Errors::BROKER_NOT_AVAILABLE,
];

/// Whether a request is carried out, or only checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Purpose {
    Change,
    CheckOnly,
}

fn purpose(execution: Execution) -> Purpose {
    match execution {
        Execution::Apply => Purpose::Change,
        Execution::ValidateOnly => Purpose::CheckOnly,
    }
}

/// The single change for which a request asks; `None` if there are several, or if no invariant knows such a change.
pub(super) fn wish(question: &AdminRequest) -> Option<(AdminChange, Purpose)> {
    match question {
        AdminRequest::Raft(Request::AddRaftVoter(add)) if add.ack_when_committed => {
            let key = ReplicaKey::new(NodeId(add.voter_id), add.voter_directory_id);
            Some((AdminChange::AddVoter(key), Purpose::Change))
        }
        AdminRequest::Raft(Request::RemoveRaftVoter(remove)) => {
            let key = ReplicaKey::new(NodeId(remove.voter_id), remove.voter_directory_id);
            Some((AdminChange::RemoveVoter(key), Purpose::Change))
        }
        AdminRequest::UpdateFeatures(UpdateFeatures { updates, execution }) => {
            let [update] = updates.as_slice() else {
                return None;
            };
            let name = update.feature.clone();
            let is_known = ![KRAFT_VERSION, METADATA_VERSION].contains(&&*name);
            is_known.then_some((
                AdminChange::SetFeature(name, update.level),
                purpose(*execution),
            ))
        }
        AdminRequest::Controller(ControllerRequest::CreateConfiguredTopics(request)) => {
            let [new] = request.topics.as_slice() else {
                return None;
            };
            let wish = AdminChange::CreateTopic(new.topic.name.clone());
            Some((wish, purpose(request.execution)))
        }
        AdminRequest::Controller(ControllerRequest::AlterConfigs(request)) => {
            let [(topic, changes)] = request.resources.as_slice() else {
                return None;
            };
            let [change] = changes.as_slice() else {
                return None;
            };
            config_change(topic, change)
                .filter(|wish| matches!(wish, AdminChange::SetTopicConfig(..)))
                .map(|wish| (wish, purpose(request.execution)))
        }
        AdminRequest::Controller(request) => {
            let wish = match request {
                ControllerRequest::CreateTopics(topics) => match topics.as_slice() {
                    [topic] => AdminChange::CreateTopic(topic.name.clone()),
                    _ => return None,
                },
                ControllerRequest::DeleteTopics(names) => match names.as_slice() {
                    [name] => AdminChange::DeleteTopic(name.clone()),
                    _ => return None,
                },
                ControllerRequest::SetConfigs(change) => match change.values.as_slice() {
                    [(key, value)] if change.resource.kind == ResourceKind::Topic => {
                        let topic = change.resource.name.clone();
                        AdminChange::SetTopicConfig(topic, key.clone(), value.clone())
                    }
                    _ => return None,
                },
                _ => return None,
            };
            Some((wish, Purpose::Change))
        }
        _ => None,
    }
}

/// `None` if the change gives no topic a new value.
fn config_change(resource: &ConfigResource, change: &ConfigChange) -> Option<AdminChange> {
    let (topic, key) = (resource.name.clone(), change.name.clone());
    match change.operation {
        _ if resource.kind != ResourceKind::Topic => None,
        ConfigOperation::Set => Some(AdminChange::SetTopicConfig(
            topic,
            key,
            change.value.clone()?,
        )),
        ConfigOperation::Delete => None,
        _ => Some(AdminChange::EditTopicConfig(topic, key)),
    }
}

/// The changes that a request can cause. Except for its [`wish`], the response does not say which of them happen.
fn possible_changes(question: &AdminRequest) -> Vec<AdminChange> {
    let mut changes = Vec::new();
    match question {
        AdminRequest::UpdateFeatures(UpdateFeatures {
            updates,
            execution: Execution::Apply,
        }) if updates.len() > 1 => {
            changes.extend(
                updates
                    .iter()
                    .map(|it| AdminChange::SetFeature(it.feature.clone(), it.level)),
            );
        }
        AdminRequest::Controller(ControllerRequest::CreateConfiguredTopics(request))
            if request.execution == Execution::Apply =>
        {
            for new in &request.topics {
                let name = &new.topic.name;
                changes.push(AdminChange::CreateTopic(name.clone()));
                changes.extend(new.configs.iter().filter_map(|(key, value)| {
                    Some(AdminChange::SetTopicConfig(
                        name.clone(),
                        key.clone(),
                        value.clone()?,
                    ))
                }));
            }
        }
        AdminRequest::Controller(ControllerRequest::AlterConfigs(request))
            if request.execution == Execution::Apply =>
        {
            for (topic, all) in &request.resources {
                changes.extend(all.iter().filter_map(|it| config_change(topic, it)));
            }
        }
        _ => {}
    }
    changes
}

impl Run {
    /// Sends a request to a node. The journal will contain the response, together with `command`.
    pub fn ask(&mut self, node: NodeId, question: AdminRequest, command: String) {
        let (wish, kind) = (wish(&question), kind(&question));
        let modelled = self.modelled(node, &question);
        let mut possible = possible_changes(&question);
        possible.retain(|change| wish.as_ref().is_none_or(|(wish, _)| wish != change));
        let number = self.send(node, question);
        if let Some((request, server)) = &modelled {
            let now = self.now();
            self.observer_mut().check(
                now,
                node,
                Observed::Requested {
                    number,
                    request,
                    server,
                },
            );
        }
        self.asked.insert(number, (node, command, kind));
        self.last_request = Some(super::answers::LastRequest {
            number: Some(number),
            code: None,
        });
        for wish in &possible {
            let (now, answer) = (self.now(), Answer::SaysNothing);
            self.observer_mut()
                .check(now, node, Observed::Asked { number, wish });
            self.observer_mut()
                .check(now, node, Observed::Answered { number, answer });
        }
        self.report_request(number, node, wish.as_ref());
        self.look(node);
    }

    /// Reports a request to the invariants. What is only checked must never happen, so it counts as refused.
    pub(super) fn report_request(
        &mut self,
        number: u32,
        node: NodeId,
        wish: Option<&(AdminChange, Purpose)>,
    ) {
        let Some((wish, purpose)) = wish else { return };
        let now = self.now();
        let asked = Observed::Asked { number, wish };
        self.observer_mut().check(now, node, asked);
        if *purpose == Purpose::CheckOnly {
            let answer = Answer::Refused;
            let told = Observed::Answered { number, answer };
            self.observer_mut().check(now, node, told);
        }
    }

    /// Reports an answer to the invariants.
    pub(super) fn report_answer(&mut self, number: u32, node: NodeId, told: &AdminResponse) {
        if self.setting().is_strict {
            let (now, response) = (self.now(), &super::admin_model::response(told));
            self.observer_mut()
                .check(now, node, Observed::Responded { number, response });
        }
        if let AdminResponse::Told(features) = told {
            let (epoch, levels) = (features.epoch, &features.levels);
            let told = Observed::ToldFeatures { epoch, levels };
            let now = self.now();
            self.observer_mut().check(now, node, told);
            return;
        }
        let mut answer = meaning(told);
        if answer == Answer::Refused && self.setting().some_join_by_themselves() {
            // A controller may have asked for the same change.
            answer = Answer::SaysNothing;
        }
        let now = self.now();
        let told = Observed::Answered { number, answer };
        self.observer_mut().check(now, node, told);
    }
}

/// The meaning of an answer for the requested change.
fn meaning(answer: &AdminResponse) -> Answer {
    match answer {
        AdminResponse::Raft(
            Response::AddRaftVoter(changed) | Response::RemoveRaftVoter(changed),
        ) => match changed.error_code {
            Errors::NONE => Answer::Confirmed,
            error if SAY_NOTHING.contains(&error) => Answer::SaysNothing,
            _ => Answer::Refused,
        },
        AdminResponse::Features(outcome) | AdminResponse::Controller(outcome) => match outcome {
            Ok(ControllerResponse::Features(results)) => {
                let refused = results.values().any(Result::is_err);
                if refused {
                    Answer::Refused
                } else {
                    Answer::Confirmed
                }
            }
            Ok(response) => match response.first_error() {
                Some(_) => Answer::Refused,
                None => Answer::Confirmed,
            },
            Err(
                RequestError::NotController { .. }
                | RequestError::TimedOut
                | RequestError::Unknown(_),
            ) => Answer::SaysNothing,
            Err(_) => Answer::Refused,
        },
        AdminResponse::Raft(_) | AdminResponse::Told(_) | AdminResponse::Disconnected => {
            Answer::SaysNothing
        }
    }
}

#[cfg(test)]
mod tests {
    use quorum_controller::request::AlterConfigs;

    use super::*;

    #[test]
    fn only_an_edit_of_a_list_excuses_any_value() {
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
            wish(&request(ConfigOperation::Set, Execution::ValidateOnly)),
            Some((
                AdminChange::SetTopicConfig(topic, key, value),
                Purpose::CheckOnly
            ))
        );
    }
}
