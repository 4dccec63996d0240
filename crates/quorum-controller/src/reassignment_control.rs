//! Moves partitions to other brokers (`alterPartitionReassignments` in `4.4:…/controller/ReplicationControlManager.java`).

use std::cell::Cell;
use std::collections::BTreeSet;

use records::metadata::{PartitionRecord, RegisterBrokerRecord, VersionedRecord};
use releases::replication::CordonedAssignment;

use crate::api_error::ErrorCode;
use crate::broker_partitions::TopicPartition;
use crate::reassignment::{ReassignmentPlan, RevertedReassignment, is_in_progress};
use crate::replication_control::change_partition;
use crate::request::{ControllerResponse, PartitionOutcome, Reassign, ReplicationFactorChange};
use crate::result::{
    ControllerResult, ItemResult, OperationResult, WriteFailure, check_record_limit, refuse,
};
use crate::topic_config::allows_unclean_elections;
use crate::view::View;

/// The outer error fails the request, the inner one only this partition. `None` means that nothing changes.
type ReassignResult = Result<ItemResult<Option<VersionedRecord>>, WriteFailure>;

pub(crate) fn reassign(view: View<'_>, request: &Reassign) -> OperationResult {
    let mut records = Vec::new();
    let mut results = Vec::new();
    for (topic, partitions) in &request.topics {
        let mut outcomes = Vec::new();
        for (partition, replicas) in partitions {
            let outcome = reassign_partition(
                view,
                topic,
                *partition,
                replicas.as_deref(),
                request.replication_factor,
            )?;
            outcomes.push(PartitionOutcome {
                partition: *partition,
                outcome: outcome.map(|record| records.extend(record)),
            });
        }
        results.push((topic.clone(), outcomes));
    }
    Ok((
        ControllerResult::atomic(check_record_limit(records)?),
        ControllerResponse::Reassigned {
            replication_factor: request.replication_factor,
            topics: results,
        },
    ))
}

fn reassign_partition(
    view: View<'_>,
    topic: &str,
    index: i32,
    replicas: Option<&[i32]>,
    factor_change: ReplicationFactorChange,
) -> ReassignResult {
    let (tp, partition) = match view.find_partition(topic, index) {
        Ok(entry) => entry,
        Err(error) => return Ok(Err(error)),
    };
    match replicas {
        None => cancel_reassignment(view, topic, tp, partition),
        Some(replicas) => {
            let validation = check_replicas(view, replicas)
                .and_then(|()| check_replication_factor(partition, replicas, factor_change));
            if let Err(error) = validation {
                return Ok(Err(error));
            }
            begin_reassignment(view, tp, partition, replicas)
        }
    }
}

fn cancel_reassignment(
    view: View<'_>,
    topic: &str,
    tp: TopicPartition,
    partition: &PartitionRecord,
) -> ReassignResult {
    if !is_in_progress(partition) {
        let text = "the partition is not being reassigned";
        return Ok(refuse(ErrorCode::NoReassignmentInProgress, text));
    }
    let allows_unclean = allows_unclean_elections(view, topic);
    let keeps_in_sync_replica = view
        .rules
        .safeguards
        .cancellation_keeps_an_in_sync_replica
        .is_present();
    match RevertedReassignment::new(partition) {
        Some(revert) if !revert.is_unclean || allows_unclean && !keeps_in_sync_replica => {
            let may_lead = |broker| view.is_broker_active(broker);
            let record = change_partition(view, tp, &may_lead, |change| {
                change.use_configured_election();
                change.isr.clone_from(&revert.isr);
                change.replicas.clone_from(&revert.replicas);
                change.removing.clear();
                change.adding.clear();
            })?;
            Ok(Ok(record))
        }
        _ => Ok(refuse(
            ErrorCode::InvalidReplicaAssignment,
            "to go back, somebody would have to lead who is not in sync",
        )),
    }
}

fn begin_reassignment(
    view: View<'_>,
    tp: TopicPartition,
    partition: &PartitionRecord,
    replicas: &[i32],
) -> ReassignResult {
    let plan = ReassignmentPlan::between(&partition.replicas, replicas);
    // A stale ELR can make an added replica a candidate. Kafka then looks up its directory among the old replicas, which throws.
    let has_thrown = Cell::new(false);
    let may_lead = |broker| {
        let is_active = view.is_broker_active(broker);
        has_thrown.set(has_thrown.get() || is_active && !partition.replicas.contains(&broker));
        is_active
    };
    let record = change_partition(view, tp, &may_lead, |change| {
        change.replicas = plan.replicas;
        if !plan.removing.is_empty() {
            change.removing = plan.removing;
        }
        if !plan.adding.is_empty() {
            change.adding = plan.adding;
        }
    })?;
    if has_thrown.get() {
        let text = "an added replica is a candidate for the leader, and has no directory";
        return Ok(refuse(ErrorCode::UnknownServerError, text));
    }
    Ok(Ok(record))
}

/// Checks whether an administrator may move a partition to these brokers.
pub(crate) fn check_replicas(view: View<'_>, replicas: &[i32]) -> ItemResult {
    let invalid = |text: String| refuse(ErrorCode::InvalidReplicaAssignment, text);
    if replicas.is_empty() {
        return invalid("no replicas are named".to_owned());
    }
    let mut seen = BTreeSet::new();
    for broker in replicas {
        let Some(registration) = view.broker(*broker) else {
            return invalid(format!("broker {broker} is not registered"));
        };
        if view.rules.replication.cordoned_assignment == CordonedAssignment::Refused
            && is_fully_cordoned(registration)
        {
            return invalid(format!(
                "all log directories of broker {broker} are cordoned"
            ));
        }
        if !seen.insert(*broker) {
            return invalid(format!("broker {broker} is named twice"));
        }
    }
    Ok(())
}

/// Whether the broker has log directories, and all of them are cordoned.
pub(crate) fn is_fully_cordoned(broker: &RegisterBrokerRecord) -> bool {
    let cordoned = broker.cordoned_log_dirs.as_deref().unwrap_or_default();
    !broker.log_dirs.is_empty() && broker.log_dirs.iter().all(|id| cordoned.contains(id))
}

fn check_replication_factor(
    partition: &PartitionRecord,
    replicas: &[i32],
    factor_change: ReplicationFactorChange,
) -> ItemResult {
    let current: BTreeSet<i32> = partition
        .replicas
        .iter()
        .chain(&partition.adding_replicas)
        .filter(|broker| !partition.removing_replicas.contains(broker))
        .copied()
        .collect();
    match factor_change {
        ReplicationFactorChange::Refused if current.len() != replicas.len() => refuse(
            ErrorCode::InvalidReplicationFactor,
            format!("the number of replicas is {}", current.len()),
        ),
        ReplicationFactorChange::Refused | ReplicationFactorChange::Allowed => Ok(()),
    }
}
