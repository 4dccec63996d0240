//! Converts the wire responses that have a top-level error code and a result for each partition.

use std::fmt::Debug;

use super::status::{ResponseResult, Status, check_request_wide_error, status};
use super::validation::{DecodeResult, require_same_keys, unexpected};
use crate::controller::{
    AlterPartition, AssignReplicas, ControllerResponse, ElectLeaders, PartitionOutcome,
    PartitionOutcomes, PartitionState, Reassign, ReplicationFactorChange, TopicAddressing,
};
use crate::message::Errors;
use crate::wire::controller_rpc::{
    AlterPartitionReassignmentsResponse, AlterPartitionResponse, AssignReplicasToDirsResponse,
    DirectoryTopicResult, ElectLeadersResponse, IsrPartitionResult,
};

fn partition_outcome<T>(
    partition: i32,
    status: Status,
    value: T,
) -> DecodeResult<PartitionOutcome<T>> {
    let outcome = status.into_item_result()?.map(|()| value);
    Ok(PartitionOutcome { partition, outcome })
}

fn partition_keys<K, T>(topics: &PartitionOutcomes<K, T>) -> impl Iterator<Item = (&K, i32)> {
    topics
        .iter()
        .flat_map(|(key, items)| items.iter().map(move |result| (key, result.partition)))
}

/// Collects the partition results of each topic, and checks that they cover exactly the requested partitions.
fn collect_topics<
    'a,
    K: Debug + Ord + 'a,
    T,
    P: Iterator<Item = DecodeResult<PartitionOutcome<T>>>,
>(
    requested: impl Iterator<Item = (&'a K, i32)>,
    response_items: impl Iterator<Item = (K, P)>,
) -> DecodeResult<PartitionOutcomes<K, T>> {
    let decoded = response_items.map(|(key, items)| Ok((key, items.collect::<DecodeResult<_>>()?)));
    let decoded = decoded.collect::<DecodeResult<_>>()?;
    let requested: Vec<(&K, i32)> = requested.collect();
    require_same_keys(requested, partition_keys(&decoded))?;
    Ok(decoded)
}

/// `request` is `None` for an election in all partitions, whose response has only those that needed one.
pub(super) fn elected_leaders(
    request: Option<&ElectLeaders>,
    data: &ElectLeadersResponse,
    version: i16,
) -> ResponseResult {
    let results = &data.replica_election_results;
    let items = results.iter().flat_map(|topic| &topic.partition_result);
    // Only the partition results carry an error message. Version 0 also lacks a top-level error code.
    let message = items
        .clone()
        .find_map(|result| result.error_message.clone());
    Status::new(data.error_code, message).check_top_level()?;
    if version == 0 {
        // `POLICY_VIOLATION` for every partition means that the whole request was rejected for generating too many records.
        let statuses: Vec<Status> = items.map(|result| status!(result)).collect();
        check_request_wide_error(&statuses, Some(Errors::POLICY_VIOLATION))?;
    }
    let requested: Vec<(&String, i32)> = match request {
        Some(request) => request
            .partitions
            .iter()
            .flat_map(|(name, indexes)| indexes.iter().map(move |index| (name, *index)))
            .collect(),
        None => results
            .iter()
            .flat_map(|topic| {
                topic
                    .partition_result
                    .iter()
                    .map(|result| (&topic.topic, result.partition_id))
            })
            .collect(),
    };
    let response_items = results.iter().map(|topic| {
        let items = topic.partition_result.iter();
        let decoded =
            items.map(|result| partition_outcome(result.partition_id, status!(result), ()));
        (topic.topic.clone(), decoded)
    });
    let decoded = collect_topics(requested.into_iter(), response_items)?;
    Ok(ControllerResponse::LeadersElected(decoded))
}

pub(super) fn reassigned_partitions(
    request: &Reassign,
    data: &AlterPartitionReassignmentsResponse,
) -> ResponseResult {
    status!(data).check_top_level()?;
    let topics = request.topics.iter();
    let requested =
        topics.flat_map(|(name, targets)| targets.iter().map(move |(index, _)| (name, *index)));
    let response_items = data.responses.iter().map(|topic| {
        let items = topic.partitions.iter();
        let decoded =
            items.map(|result| partition_outcome(result.partition_index, status!(result), ()));
        (topic.name.clone(), decoded)
    });
    Ok(ControllerResponse::Reassigned {
        replication_factor: if data.allow_replication_factor_change {
            ReplicationFactorChange::Allowed
        } else {
            ReplicationFactorChange::Refused
        },
        topics: collect_topics(requested, response_items)?,
    })
}

pub(super) fn altered_partitions(
    request: &AlterPartition,
    data: &AlterPartitionResponse,
) -> ResponseResult {
    Status::new(data.error_code, None).check_top_level()?;
    let mut response_items = Vec::new();
    for topic in &data.topics {
        let name = &topic.topic_name;
        // Versions 0 and 1 identify a topic by name, so look up its id in the request.
        let id = match request.form {
            TopicAddressing::ById => topic.topic_id,
            TopicAddressing::ByName => {
                let requested_topic = request
                    .topics
                    .iter()
                    .find(|requested| requested.name == *name);
                let unknown_topic =
                    || unexpected("topics.topicName", "a topic of the request", name);
                requested_topic.ok_or_else(unknown_topic)?.id
            }
        };
        response_items.push((id, topic.partitions.iter().map(to_isr_outcome)));
    }
    let requested = request.topics.iter().flat_map(|topic| {
        let items = topic.partitions.iter();
        items.map(|change| (&topic.id, change.partition))
    });
    let decoded = collect_topics(requested, response_items.into_iter())?;
    Ok(ControllerResponse::PartitionsAltered(decoded))
}

fn to_isr_outcome(result: &IsrPartitionResult) -> DecodeResult<PartitionOutcome<PartitionState>> {
    let partition_state = PartitionState {
        leader: result.leader_id,
        leader_epoch: result.leader_epoch,
        isr: result.isr.clone(),
        recovery_state: result.leader_recovery_state,
        partition_epoch: result.partition_epoch,
    };
    let status = Status::new(result.error_code, None);
    partition_outcome(result.partition_index, status, partition_state)
}

pub(super) fn assigned_replicas(
    request: &AssignReplicas,
    data: &AssignReplicasToDirsResponse,
) -> ResponseResult {
    Status::new(data.error_code, None).check_top_level()?;
    let decode_topic = |topic: &DirectoryTopicResult| {
        let items = topic.partitions.iter();
        let decoded = items.map(|result| {
            partition_outcome(
                result.partition_index,
                Status::new(result.error_code, None),
                (),
            )
        });
        Ok((topic.topic_id, decoded.collect::<DecodeResult<_>>()?))
    };
    let decoded = data.directories.iter().map(|directory| {
        let topics = directory.topics.iter().map(decode_topic);
        Ok((directory.id, topics.collect::<DecodeResult<_>>()?))
    });
    let decoded = decoded.collect::<DecodeResult<Vec<_>>>()?;
    let requested = request.directories.iter().flat_map(|(directory, topics)| {
        topics.iter().flat_map(move |(id, indexes)| {
            indexes.iter().map(move |index| (directory, (id, *index)))
        })
    });
    let response_items = decoded.iter().flat_map(|(directory, topics)| {
        partition_keys(topics).map(move |partition| (directory, partition))
    });
    require_same_keys(requested, response_items)?;
    Ok(ControllerResponse::ReplicasAssigned(decoded))
}
