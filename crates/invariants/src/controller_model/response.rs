//! The responses that the model predicts, and their conversion from the controller's responses.

use std::collections::{BTreeMap, BTreeSet};

use protocol::api_error::{ApiError, ErrorCode};
use protocol::controller::{
    Acl as AclFields, ConfigSource, ControllerResponse, HeartbeatReply, PartitionState,
    RequestError, TopicProperties,
};
use raft::message::Errors;
use records::Uuid;
use records::digest_text::Text as _;

use super::objection::Objection;
use crate::Skip;
use crate::metadata::Acl;
use crate::one_line::joined;

/// The fields of a successful response that the model compares.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) enum Response {
    Done,
    Registered {
        epoch: i64,
    },
    Heartbeat(HeartbeatReply),
    ProducerIds {
        first: i64,
        count: i32,
    },
    Topic {
        id: Uuid,
        partitions: usize,
        replication_factor: usize,
        config_overrides: BTreeMap<String, String>,
    },
    Partition(PartitionState),
    DeletedAcls(BTreeSet<Acl>),
    /// The result for each item, unless there is exactly one. Items that Kafka may reorder are sorted by their keys.
    Each(Vec<Outcome>),
}

/// Why a request has no successful [`Response`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ModelError {
    Refused(Errors),
    /// The controller made an invalid nondeterministic choice, such as an impossible replica placement.
    InvalidChoice(&'static str),
    /// The model does not cover this form of the request.
    NotModelled,
    /// The result depends on something that the model does not know.
    Unknown(Skip),
}

impl From<ErrorCode> for ModelError {
    fn from(code: ErrorCode) -> Self {
        ModelError::Refused(code.into())
    }
}

pub(super) type Outcome<T = Response> = Result<T, ModelError>;

pub(super) fn require(condition: bool, error: impl Into<ModelError>) -> Outcome<()> {
    if condition { Ok(()) } else { Err(error.into()) }
}

/// Returns the only item, or `NotModelled`.
pub(super) fn single_item<T>(items: &[T]) -> Outcome<&T> {
    match items {
        [item] => Ok(item),
        _ => Err(ModelError::NotModelled),
    }
}

pub(crate) fn acl_fields<Text: Clone>(acl: &AclFields<Text>) -> ([i8; 4], [Text; 3]) {
    let codes = [
        acl.resource_type,
        acl.pattern_type,
        acl.operation,
        acl.permission_type,
    ];
    (
        codes,
        [&acl.resource_name, &acl.principal, &acl.host].map(Text::clone),
    )
}

/// Compares a response with the model's result.
pub(super) fn compare(found: &Outcome, expected: &Outcome) -> Result<(), Objection> {
    match expected {
        Err(ModelError::NotModelled) => Err(Objection::Unchecked(Skip::RequestForm)),
        Err(ModelError::Unknown(reason)) => Err(Objection::Unchecked(*reason)),
        Err(ModelError::InvalidChoice(reason)) => Err(Objection::OtherEffect((*reason).to_owned())),
        _ if found == expected => Ok(()),
        _ => Err(Objection::OtherResponse {
            found: describe(found),
            expected: describe(expected),
        }),
    }
}

/// Combines the results for the items of a request. If the model cannot predict one, it cannot predict the request.
pub(super) fn combine(outcomes: impl Iterator<Item = Outcome>) -> Outcome {
    let mut outcomes: Vec<Outcome> = outcomes.collect();
    let is_unpredictable =
        |outcome: &Outcome| !matches!(outcome, Ok(_) | Err(ModelError::Refused(_)));
    match outcomes.iter().position(is_unpredictable) {
        Some(index) => outcomes.swap_remove(index),
        None if outcomes.len() == 1 => outcomes.swap_remove(0),
        None => Ok(Response::Each(outcomes)),
    }
}

/// Formats an outcome for a violation.
pub(super) fn describe(outcome: &Outcome) -> String {
    match outcome {
        Ok(Response::Done) => Errors::NONE.to_string(),
        Ok(Response::Topic {
            partitions,
            replication_factor,
            config_overrides,
            ..
        }) => {
            format!(
                "{partitions} partitions with {replication_factor} replicas and {} configs",
                config_overrides.len()
            )
        }
        Ok(Response::Registered { epoch }) => format!("Registered {{ epoch: {epoch} }}"),
        Ok(Response::Heartbeat(heartbeat)) => format!(
            "Heartbeat {{ is_caught_up: {}, is_fenced: {}, in_controlled_shutdown: {}, should_shut_down: {} }}",
            heartbeat.is_caught_up,
            heartbeat.is_fenced,
            heartbeat.in_controlled_shutdown,
            heartbeat.should_shut_down
        ),
        Ok(Response::ProducerIds { first, count }) => {
            format!("ProducerIds {{ first: {first}, count: {count} }}")
        }
        Ok(Response::Partition(state)) => format!(
            "Partition {{ leader: {}, leader_epoch: {}, isr: [{}], recovery_state: {}, partition_epoch: {} }}",
            state.leader,
            state.leader_epoch,
            joined(&state.isr),
            state.recovery_state,
            state.partition_epoch
        ),
        Ok(Response::DeletedAcls(acls)) => {
            let acls = acls.iter().map(|(codes, names)| {
                let names = names.iter().map(|name| name.as_str().to_text());
                format!("([{}], [{}])", joined(codes), joined(names))
            });
            format!("DeletedAcls({{{}}})", joined(acls))
        }
        Ok(Response::Each(outcomes)) => joined(outcomes.iter().map(describe)),
        Err(ModelError::Refused(code)) => code.to_string(),
        Err(_) => "without a result".to_owned(),
    }
}

/// Combines results in the order of their keys.
fn combine_by_key<K: Ord>(results: impl Iterator<Item = (K, Outcome)>) -> Outcome {
    let mut results: Vec<(K, Outcome)> = results.collect();
    results.sort_by(|(left, _), (right, _)| left.cmp(right));
    combine(results.into_iter().map(|(_, outcome)| outcome))
}

fn convert<T>(result: &Result<T, ApiError>, on_success: impl FnOnce(&T) -> Response) -> Outcome {
    result
        .as_ref()
        .map(on_success)
        .map_err(|error| error.error.into())
}

fn status<T>(result: &Result<T, ApiError>) -> Outcome {
    convert(result, |_| Response::Done)
}

fn statuses<K: Ord, T>(results: &[(K, Result<T, ApiError>)]) -> Outcome {
    combine_by_key(results.iter().map(|(key, result)| (key, status(result))))
}

impl Response {
    fn of_topic(topic: &TopicProperties) -> Self {
        let overrides = topic
            .configs
            .iter()
            .filter(|config| config.source == ConfigSource::Topic);
        Response::Topic {
            id: topic.id,
            partitions: topic.partitions,
            replication_factor: topic.replication_factor,
            config_overrides: overrides
                .filter_map(|config| Some((config.name.to_owned(), config.value.clone()?)))
                .collect(),
        }
    }

    pub(super) fn from_result(outcome: &Result<ControllerResponse, RequestError>) -> Outcome {
        use ControllerResponse as Actual;
        let response = outcome
            .as_ref()
            .map_err(|error| ModelError::Refused(node::error_code(error)))?;
        match response {
            Actual::BrokerRegistered { epoch } => Ok(Response::Registered { epoch: *epoch }),
            Actual::Heartbeat(heartbeat) => Ok(Response::Heartbeat(*heartbeat)),
            Actual::ProducerIds { first, count } => Ok(Response::ProducerIds {
                first: *first,
                count: *count,
            }),
            Actual::PartitionsAltered(topics) => {
                let results = topics.iter().flat_map(|(_, partitions)| partitions);
                combine(results.map(|result| {
                    convert(&result.outcome, |state| Response::Partition(state.clone()))
                }))
            }
            Actual::ReplicasAssigned(directories) => {
                let topics = directories.iter().flat_map(|(_, topics)| topics);
                let results = topics.flat_map(|(_, partitions)| partitions);
                combine(results.map(|result| status(&result.outcome)))
            }
            Actual::LeadersElected(topics) | Actual::Reassigned { topics, .. } => {
                combine_by_key(topics.iter().flat_map(|(topic, results)| {
                    results
                        .iter()
                        .map(move |result| ((topic, result.partition), status(&result.outcome)))
                }))
            }
            Actual::TopicsCreated(topics) => combine_by_key(
                topics
                    .iter()
                    .map(|topic| (&topic.name, convert(&topic.outcome, Response::of_topic))),
            ),
            Actual::AclsCreated(results) => combine(results.iter().map(status)),
            Actual::AclsDeleted(filters) => combine(filters.iter().map(|result| {
                convert(result, |acls| {
                    Response::DeletedAcls(acls.iter().map(acl_fields).collect())
                })
            })),
            Actual::TopicsDeleted(results)
            | Actual::PartitionsCreated(results)
            | Actual::ScramCredentialsAltered(results) => statuses(results),
            Actual::TopicsDeletedById(results) => statuses(results),
            Actual::ConfigsAltered(results) => statuses(results),
            Actual::ClientQuotasAltered(results) => statuses(results),
            Actual::Configs { outcome, .. } => status(outcome),
            Actual::Done | Actual::FeaturesUpdated | Actual::Features(_) => Ok(Response::Done),
        }
    }
}
