//! Handles ISR changes from partition leaders, and log directory assignments from brokers (`alterPartition`
//! and `handleAssignReplicasToDirs` in `4.4:…/controller/ReplicationControlManager.java`).

use determinism::java::HashTable;
use image::parts::topics::merge;
use records::feature::Capability;
use records::metadata::{MetadataRecord, PartitionRecord, VersionedRecord};
use records::{NodeId, Uuid};
use releases::replication::EligibleLeadersAtAssignment;

use crate::api_error::ErrorCode;
use crate::broker_control::current_registration;
use crate::broker_partitions::TopicPartition;
use crate::partition_change::{NO_LEADER_CHANGE, RECOVERING};
use crate::replication_control::{BrokerTransition, apply_broker_transition, change_partition};
use crate::request::{
    AlterPartition, AlteredTopic, AssignReplicas, ControllerResponse, IsrChange, PartitionOutcome,
    PartitionState, TopicAddressing,
};
use crate::result::{ControllerResult, ItemResult, OperationResult, WriteFailure, refuse};
use crate::view::View;

/// The outer error fails the whole request; the inner error fails only this partition.
type PartitionResult<T> = Result<ItemResult<T>, WriteFailure>;

pub(crate) fn alter_partition(view: View<'_>, request: &AlterPartition) -> OperationResult {
    current_registration(view, NodeId(request.broker), request.broker_epoch)?; // Rejects a stale broker epoch.
    let mut records = Vec::new();
    let mut results = Vec::new();
    for topic in &request.topics {
        let mut outcomes = Vec::new();
        for partition in &topic.partitions {
            outcomes.push(PartitionOutcome {
                partition: partition.partition,
                outcome: alter_isr(view, request, topic, partition, &mut records)?,
            });
        }
        results.push((topic.id, outcomes));
    }
    Ok((
        ControllerResult::splittable(records),
        ControllerResponse::PartitionsAltered(results),
    ))
}

fn alter_isr(
    view: View<'_>,
    request: &AlterPartition,
    topic: &AlteredTopic,
    isr_change: &IsrChange,
    records: &mut Vec<VersionedRecord>,
) -> PartitionResult<PartitionState> {
    let topics = view.image().topics();
    let (topic_image, unknown_topic_error) = match request.form {
        TopicAddressing::ByName => (
            topics.by_name(&topic.name),
            ErrorCode::UnknownTopicOrPartition,
        ),
        TopicAddressing::ById => (topics.by_id(topic.id), ErrorCode::UnknownTopicId),
    };
    let Some(topic) = topic_image else {
        return Ok(refuse(unknown_topic_error, "there is no such topic"));
    };
    let Some(partition) = topic.partition(isr_change.partition) else {
        let text = "the topic has no such partition";
        return Ok(refuse(ErrorCode::UnknownTopicOrPartition, text));
    };
    if let Err(error) = validate_isr_change(view, request, partition, isr_change) {
        return Ok(Err(error));
    }
    let tp = TopicPartition::new(topic.id(), isr_change.partition);

    let can_be_leader = |broker| view.is_broker_active(broker);
    let record = change_partition(view, tp, &can_be_leader, |change| {
        change.use_configured_election();
        change.isr = isr_change.isr.iter().map(|(broker, _)| *broker).collect();
        change.recovery_state = isr_change.recovery_state;
    })?;
    let mut new_state = partition.clone();
    if let Some(record) = record {
        if let MetadataRecord::PartitionChange(change) = &record.record {
            new_state = merge(partition, change);
            if change.leader != request.broker && change.leader != NO_LEADER_CHANGE {
                let error = match request.form {
                    TopicAddressing::ByName => ErrorCode::FencedLeaderEpoch,
                    TopicAddressing::ById => ErrorCode::NewLeaderElected,
                };
                records.push(record);
                let text = "the end of a reassignment brought another leader";
                return Ok(refuse(error, text));
            }
        }
        records.push(record);
    }
    Ok(Ok(PartitionState {
        leader: new_state.leader,
        leader_epoch: new_state.leader_epoch,
        isr: new_state.isr,
        recovery_state: new_state.leader_recovery_state,
        partition_epoch: new_state.partition_epoch,
    }))
}

fn validate_isr_change(
    view: View<'_>,
    request: &AlterPartition,
    partition: &PartitionRecord,
    isr_change: &IsrChange,
) -> ItemResult {
    let isr: Vec<i32> = isr_change.isr.iter().map(|(broker, _)| *broker).collect();
    let mut distinct_isr = isr.clone();
    distinct_isr.sort_unstable();
    distinct_isr.dedup();
    let is_valid_isr = !isr.is_empty()
        && distinct_isr.len() == isr.len()
        && isr.iter().all(|broker| partition.replicas.contains(broker));
    let is_recovering = isr_change.recovery_state == RECOVERING;
    if isr_change.leader_epoch > partition.leader_epoch
        || isr_change.partition_epoch > partition.partition_epoch
    {
        let text = "the leader knows more than this controller";
        return refuse(ErrorCode::NotController, text);
    }
    if isr_change.leader_epoch < partition.leader_epoch {
        return refuse(ErrorCode::FencedLeaderEpoch, "the leader epoch is over");
    }
    if request.broker != partition.leader {
        return refuse(ErrorCode::InvalidRequest, "another broker leads");
    }
    if isr_change.partition_epoch < partition.partition_epoch {
        let text = "the partition has changed since";
        return refuse(ErrorCode::InvalidUpdateVersion, text);
    }
    if !is_valid_isr || !isr.contains(&partition.leader) {
        let text = "these cannot be the replicas in sync";
        return refuse(ErrorCode::InvalidRequest, text);
    }
    if is_recovering && (isr.len() > 1 || partition.leader_recovery_state != RECOVERING) {
        let text = "a leader that recovers is alone, and has begun with it before";
        return refuse(ErrorCode::InvalidRequest, text);
    }
    if isr_change
        .isr
        .iter()
        .any(|member| !is_eligible_for_isr(view, *member))
    {
        let error = match request.form {
            TopicAddressing::ByName => ErrorCode::OperationNotAttempted,
            TopicAddressing::ById => ErrorCode::IneligibleReplica,
        };
        return refuse(
            error,
            "a replica is fenced, shutting down, or another process",
        );
    }
    Ok(())
}

/// Whether the broker may be in the ISR. An `epoch` of -1 means that the leader did not send the broker epoch.
fn is_eligible_for_isr(view: View<'_>, (broker, epoch): (i32, i64)) -> bool {
    let registration = view.broker(broker);
    view.is_broker_active(broker)
        && registration
            .is_some_and(|registration| epoch == -1 || registration.broker_epoch == epoch)
}

pub(crate) fn assign_replicas(view: View<'_>, request: &AssignReplicas) -> OperationResult {
    view.require(
        Capability::DirectoryAssignment,
        "assign replicas to directories",
    )?;
    let broker = NodeId(request.broker);
    current_registration(view, broker, request.broker_epoch)?; // Rejects a stale broker epoch.
    let mut records = Vec::new();
    let mut offline_partitions = Vec::new();
    let mut results = Vec::new();
    for (directory, topics) in &request.directories {
        let is_online = view.has_online_directory(request.broker, *directory);
        let mut topic_results = Vec::new();
        for (topic, partitions) in topics {
            let mut outcomes = Vec::new();
            for partition in partitions {
                let tp = TopicPartition::new(*topic, *partition);
                let outcome = assign_replica(view, request.broker, tp, *directory, &mut records)?;
                if outcome.is_ok() && !is_online && !offline_partitions.contains(&tp) {
                    offline_partitions.push(tp);
                }
                outcomes.push(PartitionOutcome {
                    partition: *partition,
                    outcome,
                });
            }
            topic_results.push((*topic, outcomes));
        }
        results.push((*directory, topic_results));
    }
    HashTable::new().sort(&mut offline_partitions, |tp| view.state.hash_code_of(tp));
    let transition = BrokerTransition::LeaveIsr(broker);
    apply_broker_transition(view, transition, &offline_partitions, &mut records)?;
    Ok((
        ControllerResult::splittable(records),
        ControllerResponse::ReplicasAssigned(results),
    ))
}

fn assign_replica(
    view: View<'_>,
    broker: i32,
    tp: TopicPartition,
    directory: Uuid,
    records: &mut Vec<VersionedRecord>,
) -> PartitionResult<()> {
    if view.image().topics().by_id(tp.topic).is_none() {
        return Ok(refuse(ErrorCode::UnknownTopicId, "there is no such topic"));
    }
    match view.state.partition(tp) {
        None => Ok(refuse(
            ErrorCode::UnknownTopicOrPartition,
            "the topic has no such partition",
        )),
        Some(partition) if !partition.replicas.contains(&broker) => Ok(refuse(
            ErrorCode::NotLeaderOrFollower,
            "the broker has no replica of it",
        )),
        Some(partition) => {
            // In Kafka, this record and the one that takes the replica out of the ISR both start from the state before the request.
            let safeguard = view.rules.safeguards.offline_replica_is_not_elected;
            let goes_offline =
                safeguard.is_present() && !view.has_online_directory(broker, directory);
            let is_excluded = goes_offline && partition.leader != broker;
            let can_be_leader = |id| view.is_broker_active(id) && !(is_excluded && id == broker);
            let record = change_partition(view, tp, &can_be_leader, |change| {
                match view.rules.replication.eligible_leaders_at_assignment {
                    EligibleLeadersAtAssignment::Cleared => change.disable_eligible_leaders(),
                    EligibleLeadersAtAssignment::Kept => {}
                }
                change.set_directory(broker, directory);
                change.may_end_reassignment = !goes_offline;
            })?;
            records.extend(record);
            Ok(Ok(()))
        }
    }
}
