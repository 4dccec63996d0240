//! Decides whether a retry was refused only because an earlier attempt of the same request had taken effect.
//!
//! The error code alone cannot tell: the topic may have existed all along. So the state before the first attempt is compared too. If another
//! request may have made the change, the refusal stands.

use image::MetadataImage;
use node::NodeView;
use quorum_controller::request::Execution;
use records::NodeId;
use scenario::action::{ClientAction, MetadataRequest, NodeSelector};

use crate::observer::ResponseCode;
use crate::run::{Outcome, Run};

/// What a request changes, if it cannot be repeated without an error.
#[derive(Clone, Debug)]
pub(super) struct Subject {
    part: Part,
    /// The errors with which Kafka refuses the repetition.
    errors: &'static [&'static str],
}

#[derive(Clone, Debug, PartialEq, Eq)]
enum Part {
    Voter(NodeId),
    Controller(NodeId),
    Broker(NodeId),
    Topic(String),
    Leader(String, i32),
    Reassignment(String, i32),
    Credential(String, i8),
}

/// An attempt whose result is unknown, with the state of its subject before it.
#[derive(Clone, Debug)]
pub(super) struct EarlierAttempt {
    subject: Subject,
    before: Option<i64>,
}

impl Subject {
    /// `None` if the request changes nothing, or has the same result when it is repeated.
    pub(super) fn of(request: &ClientAction) -> Option<Self> {
        use MetadataRequest as Metadata;
        let id = |selector| match selector {
            NodeSelector::Number(id) => Some(id),
            _ => None,
        };
        let (part, errors): (_, &[_]) = match request {
            ClientAction::AddVoter(node) => (Part::Voter(id(node.value)?), &["DUPLICATE_VOTER"]),
            ClientAction::RemoveVoter { node, .. } => {
                (Part::Voter(id(node.value)?), &["VOTER_NOT_FOUND"])
            }
            ClientAction::UnregisterController(node) => (
                Part::Controller(id(node.value)?),
                &["CONTROLLER_ID_NOT_REGISTERED"],
            ),
            ClientAction::CreateTopic { name, .. } => {
                (Part::Topic(name.value.clone()), &["TOPIC_ALREADY_EXISTS"])
            }
            ClientAction::DeleteTopic(name) => (
                Part::Topic(name.value.clone()),
                &["UNKNOWN_TOPIC_OR_PARTITION"],
            ),
            ClientAction::Metadata(request) => match request.clone() {
                Metadata::CreateTopic { execution, .. }
                | Metadata::CreatePartitions { execution, .. }
                    if execution == Execution::ValidateOnly =>
                {
                    return None;
                }
                Metadata::CreateTopic { name, .. } => {
                    (Part::Topic(name), &["TOPIC_ALREADY_EXISTS"])
                }
                Metadata::DeleteTopicById(name) => (Part::Topic(name), &["UNKNOWN_TOPIC_ID"]),
                Metadata::CreatePartitions { topic, .. } => {
                    (Part::Topic(topic), &["INVALID_PARTITIONS"])
                }
                Metadata::ElectLeader {
                    topic, partition, ..
                } => (Part::Leader(topic, partition), &["ELECTION_NOT_NEEDED"]),
                Metadata::Reassign {
                    topic,
                    partition,
                    target: None,
                } => (
                    Part::Reassignment(topic, partition),
                    &["NO_REASSIGNMENT_IN_PROGRESS"],
                ),
                Metadata::AlterCredential {
                    user,
                    mechanism,
                    iterations: None,
                } => (Part::Credential(user, mechanism), &["RESOURCE_NOT_FOUND"]),
                Metadata::RegisterBroker { broker, .. } => {
                    (Part::Broker(broker), &["DUPLICATE_BROKER_REGISTRATION"])
                }
                Metadata::UnregisterBroker(broker) => {
                    (Part::Broker(broker), &["BROKER_ID_NOT_REGISTERED"])
                }
                _ => return None,
            },
            _ => return None,
        };
        Some(Subject { part, errors })
    }

    pub(super) fn before_attempt(self, run: &Run) -> EarlierAttempt {
        let leader = run.leading_process();
        EarlierAttempt {
            before: leader.and_then(|node| self.part.state(node, node.newest_image())),
            subject: self,
        }
    }
}

impl Part {
    /// A number that the request changes; `None` if the part does not exist.
    fn state(&self, node: NodeView<'_>, image: &MetadataImage) -> Option<i64> {
        let partition = |topic, index: &i32| image.topics().by_name(topic)?.partition(*index);
        match self {
            Part::Voter(id) => node.voters().voter(*id).map(|_| 0),
            Part::Controller(id) => image.cluster().controller(*id).map(|_| 0),
            Part::Broker(id) => Some(image.cluster().broker(*id)?.broker_epoch),
            Part::Topic(name) => Some(image.topics().by_name(name)?.partitions().count() as i64),
            Part::Leader(topic, index) => Some(partition(topic, index)?.leader.into()),
            Part::Reassignment(topic, index) => {
                let record = partition(topic, index)?;
                Some((record.adding_replicas.len() + record.removing_replicas.len()) as i64)
            }
            Part::Credential(user, mechanism) => image.scram().has(*mechanism, user).then_some(0),
        }
    }
}

impl EarlierAttempt {
    /// The outcome of the request, if a retry got this code. `None` if the earlier change may be there, but is not committed yet.
    pub(super) fn outcome_of_retry(&self, run: &Run, code: ResponseCode) -> Option<Outcome> {
        let Subject { part, errors } = &self.subject;
        let mut rivals = run
            .rival_requests()
            .flat_map(ClientAction::items)
            .filter_map(Subject::of);
        if !errors.contains(&code.name) || rivals.any(|rival| rival.part == *part) {
            return Some(Outcome::Response(code));
        }
        let node = run.active_process().filter(|node| node.has_loaded())?;
        let [newest, committed] =
            [node.newest_image(), node.image()].map(|image| part.state(node, image));
        (newest == committed).then_some(if committed == self.before {
            Outcome::Response(code)
        } else {
            Outcome::AlreadyDone
        })
    }
}
