//! Decides whether a retry was refused only because an earlier attempt of the same request had taken effect.
//!
//! The error code alone cannot tell: the topic may have existed all along. So the state before the first attempt is compared too. If another
//! request may have made the change, the refusal stands. Each item of a request is judged by itself.

use image::MetadataImage;
use node::NodeView;
use quorum_controller::request::Execution;
use records::NodeId;
use scenario::action::{ClientAction, MetadataRequest, NodeSelector};

use crate::observer::ResponseCode;
use crate::run::{ItemKey, Outcome, Run};

/// What an item of a request changes, if it cannot be repeated without an error.
#[derive(Clone, Debug)]
struct Subject {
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

/// An attempt whose result is unknown.
#[derive(Clone, Debug)]
pub(super) struct EarlierAttempt {
    /// Each subject, with its state before the attempt.
    subjects: Vec<(Subject, Option<i64>)>,
    has_several_items: bool,
}

impl Subject {
    /// `None` if the request changes nothing, or has the same result when it is repeated.
    fn of(request: &ClientAction) -> Option<Self> {
        use MetadataRequest as Metadata;
        let id = |selector| match selector {
            NodeSelector::Number(id) => Some(id),
            _ => None,
        };
        let (part, errors): (_, &[_]) = match request {
            ClientAction::AddVoter(node) | ClientAction::AddVoterWithDirectory { node, .. } => {
                (Part::Voter(id(node.value)?), &["DUPLICATE_VOTER"])
            }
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

    /// Whether the subject was changed from `before` by an earlier attempt, and is refused for that reason. `None` if the change may
    /// be there, but is not committed yet.
    fn is_own_change(&self, before: Option<i64>, run: &Run, code: ResponseCode) -> Option<bool> {
        let items = run.requests.rivals().flat_map(ClientAction::items);
        let mut rivals = items.filter_map(Subject::of);
        if !self.errors.contains(&code.name) || rivals.any(|rival| rival.part == self.part) {
            return Some(false);
        }
        let node = run.active_process().filter(|node| node.has_loaded())?;
        let [newest, committed] =
            [node.newest_image(), node.image()].map(|image| self.part.state(node, image));
        (newest == committed).then_some(committed != before)
    }
}

impl Part {
    fn has_key(&self, key: &ItemKey, run: &Run) -> bool {
        match (self, key) {
            (Part::Topic(name), ItemKey::Topic(other))
            | (Part::Credential(name, _), ItemKey::User(other)) => name == other,
            (Part::Topic(name), ItemKey::TopicId(id)) => run.unknown_topic_id(name) == *id,
            (
                Part::Leader(topic, index) | Part::Reassignment(topic, index),
                ItemKey::Partition(other, other_index),
            ) => (topic, index) == (other, other_index),
            _ => false,
        }
    }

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
    /// Notes the state before `request` is sent.
    pub(super) fn begin(request: &ClientAction, run: &Run) -> Self {
        let leader = run.leading_process();
        let subjects = request.items().iter().filter_map(Subject::of);
        let subjects = subjects.map(|subject| {
            let before = leader.and_then(|node| subject.part.state(node, node.newest_image()));
            (subject, before)
        });
        EarlierAttempt {
            subjects: subjects.collect(),
            has_several_items: request.items().len() > 1,
        }
    }

    /// The outcome of the request, if a retry got this code. `None` if an earlier change may be there, but is not committed yet.
    pub(super) fn outcome_of_retry(&self, run: &mut Run, code: ResponseCode) -> Option<Outcome> {
        if self.has_several_items && !run.requests.refused_items.is_empty() {
            return self.outcome_of_items(run);
        }
        Some(match &self.subjects[..] {
            [(subject, before)]
                if !self.has_several_items && subject.is_own_change(*before, run, code)? =>
            {
                Outcome::AlreadyDone
            }
            _ => Outcome::Response(code),
        })
    }

    /// The first refusal that no earlier attempt explains is the outcome.
    fn outcome_of_items(&self, run: &mut Run) -> Option<Outcome> {
        while let Some(item) = run.requests.refused_items.first() {
            let mut subjects = self.subjects.iter();
            match subjects.find(|(subject, _)| subject.part.has_key(&item.key, run)) {
                Some((subject, before)) if subject.is_own_change(*before, run, item.code())? => {
                    run.requests.refused_items.remove(0);
                }
                _ => return Some(Outcome::Response(item.code())),
            }
        }
        Some(Outcome::AlreadyDone)
    }
}
