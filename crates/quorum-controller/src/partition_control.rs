//! Adds partitions to topics (`createPartitions` in `4.4:…/controller/ReplicationControlManager.java`).

use determinism::java::HashTable;
use image::parts::topics::TopicImage;
use records::metadata::VersionedRecord;

use crate::api_error::ErrorCode;
use crate::config::ControllerConfig;
use crate::heartbeats::Heartbeats;
use crate::java_map::in_map_order;
use crate::request::{ControllerResponse, CreatePartitions, NewPartitions};
use crate::result::{ControllerResult, ItemResult, OperationResult, refuse, without_duplicates};
use crate::rng::ControllerRng;
use crate::timeline_table::TimelineTable;
use crate::topic_control::{
    assign_partition, check_partition_count, partition_record, place_partitions,
};
use crate::view::View;

pub(crate) fn create_partitions(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    request: &CreatePartitions,
) -> OperationResult {
    let (topics, mut results) = without_duplicates(&request.topics, |spec| &spec.topic);
    if view
        .rules
        .safeguards
        .new_partitions_are_limited
        .is_present()
    {
        check_partition_count(
            topics
                .iter()
                .filter_map(|spec| {
                    let topic = view.image().topics().by_name(&spec.topic)?;
                    let current_count = topic.partitions().count();
                    Some((i64::from(spec.count) - current_count as i64).max(0))
                })
                .sum(),
        )?;
    }
    // The server passes the topics in the order of a hash set (`4.4:core/…/server/ControllerApis.scala`).
    let topics = in_map_order(
        HashTable::new(),
        topics.into_iter().map(|spec| (spec.topic.as_str(), spec)),
    );
    let mut records = Vec::new();
    for (name, spec) in topics {
        let outcome = add_partitions(view, heartbeats, rng, spec, &mut records);
        results.push((name.to_owned(), outcome));
    }
    Ok((
        ControllerResult::for_execution(records, request.execution),
        ControllerResponse::PartitionsCreated(results),
    ))
}

/// Appends the records for the new partitions of one topic. As in Kafka, records appended before an error are kept.
fn add_partitions(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    spec: &NewPartitions,
    records: &mut Vec<VersionedRecord>,
) -> ItemResult {
    let name = &spec.topic;
    let Some(topic) = view.image().topics().by_name(name) else {
        return refuse(
            ErrorCode::UnknownTopicOrPartition,
            format!("there is no topic {name}"),
        );
    };
    let current_count = topic.partitions().count();
    let added_count = (spec.count.max(0) as usize).saturating_sub(current_count);
    if added_count == 0 {
        return refuse(
            ErrorCode::InvalidPartitions,
            format!("the count must be above the current {current_count}"),
        );
    }
    if spec
        .assignments
        .as_ref()
        .is_some_and(|assignments| assignments.len() != added_count)
    {
        return refuse(
            ErrorCode::InvalidReplicaAssignment,
            format!("each of the {added_count} new partitions needs one assignment"),
        );
    }
    let Some(factor) = replication_factor(view, topic) else {
        return refuse(
            ErrorCode::UnknownServerError,
            format!("topic {name} has no partitions"),
        );
    };
    let partitions: Vec<ItemResult<_>> = if let Some(assignments) = &spec.assignments {
        let partitions = assignments
            .iter()
            .map(|replicas| assign_partition(view, replicas, factor));
        let partitions = partitions.collect::<Result<Vec<_>, _>>()?;
        partitions.into_iter().map(Ok).collect()
    } else {
        place_partitions(view, heartbeats, rng, added_count, factor as i32)?
    };
    if view
        .rules
        .safeguards
        .new_partitions_are_all_or_none
        .is_present()
        && let Some(error) = partitions
            .iter()
            .find_map(|partition| partition.as_ref().err())
    {
        return Err(error.clone());
    }
    for (index, partition) in (current_count as i32..).zip(partitions) {
        let record = partition_record(view, topic.id(), index, partition?);
        if records.len() >= ControllerConfig::MAX_RECORDS_PER_BATCH {
            return refuse(
                ErrorCode::UnknownServerError,
                "the remaining partitions do not fit into the batch",
            );
        }
        records.push(record);
    }
    Ok(())
}

/// The replica count of partition 0, or, with bug KAFKA-21252, of the first partition in hash order. `None` without partitions.
fn replication_factor(view: View<'_>, topic: &TopicImage) -> Option<usize> {
    let uses_partition_zero = view.rules.safeguards.factor_is_of_partition_zero;
    if uses_partition_zero.is_present() {
        return Some(topic.partition(0)?.replicas.len());
    }
    let mut table = TimelineTable::new(|index: &i32| *index);
    // Kafka reinserts a partition on each update, which can resize the table and so change the order.
    let updated_partition = topic
        .partitions()
        .find(|partition| partition.partition_epoch > 0);
    for partition in topic.partitions().chain(updated_partition) {
        table.insert(partition.partition_id, partition.replicas.len());
    }
    table.in_order().first().map(|(_, count)| **count)
}
