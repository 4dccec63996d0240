//! LIN-4: the response to a request says what the request has changed.

mod security;

use std::collections::BTreeMap;

use protocol::api_error::ErrorCode;
use protocol::controller::{
    AlterConfigs, ConfigForm, ConfigOperation, ConfigResource, ControllerRequest,
    ControllerResponse, CreatePartitions, Execution, Outcomes, RequestError,
};

use super::kraft_upgrade::KRaftUpgrade;
use super::{Check, Fact, Promise};
use crate::metadata_facts::{Exchange, Metadata};
use crate::{Breach, Context, Coverage, Skip};

#[derive(Clone, Debug, Default)]
pub(crate) struct ResponsesAreTrue {
    kraft_upgrade: KRaftUpgrade,
}

impl Promise for ResponsesAreTrue {
    const CHECK: Check = Check {
        id: "LIN-4",
        statement: "Each item of a request about partitions, configs, ACLs, credentials, quotas or registrations has its whole \
            effect if it is confirmed, and none if it is refused or only validated. A refused feature update does not \
            raise kraft.version.",
        details: "",
        source: "KIP-140; KIP-195; KIP-339; KIP-546; KIP-554; KIP-584; KIP-631; KIP-966",
        input: "such a request that overlaps with no other",
    };

    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        self.kraft_upgrade
            .check(fact)
            .inspect_err(|_| cx.coverage.mark())?;
        let Fact::Exchange(exchange) = *fact else {
            return Ok(());
        };
        let result = match exchange.outcome {
            Err(RequestError::Unknown(_)) => check_unexpected_error(exchange).err().map(Err),
            Err(_) => None,
            Ok(response) => exchange.check(cx.coverage, response),
        };
        let Some(result) = result else {
            return Ok(());
        };
        if !exchange.is_isolated() {
            cx.excuse_if(result.is_err(), Skip::ConcurrentRequest);
            return Ok(());
        }
        cx.coverage.mark();
        result
    }
}

/// An unexpected error does not say whether the change was made. It excuses neither half of a change, nor a committed feature update,
/// after which a controller has no reason to report one.
fn check_unexpected_error(exchange: &Exchange<'_>) -> Result<(), Breach> {
    let (before, after, offset) = (exchange.before, exchange.after, exchange.offset);
    match exchange.request {
        ControllerRequest::UpdateFeatures(_) if !before.levels().eq(after.levels()) => {
            let subject = "a feature level".to_owned();
            Err(Breach::RefusedWithEffect { subject, offset })
        }
        ControllerRequest::CreatePartitions(request) => {
            let mut items = request.topics.iter();
            let partly_created = items.find(|item| {
                let [old, new] = [before, after].map(|state| partition_count(state, &item.topic));
                old < new && new < usize::try_from(item.count).ok()
            });
            partly_created.map_or(Ok(()), |item| {
                let subject = format!("topic {}", item.topic);
                Err(Breach::PartitionsPartlyCreated { subject, offset })
            })
        }
        _ => Ok(()),
    }
}

fn partition_count(metadata: &Metadata, topic: &str) -> Option<usize> {
    Some(metadata.topic(topic)?.partitions.len())
}

fn is_confirmed<K: PartialEq>(outcomes: &Outcomes<K>, key: &K, execution: Execution) -> bool {
    execution == Execution::Apply
        && outcomes
            .iter()
            .any(|(other, outcome)| other == key && outcome.is_ok())
}

/// Whether the key has no `value`. LIN-3 knows which releases drop a config instead of deleting it.
fn is_deleted(coverage: &mut Coverage, key: &str, value: Option<&str>) -> bool {
    value.is_none()
        || coverage.excuse_if(
            crate::documented_configs::is_in_some_releases(key),
            Skip::ConfigNotDeleted,
        )
}

impl Exchange<'_> {
    /// Judges one item, which the response reports as made or as not made.
    fn judge(
        &self,
        is_confirmed: bool,
        is_as_requested: bool,
        is_unchanged: bool,
        subject: impl Fn() -> String,
    ) -> Result<(), Breach> {
        let offset = self.offset;
        match (is_confirmed, is_as_requested, is_unchanged) {
            (true, false, _) => Err(Breach::ConfirmedWithoutEffect {
                subject: subject(),
                offset,
            }),
            (false, _, false) => Err(Breach::RefusedWithEffect {
                subject: subject(),
                offset,
            }),
            _ => Ok(()),
        }
    }

    /// `None` for a request that this promise does not cover.
    fn check(
        &self,
        coverage: &mut Coverage,
        response: &ControllerResponse,
    ) -> Option<Result<(), Breach>> {
        use {ControllerRequest as Request, ControllerResponse as Response};
        Some(match (self.request, response) {
            (Request::CreatePartitions(request), Response::PartitionsCreated(outcomes)) => {
                self.partitions(request, outcomes)
            }
            (Request::AlterConfigs(request), Response::ConfigsAltered(outcomes)) => {
                self.configs(coverage, request, outcomes)
            }
            (Request::DeleteTopicsById(_), Response::TopicsDeletedById(outcomes)) => {
                outcomes.iter().try_for_each(|(id, outcome)| {
                    let [existed, exists] =
                        [self.before, self.after].map(|state| state.topics.contains_key(id));
                    self.judge(outcome.is_ok(), !exists, existed == exists, || {
                        format!("topic {id}")
                    })
                })
            }
            (Request::CreateAcls(bindings), Response::AclsCreated(outcomes)) => {
                self.created_acls(bindings, outcomes)
            }
            (Request::DeleteAcls(_), Response::AclsDeleted(outcomes)) => {
                self.deleted_acls(outcomes)
            }
            (
                Request::AlterScramCredentials(request),
                Response::ScramCredentialsAltered(outcomes),
            ) => self.credentials(request, outcomes),
            (Request::AlterClientQuotas(request), Response::ClientQuotasAltered(outcomes)) => {
                self.quotas(request, outcomes)
            }
            _ => return self.check_node_request(response),
        })
    }

    fn check_node_request(&self, response: &ControllerResponse) -> Option<Result<(), Breach>> {
        use {ControllerRequest as Request, ControllerResponse as Response};
        let after = self.after;
        let (is_as_requested, role, id) = match (self.request, response) {
            (Request::RegisterBroker(request), Response::BrokerRegistered { epoch }) => {
                let registered = after
                    .broker(request.broker_id.0)
                    .map(|broker| (broker.incarnation_id, broker.broker_epoch));
                (
                    registered == Some((request.incarnation_id, *epoch)),
                    "broker",
                    request.broker_id,
                )
            }
            (Request::RegisterController(request), _) => {
                let registered = after
                    .controllers
                    .get(&request.controller_id.0)
                    .map(|controller| controller.incarnation_id);
                (
                    registered == Some(request.incarnation_id),
                    "controller",
                    request.controller_id,
                )
            }
            (Request::UnregisterBroker(id), _) => (after.broker(id.0).is_none(), "broker", *id),
            (Request::UnregisterController(id), _) => {
                (!after.controllers.contains_key(&id.0), "controller", *id)
            }
            (
                Request::AllocateProducerIds { broker, .. },
                Response::ProducerIds { first, count },
            ) => {
                let [old, new] =
                    [self.before, after].map(|state| state.next_producer_id.unwrap_or(0));
                let is_next_block = (old, new) == (*first, first + i64::from(*count));
                (is_next_block, "the producer ids of broker", *broker)
            }
            _ => return None,
        };
        Some(self.judge(true, is_as_requested, false, || format!("{role} {id}")))
    }

    fn partitions(
        &self,
        request: &CreatePartitions,
        outcomes: &Outcomes<String>,
    ) -> Result<(), Breach> {
        request.topics.iter().try_for_each(|item| {
            let [old, new] =
                [self.before, self.after].map(|state| partition_count(state, &item.topic));
            let is_confirmed = is_confirmed(outcomes, &item.topic, request.execution);
            if !is_confirmed && old < new && new < usize::try_from(item.count).ok() {
                let (subject, offset) = (format!("topic {}", item.topic), self.offset);
                let lacks_brokers = outcomes.iter().any(|(topic, outcome)| {
                    *topic == item.topic
                        && outcome.as_ref().is_err_and(|refusal| {
                            refusal.error == ErrorCode::InvalidReplicationFactor
                        })
                });
                return Err(if lacks_brokers {
                    Breach::PartitionsPartlyPlaced { subject, offset }
                } else {
                    Breach::PartitionsPartlyCreated { subject, offset }
                });
            }
            self.judge(
                is_confirmed,
                new == usize::try_from(item.count).ok(),
                old == new,
                || format!("topic {}", item.topic),
            )
        })
    }

    fn configs(
        &self,
        coverage: &mut Coverage,
        request: &AlterConfigs,
        outcomes: &Outcomes<ConfigResource>,
    ) -> Result<(), Breach> {
        for (resource, changes) in &request.resources {
            let is_confirmed = is_confirmed(outcomes, resource, request.execution);
            // Of several changes of one key, the last one applies.
            let last_changes: BTreeMap<_, _> = changes
                .iter()
                .map(|change| (&change.name, change))
                .collect();
            if request.form == ConfigForm::Legacy {
                let kind = resource.kind as i8;
                let stored = self.before.configs_of(kind, &resource.name);
                for (key, old) in
                    stored.filter(|(key, _)| changes.iter().all(|change| change.name != **key))
                {
                    let new = self.after.config(kind, &resource.name, key);
                    let is_as_requested = is_confirmed && is_deleted(coverage, key, new);
                    self.judge(is_confirmed, is_as_requested, new == Some(old), || {
                        format!("{key} of {resource}")
                    })?;
                }
            }
            for change in last_changes.into_values() {
                let [old, new] = [self.before, self.after]
                    .map(|state| state.config(resource.kind as i8, &resource.name, &change.name));
                let has_item =
                    |item: &str| new.is_some_and(|list| list.split(',').any(|other| other == item));
                let mut operands = change
                    .value
                    .iter()
                    .flat_map(|list| list.split(','))
                    .filter(|item| !item.is_empty());
                let is_as_requested = is_confirmed
                    && match change.operation {
                        ConfigOperation::Set => new == change.value.as_deref(),
                        ConfigOperation::Delete => is_deleted(coverage, &change.name, new),
                        ConfigOperation::Append => operands.all(has_item),
                        _ => {
                            coverage.excuse_if(operands.any(has_item), Skip::RepeatedItem);
                            true
                        }
                    };
                self.judge(is_confirmed, is_as_requested, old == new, || {
                    format!("{} of {resource}", change.name)
                })?;
            }
        }
        Ok(())
    }
}
