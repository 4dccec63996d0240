//! LIN-5: the reason for refusing a change of configs is true, and so is the limit on new partitions.

use protocol::api_error::ErrorCode;
use protocol::controller::{
    ConfigChange, ConfigOperation, ConfigResource, ControllerRequest, ControllerResponse,
    CreateTopics, ResourceKind,
};

use super::{Check, Promise};
use crate::documented_configs::{is_always_valid, was_removed};
use crate::metadata_facts::{Exchange, Metadata};
use crate::{Breach, Context, Skip};

const MAX_NEW_PARTITIONS: i64 = 10_000;

#[derive(Clone, Debug, Default)]
pub(crate) struct RefusalsAreTrue;

impl Promise for RefusalsAreTrue {
    const CHECK: Check = Check {
        id: "LIN-5",
        statement: "A change of configs is not refused as unknown for an existing topic or a registered node, nor as invalid only \
            because the topic still has a config that Kafka has removed. A request for several topics with more than 10,000 partitions \
            in total is refused as a whole.",
        details: "",
        source: "KIP-339; KIP-724; KIP-919; KAFKA-17870",
        input: "a change of configs that overlaps with no other request, or a request for too many partitions",
    };

    fn on_exchange(&mut self, cx: &mut Context<'_>, exchange: &Exchange<'_>) -> Result<(), Breach> {
        if let ControllerRequest::CreateConfiguredTopics(request) = exchange.request
            && exceeds_partition_limit(request)
        {
            cx.coverage.mark();
            return match exchange.outcome {
                Ok(_) => Err(Breach::PartitionLimitBypassed {
                    subject: format!("{} new topics", request.topics.len()),
                    offset: exchange.offset,
                }),
                Err(_) => Ok(()),
            };
        }
        let (ControllerRequest::AlterConfigs(request), Ok(response)) =
            (exchange.request, exchange.outcome)
        else {
            return Ok(());
        };
        cx.coverage.mark_if(exchange.is_isolated());
        let ControllerResponse::ConfigsAltered(outcomes) = response else {
            return Ok(());
        };
        for (resource, changes) in &request.resources {
            let Some((_, Err(refusal))) = outcomes.iter().find(|(other, _)| other == resource)
            else {
                continue;
            };
            let (subject, offset) = (resource.to_string(), exchange.offset);
            let breach = match refusal.error {
                ErrorCode::BrokerIdNotRegistered | ErrorCode::UnknownTopicOrPartition
                    if exists(exchange.before, resource) =>
                {
                    Breach::KnownResourceRefused { subject, offset }
                }
                ErrorCode::InvalidConfig
                    if is_blocked_by_removed_config(exchange.before, resource, changes) =>
                {
                    Breach::RemovedConfigBlocks { subject, offset }
                }
                _ => continue,
            };
            if !cx.excuse_if(!exchange.is_isolated(), Skip::ConcurrentRequest) {
                return Err(breach);
            }
        }
        Ok(())
    }
}

/// A topic that is named twice is refused for that, and does not count. A single topic is limited by the size of a batch anyway.
fn exceeds_partition_limit(request: &CreateTopics) -> bool {
    let topics = || request.topics.iter().map(|new| &new.topic);
    let unique =
        topics().filter(|topic| topics().filter(|other| other.name == topic.name).count() == 1);
    request.topics.len() > 1
        && unique
            .filter(|topic| topic.name != records::METADATA_TOPIC)
            .map(|topic| i64::from(topic.partitions.max(0)))
            .sum::<i64>()
            > MAX_NEW_PARTITIONS
}

fn exists(metadata: &Metadata, resource: &ConfigResource) -> bool {
    match resource.kind {
        ResourceKind::Topic => metadata.topic(&resource.name).is_some(),
        ResourceKind::Broker => resource.name.parse().is_ok_and(|id: i32| {
            metadata.brokers.contains_key(&id) || metadata.controllers.contains_key(&id)
        }),
        ResourceKind::Unknown | ResourceKind::BrokerLogger => false,
    }
}

/// Whether the topic has a removed config, and nothing else that is stored or requested could be invalid.
fn is_blocked_by_removed_config(
    metadata: &Metadata,
    resource: &ConfigResource,
    changes: &[ConfigChange],
) -> bool {
    let stored = || metadata.configs_of(resource.kind as i8, &resource.name);
    let is_valid_change = |change: &ConfigChange| match (change.operation, &change.value) {
        (ConfigOperation::Set, Some(value)) => is_always_valid(&change.name, value),
        (operation, _) => operation == ConfigOperation::Delete,
    };
    resource.kind == ResourceKind::Topic
        && stored().any(|(key, _)| was_removed(key))
        && stored().all(|(key, value)| was_removed(key) || is_always_valid(key, value))
        && changes.iter().all(is_valid_change)
}
