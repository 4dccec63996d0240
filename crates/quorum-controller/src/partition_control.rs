//! Adds partitions to topics (`createPartitions` in `4.4:…/controller/ReplicationControlManager.java`).

use determinism::java::HashTable;
use image::parts::topics::TopicImage;
use records::metadata::VersionedRecord;
use releases::admin::AdminRules;

use crate::api_error::{ApiError, ErrorCode};
use crate::config::ControllerConfig;
use crate::heartbeats::Heartbeats;
use crate::java_map::JavaMap;
use crate::request::{ControllerResponse, CreatePartitions, NewPartitions};
use crate::result::{ControllerResult, WriteFailure, without_duplicates};
use crate::rng::ControllerRng;
use crate::timeline_table::TimelineTable;
use crate::topic_control::{
    assigned_partition, check_partition_count, partition_record, placed_partitions,
};
use crate::view::View;

pub(crate) fn create_partitions(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    request: &CreatePartitions,
) -> Result<(ControllerResult, ControllerResponse), WriteFailure> {
    let (topics, mut results) = without_duplicates(&request.topics, |new| &new.topic);
    if AdminRules::of(view.rules.release).limits_new_partitions {
        check_partition_count(topics.iter().filter_map(|new| {
            let current = view
                .image()
                .topics()
                .named(&new.topic)?
                .partitions()
                .count();
            Some((i64::from(new.count) - current as i64).max(0))
        }))?;
    }
    // The server passes the topics in the order of a hash set (`4.4:core/…/server/ControllerApis.scala`).
    let topics = JavaMap::of(
        HashTable::new(),
        topics.into_iter().map(|new| (new.topic.as_str(), new)),
    );
    let mut records = Vec::new();
    for (name, requested) in topics.into_ordered() {
        let outcome = add_partitions(view, heartbeats, rng, requested, &mut records);
        results.push((name.to_owned(), outcome));
    }
    Ok((
        ControllerResult::for_execution(records, request.execution),
        ControllerResponse::PartitionsCreated(results),
    ))
}

/// As in Kafka, the records before an error are kept: a topic can get an error and some of its new partitions.
fn add_partitions(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    requested: &NewPartitions,
    records: &mut Vec<VersionedRecord>,
) -> Result<(), ApiError> {
    let refuse = |error, text: String| Err(ApiError::new(error, text));
    let name = &requested.topic;
    let Some(topic) = view.image().topics().named(name) else {
        return refuse(
            ErrorCode::UnknownTopicOrPartition,
            format!("there is no topic {name}"),
        );
    };
    let current = topic.partitions().count();
    let additional = (requested.count.max(0) as usize).saturating_sub(current);
    if additional == 0 {
        return refuse(
            ErrorCode::InvalidPartitions,
            format!("the count must be above the current {current}"),
        );
    }
    if requested
        .assignments
        .as_ref()
        .is_some_and(|all| all.len() != additional)
    {
        return refuse(
            ErrorCode::InvalidReplicaAssignment,
            format!("each of the {additional} new partitions needs one assignment"),
        );
    }
    let Some(factor) = replication_factor(view, topic) else {
        return refuse(
            ErrorCode::UnknownServerError,
            format!("topic {name} has no partitions"),
        );
    };
    let partitions = if let Some(assignments) = &requested.assignments {
        let assigned = assignments
            .iter()
            .map(|replicas| assigned_partition(view, replicas, factor));
        let assigned = assigned.collect::<Result<Vec<_>, _>>()?;
        assigned.into_iter().map(Ok).collect()
    } else {
        placed_partitions(view, heartbeats, rng, additional, factor as i32)?
    };
    for (index, partition) in (current as i32..).zip(partitions) {
        let record = partition_record(view, topic.id(), index, partition?);
        if records.len() >= ControllerConfig::MAX_RECORDS_PER_BATCH {
            return refuse(
                ErrorCode::UnknownServerError,
                "the remaining partitions do not fit into the batch".to_owned(),
            );
        }
        records.push(record);
    }
    Ok(())
}

/// Kafka takes the number of replicas from the first partition of its hash table, which is not always partition 0.
fn replication_factor(view: View<'_>, topic: &TopicImage) -> Option<usize> {
    if view
        .rules
        .safeguards
        .factor_is_of_partition_zero
        .is_present()
    {
        return Some(topic.partition(0)?.replicas.len());
    }
    let mut table = TimelineTable::new(|index: &i32| *index);
    // A change replaces its entry, which can grow the table.
    let changed = topic
        .partitions()
        .find(|partition| partition.partition_epoch > 0);
    for partition in topic.partitions().chain(changed) {
        table.insert(partition.partition_id, partition.replicas.len());
    }
    table.in_order().first().map(|(_, replicas)| **replicas)
}
