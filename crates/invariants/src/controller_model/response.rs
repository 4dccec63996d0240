use std::collections::{BTreeMap, BTreeSet};

use protocol::api_error::ErrorCode;
use protocol::controller::{
    Acl as AclFields, ConfigSource, ControllerResponse, HeartbeatReply, PartitionState,
    RequestError,
};
use raft::message::Errors;
use records::Uuid;

use super::metadata::Acl;
use crate::one_line::joined;

/// The content of a successful response.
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
        own_configs: BTreeMap<String, String>,
    },
    Partition(PartitionState),
    DeletedAcls(BTreeSet<Acl>),
}

/// Why a request has no successful [`Response`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Stop {
    Refused(Errors),
    /// The controller has made a choice that it must not make.
    Forbidden(&'static str),
    NotModelled,
}

impl From<ErrorCode> for Stop {
    fn from(code: ErrorCode) -> Self {
        Stop::Refused(code.into())
    }
}

pub(super) type Outcome<T = Response> = Result<T, Stop>;

/// Returns the error `otherwise` unless the condition holds.
pub(super) fn require(condition: bool, otherwise: impl Into<Stop>) -> Outcome<()> {
    if condition {
        Ok(())
    } else {
        Err(otherwise.into())
    }
}

/// Returns the single item. The model does not cover requests with any other number of items.
pub(super) fn only<T>(items: &[T]) -> Outcome<&T> {
    match items {
        [item] => Ok(item),
        _ => Err(Stop::NotModelled),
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

/// Run hashes cover these texts, so they must not change when a type or a field is renamed.
pub(super) fn describe(outcome: &Outcome) -> String {
    match outcome {
        Ok(Response::Done) => Errors::NONE.to_string(),
        Ok(Response::Topic {
            partitions,
            replication_factor,
            own_configs,
            ..
        }) => {
            format!(
                "{partitions} partitions with {replication_factor} replicas and {} configs",
                own_configs.len()
            )
        }
        Ok(Response::Registered { epoch }) => format!("Registered {{ epoch: {epoch} }}"),
        Ok(Response::Heartbeat(reply)) => format!(
            "Heartbeat(HeartbeatReply {{ is_caught_up: {}, is_fenced: {}, in_controlled_shutdown: {}, should_shut_down: {} }})",
            reply.is_caught_up,
            reply.is_fenced,
            reply.in_controlled_shutdown,
            reply.should_shut_down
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
                let names = names.iter().map(|name| quote(name));
                format!("([{}], [{}])", joined(codes), joined(names))
            });
            format!("DeletedAcls({{{}}})", joined(acls))
        }
        Err(Stop::Refused(code)) => code.to_string(),
        Err(_) => "without a result".to_owned(),
    }
}

/// Puts `text` in double quotes, and escapes it like a Rust string literal.
fn quote(text: &str) -> String {
    let escape = |c: char| match c {
        '\'' => c.to_string(),
        _ => c.escape_debug().to_string(),
    };
    format!("\"{}\"", text.chars().map(escape).collect::<String>())
}

impl Response {
    pub(super) fn from_result(outcome: &Result<ControllerResponse, RequestError>) -> Outcome {
        let response = outcome
            .as_ref()
            .map_err(|error| Stop::Refused(node::error_code(error)))?;
        if let Some(error) = response.first_error() {
            return Err(error.error.into());
        }
        Ok(match response {
            ControllerResponse::BrokerRegistered { epoch } => {
                Response::Registered { epoch: *epoch }
            }
            ControllerResponse::Heartbeat(reply) => Response::Heartbeat(*reply),
            ControllerResponse::ProducerIds { first, count } => Response::ProducerIds {
                first: *first,
                count: *count,
            },
            ControllerResponse::TopicsCreated(topics) => {
                let topic = only(topics)?
                    .outcome
                    .as_ref()
                    .map_err(|error| error.error)?;
                let own = topic
                    .configs
                    .iter()
                    .filter(|config| config.source == ConfigSource::Topic);
                Response::Topic {
                    id: topic.id,
                    partitions: topic.partitions,
                    replication_factor: topic.replication_factor,
                    own_configs: own
                        .filter_map(|config| Some((config.name.to_owned(), config.value.clone()?)))
                        .collect(),
                }
            }
            ControllerResponse::PartitionsAltered(topics) => Response::Partition(
                only(&only(topics)?.1)?
                    .outcome
                    .clone()
                    .map_err(|error| error.error)?,
            ),
            ControllerResponse::AclsDeleted(filters) => {
                Response::DeletedAcls(only(filters)?.iter().flatten().map(acl_fields).collect())
            }
            ControllerResponse::TopicsDeleted(results)
            | ControllerResponse::PartitionsCreated(results)
            | ControllerResponse::ScramCredentialsAltered(results) => {
                only(results).map(|_| Response::Done)?
            }
            ControllerResponse::LeadersElected(topics)
            | ControllerResponse::Reassigned { topics, .. } => {
                only(&only(topics)?.1).map(|_| Response::Done)?
            }
            _ => Response::Done,
        })
    }
}
