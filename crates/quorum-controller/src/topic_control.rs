//! Creates and deletes topics (`createTopics` in `4.4:…/controller/ReplicationControlManager.java`).

use std::collections::BTreeMap;

use image::parts::topics::TopicImage;
use records::metadata::{
    PartitionRecord, RecordKind, RemoveTopicRecord, TopicRecord, VersionedRecord,
};
use records::{METADATA_TOPIC, Uuid};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::topic_configs::{TopicConfig, Visibility};

use crate::api_error::{ApiError, ErrorCode};
use crate::config_control::new_topic_records;
use crate::control_state::{ControlState, normalized_name};
use crate::heartbeats::Heartbeats;
use crate::reassignment_control::{check_replicas, is_fully_cordoned};
use crate::replica_placer::{UsableBroker, place};
use crate::request::{
    ConfigSource, ConfiguredTopic, ControllerResponse, CreateTopics, CreatedTopic, EffectiveConfig,
    NewTopic, TopicProperties,
};
use crate::result::{
    ControllerResult, ItemResult, OperationResult, WriteFailure, api_failure, check_record_limit,
    refuse, without_duplicates,
};
use crate::rng::ControllerRng;
use crate::topic_config::{check_topic_name, effective_config};
use crate::view::View;

/// Maximum number of partitions in one request (`MAX_PARTITIONS_PER_BATCH`).
const MAX_PARTITIONS_PER_REQUEST: i64 = 10_000;
/// Bounds the simulator's memory. Kafka releases without a per-request limit place any number of partitions, and only
/// then check that the records fit into a batch.
const MAX_PLACED_PARTITIONS: usize = 100_000;
const NO_LEADER_MESSAGE: &str = "all its brokers are fenced or shutting down";

pub(crate) fn create_topics(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    request: &CreateTopics,
) -> OperationResult {
    let (mut topics, mut refused) = without_duplicates(&request.topics, |spec| &spec.topic.name);
    // The server takes this topic out of the request, so its partitions do not count toward the limit
    // (`createTopics` in `4.4:core/…/server/ControllerApis.scala`).
    for spec in topics.extract_if(.., |spec| spec.topic.name == METADATA_TOPIC) {
        let text = "the name is reserved for the metadata log";
        refused.push((
            spec.topic.name.clone(),
            refuse(ErrorCode::InvalidRequest, text),
        ));
    }
    if view.rules.safeguards.new_topics_are_limited.is_present() {
        let sum: i64 = topics.iter().map(|spec| partition_count(view, spec)).sum();
        let is_exact = view.rules.safeguards.partition_sum_is_exact.is_present();
        check_partition_count(if is_exact { sum } else { i64::from(sum as i32) })?;
    }
    let (mut records, mut results) = (Vec::new(), Vec::new());
    for topic in topics {
        let outcome = create_topic(view, heartbeats, rng, topic, &mut records);
        // This injected bug creates the topic, but responds with an error.
        let outcome = if mutant!(view.rules, NewTopicCalledFailed) && outcome.is_ok() {
            let text = "the topic is not created";
            refuse(ErrorCode::InvalidReplicationFactor, text)
        } else {
            outcome
        };
        results.push(CreatedTopic {
            name: topic.topic.name.clone(),
            outcome,
        });
        records = check_record_limit(records)?;
    }
    results.extend(
        refused
            .into_iter()
            .map(|(name, outcome)| CreatedTopic { name, outcome }),
    );
    Ok((
        ControllerResult::for_execution(records, request.execution),
        ControllerResponse::TopicsCreated(results),
    ))
}

/// Deletes topics. Kafka resolves the names to ids in the committed state (`stable_state`), and then deletes by id
/// (`deleteTopics` in `4.4:core/…/server/ControllerApis.scala`). A topic whose creation is not committed yet is therefore
/// unknown.
pub(crate) fn delete_topics(
    view: View<'_>,
    stable_state: Option<&ControlState>,
    names: &[String],
) -> (ControllerResult, ControllerResponse) {
    let (unique, duplicates) = without_duplicates(names, |name| name);
    let mut records = Vec::new();
    let mut outcomes = BTreeMap::from_iter(duplicates);
    for name in unique {
        let outcome = match stable_state.and_then(|state| state.image().topics().by_name(name)) {
            None => {
                let text = format!("there is no topic {name}");
                refuse(ErrorCode::UnknownTopicOrPartition, text)
            }
            Some(topic) => removal_record(view, topic).map(|record| records.push(record)),
        };
        outcomes.insert(name.clone(), outcome);
    }
    // Kafka shuffles the results, so those of real nodes are put into the order of the request too.
    let results = names.iter().filter_map(|name| outcomes.remove_entry(name));
    (
        ControllerResult::atomic(records),
        ControllerResponse::TopicsDeleted(results.collect()),
    )
}

/// Like [`delete_topics`]. Kafka looks up the names in the committed state, because it authorizes by name.
pub(crate) fn delete_topics_by_id(
    view: View<'_>,
    stable_state: Option<&ControlState>,
    ids: &[Uuid],
) -> (ControllerResult, ControllerResponse) {
    let (ids, mut results) = without_duplicates(ids, |id| id);
    let mut records = Vec::new();

    for id in ids {
        let outcome = match stable_state.and_then(|state| state.image().topics().by_id(*id)) {
            _ if *id == Uuid::ZERO => refuse(
                ErrorCode::InvalidRequest,
                "a topic has neither a name nor an id",
            ),
            None => refuse(ErrorCode::UnknownTopicId, "no topic has this id"),
            Some(topic) => removal_record(view, topic).map(|record| {
                records.push(record);
                topic.name().to_owned()
            }),
        };
        results.push((*id, outcome));
    }
    results.sort_by_key(|(id, _)| *id);
    (
        ControllerResult::atomic(records),
        ControllerResponse::TopicsDeletedById(results),
    )
}

/// The record that removes a topic of the committed state, unless an uncommitted record has removed it.
fn removal_record(view: View<'_>, topic: &TopicImage) -> ItemResult<VersionedRecord> {
    if view.image().topics().by_id(topic.id()).is_none() {
        let text = format!("topic {} is deleted already", topic.name());
        return refuse(ErrorCode::UnknownTopicId, text);
    }
    let record = RemoveTopicRecord {
        topic_id: topic.id(),
        ..Default::default()
    };
    Ok(VersionedRecord::new(0, record))
}

fn partition_count(view: View<'_>, spec: &ConfiguredTopic) -> i64 {
    match spec.topic.partitions {
        _ if !spec.assignments.is_empty() => spec.assignments.len() as i64,
        -1 => i64::from(view.config.default_partitions),
        count => i64::from(count.max(0)),
    }
}

/// Refuses a request for more than `MAX_PARTITIONS_PER_REQUEST` partitions in total.
pub(crate) fn check_partition_count(sum: i64) -> Result<(), WriteFailure> {
    if sum > MAX_PARTITIONS_PER_REQUEST {
        let text = format!("more than {MAX_PARTITIONS_PER_REQUEST} partitions at once");
        return Err(api_failure(ErrorCode::PolicyViolation, text));
    }
    Ok(())
}

fn check_new_name(view: View<'_>, name: &str) -> ItemResult {
    if view.is_name_taken(name) {
        let text = format!("there is a topic {name}");
        return refuse(ErrorCode::TopicAlreadyExists, text);
    }
    check_topic_name(name)?;
    let metric_name = normalized_name(name);
    match metric_name.and_then(|normalized| view.state.colliding_names.get(&normalized)) {
        Some(_) => refuse(
            ErrorCode::InvalidTopic,
            format!("metrics would not tell {name} from another topic"),
        ),
        None => Ok(()),
    }
}

fn usable_brokers(view: View<'_>, heartbeats: &Heartbeats) -> Vec<UsableBroker> {
    let cluster = view.image().cluster();
    let usable = heartbeats.usable_brokers().filter_map(|(id, is_fenced)| {
        let broker = cluster.broker(id)?;
        (!is_fully_cordoned(broker)).then(|| UsableBroker {
            id: id.0,
            rack: broker.rack.clone(),
            is_fenced,
        })
    });
    usable.collect()
}

fn create_topic(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    spec: &ConfiguredTopic,
    records: &mut Vec<VersionedRecord>,
) -> ItemResult<TopicProperties> {
    let name = &spec.topic.name;
    check_new_name(view, name)?;
    let config_records = new_topic_records(view, name, &spec.configs)?;
    let partitions = if spec.assignments.is_empty() {
        automatic_partitions(view, heartbeats, rng, &spec.topic)?
    } else {
        manual_partitions(view, spec)?
    };
    let topic_id = rng.ids.next_id(view.rules.release);
    let properties = TopicProperties {
        id: topic_id,
        partitions: partitions.len(),
        replication_factor: partitions
            .first()
            .map_or(0, |partition| partition.replicas.len()),
        configs: new_topic_configs(view, spec),
    };
    let record = TopicRecord {
        name: name.clone(),
        topic_id,
        ..Default::default()
    };
    records.push(VersionedRecord::new(0, record));
    records.extend(config_records);
    for (index, partition) in (0..).zip(partitions) {
        records.push(partition_record(view, topic_id, index, partition));
    }
    Ok(properties)
}

fn automatic_partitions(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    topic: &NewTopic,
) -> ItemResult<Vec<PartitionRecord>> {
    if topic.replication_factor < -1 || topic.replication_factor == 0 {
        let text = "the replication factor has to be positive, or -1 for the default";
        return refuse(ErrorCode::InvalidReplicationFactor, text);
    }
    if topic.partitions < -1 || topic.partitions == 0 {
        let text = "the number of partitions has to be positive, or -1 for the default";
        return refuse(ErrorCode::InvalidPartitions, text);
    }
    let or_default = |value: i32, default| if value == -1 { default } else { value };
    let count = or_default(topic.partitions, view.config.default_partitions);
    let factor = or_default(
        topic.replication_factor,
        view.config.default_replication_factor,
    );
    let placement = place_partitions(view, heartbeats, rng, count.max(0) as usize, factor)?;
    placement.into_iter().collect()
}

/// Places new partitions. The outer error means that placement failed; an inner error means that a partition has no active replica.
pub(crate) fn place_partitions(
    view: View<'_>,
    heartbeats: &Heartbeats,
    rng: &mut ControllerRng,
    count: usize,
    factor: i32,
) -> ItemResult<Vec<ItemResult<PartitionRecord>>> {
    let code = ErrorCode::InvalidReplicationFactor;
    let brokers = usable_brokers(view, heartbeats);
    let count = count.min(MAX_PLACED_PARTITIONS);
    let placement = place(count, factor, brokers, &mut rng.placer);
    let placement = placement.map_err(|error| ApiError::new(code, error.to_string()))?;
    let partition = |replicas| {
        new_partition(view, replicas).ok_or_else(|| ApiError::new(code, NO_LEADER_MESSAGE))
    };
    Ok(placement.into_iter().map(partition).collect())
}

fn manual_partitions(view: View<'_>, spec: &ConfiguredTopic) -> ItemResult<Vec<PartitionRecord>> {
    if (spec.topic.partitions, spec.topic.replication_factor) != (-1, -1) {
        let text =
            "with assignments, the number of partitions and the replication factor must be -1";
        return refuse(ErrorCode::InvalidRequest, text);
    }
    let factor = spec
        .assignments
        .first()
        .map_or(0, |(_, replicas)| replicas.len());
    let mut partitions = BTreeMap::new();
    for (index, replicas) in &spec.assignments {
        partitions.insert(*index, assign_partition(view, replicas, factor)?);
    }
    if !partitions
        .keys()
        .copied()
        .eq(0..spec.assignments.len() as i32)
    {
        let text = "the partition indexes must count from 0, without gaps and repetitions";
        return refuse(ErrorCode::InvalidReplicaAssignment, text);
    }
    Ok(partitions.into_values().collect())
}

/// A new partition with manually assigned `replicas`, whose number must equal the topic's replication `factor`.
pub(crate) fn assign_partition(
    view: View<'_>,
    replicas: &[i32],
    factor: usize,
) -> ItemResult<PartitionRecord> {
    let code = ErrorCode::InvalidReplicaAssignment;
    check_replicas(view, replicas)?;
    if replicas.len() != factor {
        return refuse(code, format!("the other partitions have {factor} replicas"));
    }
    new_partition(view, replicas.to_vec()).ok_or_else(|| ApiError::new(code, NO_LEADER_MESSAGE))
}

pub(crate) fn partition_record(
    view: View<'_>,
    topic_id: Uuid,
    partition_id: i32,
    partition: PartitionRecord,
) -> VersionedRecord {
    let record = PartitionRecord {
        partition_id,
        topic_id,
        ..partition
    };
    VersionedRecord::new(view.record_version(RecordKind::Partition), record)
}

/// A new partition on these brokers; `None` if none of them can lead it.
fn new_partition(view: View<'_>, replicas: Vec<i32>) -> Option<PartitionRecord> {
    let ids = replicas.iter().copied();
    let isr: Vec<i32> = ids.filter(|id| view.is_broker_active(*id)).collect();
    let leader = *isr.first()?;
    let has_directories = view.supports(records::feature::Capability::DirectoryAssignment);
    let directories = replicas.iter().map(|id| view.default_directory(*id));
    Some(PartitionRecord {
        directories: directories.filter(|_| has_directories).collect(),
        replicas,
        isr,
        leader,
        leader_epoch: 0,
        partition_epoch: 0,
        ..Default::default()
    })
}

/// The effective configuration of a topic whose records are not replayed yet.
fn new_topic_configs(view: View<'_>, spec: &ConfiguredTopic) -> Vec<EffectiveConfig> {
    let resolve = |config: &'static TopicConfig| match spec
        .configs
        .iter()
        .rfind(|(name, _)| name == config.name)
    {
        Some((_, value)) => Some(EffectiveConfig {
            name: config.name,
            value: value.clone(),
            source: ConfigSource::Topic,
        }),
        None => {
            (config.visibility == Visibility::Public).then(|| effective_config(view, config, None))
        }
    };
    TopicConfig::of_release(view.rules.release)
        .filter_map(resolve)
        .collect()
}
