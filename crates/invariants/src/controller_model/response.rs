//! The responses that the model predicts, and their conversion from the controller's responses.

use std::collections::{BTreeMap, BTreeSet};

use protocol::api_error::ErrorCode;
use protocol::controller::{
    Acl as AclFields, ConfigSource, ControllerResponse, HeartbeatReply, PartitionState,
    RequestError,
};
use raft::message::Errors;
use records::Uuid;
use records::digest_text::Text as _;

use super::metadata::Acl;
use super::objection::Objection;
use crate::Skip;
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
    /// The result for each partition, if the request has several.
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

/// Returns the only item, or `NotModelled`: the model covers only requests with exactly one item.
pub(super) fn single_item<T>(items: &[T]) -> Outcome<&T> {
    match items {
        [item] => Ok(item),
        _ => Err(ModelError::NotModelled),
    }
}

pub(super) fn acl_fields<Text: Clone>(acl: &AclFields<Text>) -> ([i8; 4], [Text; 3]) {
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

/// Combines the results for the partitions of a request. If the model cannot predict one, it cannot predict the request.
pub(super) fn for_each_partition(outcomes: impl Iterator<Item = Outcome>) -> Outcome {
    let mut outcomes: Vec<Outcome> = outcomes.collect();
    let is_unpredictable =
        |outcome: &Outcome| !matches!(outcome, Ok(_) | Err(ModelError::Refused(_)));
    match outcomes.iter().position(is_unpredictable) {
        Some(index) => outcomes.swap_remove(index),
        None if outcomes.len() == 1 => outcomes.swap_remove(0),
        None => Ok(Response::Each(outcomes)),
    }
}

/// Formats an outcome for a violation. Run hashes cover the text, so it must not change when a type or a field is renamed.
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
            "Heartbeat(HeartbeatReply {{ is_caught_up: {}, is_fenced: {}, in_controlled_shutdown: {}, should_shut_down: {} }})",
            heartbeat.is_caught_up,
            heartbeat.is_fenced,
            heartbeat.in_controlled_shutdown,
            heartbeat.should_shut_down
        ),
        Ok(Response::ProducerIds { first, count }) => {
            format!("ProducerIds {{ first: {first}, count: {count} }}")
        }
        Ok(Response::Partition(state)) => format!(
            "Partition(PartitionStanding {{ leader: {}, leader_epoch: {}, isr: [{}], recovery_state: {}, partition_epoch: {} }})",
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

impl Response {
    pub(super) fn from_result(outcome: &Result<ControllerResponse, RequestError>) -> Outcome {
        let response = outcome
            .as_ref()
            .map_err(|error| ModelError::Refused(node::error_code(error)))?;
        match response {
            ControllerResponse::PartitionsAltered(topics) => {
                let results = topics.iter().flat_map(|(_, partitions)| partitions);
                return for_each_partition(results.map(|result| {
                    Ok(Response::Partition(
                        result.outcome.clone().map_err(|error| error.error)?,
                    ))
                }));
            }
            ControllerResponse::ReplicasAssigned(directories) => {
                let topics = directories.iter().flat_map(|(_, topics)| topics);
                let results = topics.flat_map(|(_, partitions)| partitions);
                return for_each_partition(results.map(|result| match &result.outcome {
                    Ok(()) => Ok(Response::Done),
                    Err(error) => Err(error.error.into()),
                }));
            }
            _ => {}
        }
        if let Some(error) = response.first_error() {
            return Err(error.error.into());
        }
        Ok(match response {
            ControllerResponse::BrokerRegistered { epoch } => {
                Response::Registered { epoch: *epoch }
            }
            ControllerResponse::Heartbeat(heartbeat) => Response::Heartbeat(*heartbeat),
            ControllerResponse::ProducerIds { first, count } => Response::ProducerIds {
                first: *first,
                count: *count,
            },
            ControllerResponse::TopicsCreated(topics) => {
                let topic = single_item(topics)?
                    .outcome
                    .as_ref()
                    .map_err(|error| error.error)?;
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
            ControllerResponse::AclsDeleted(filters) => Response::DeletedAcls(
                single_item(filters)?
                    .iter()
                    .flatten()
                    .map(acl_fields)
                    .collect(),
            ),
            ControllerResponse::TopicsDeleted(results)
            | ControllerResponse::PartitionsCreated(results)
            | ControllerResponse::ScramCredentialsAltered(results) => {
                single_item(results).map(|_| Response::Done)?
            }
            ControllerResponse::LeadersElected(topics)
            | ControllerResponse::Reassigned { topics, .. } => {
                single_item(&single_item(topics)?.1).map(|_| Response::Done)?
            }
            _ => Response::Done,
        })
    }
}
