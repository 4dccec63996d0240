//! Reference implementations of the conditions that read one disk or one metadata image.

use image::MetadataImage;
use listener::RaftClient as _;
use node::Node;
use raft_log::batch::{Batch, read_batches};
use records::NodeId;
use records::metadata::MetadataRecord;
use scenario::condition::{Count, Entity, PartitionState};
use world::Machine;

pub(super) fn count_matches(count: Count, actual: i64) -> bool {
    match count {
        Count::Exactly(expected) => (expected..=expected).contains(&actual),
        Count::AtLeast(min) => (min..).contains(&actual),
        Count::AtMost(max) => (..=max).contains(&actual),
    }
}

pub(super) fn batches(machine: &Machine) -> Vec<Batch> {
    let files = machine.disk().files_in(machine.partition_dir());
    let segments = files.filter(|file| file.name.rsplit('.').next() == Some("log"));
    let results = segments.flat_map(|file| read_batches(file.name, &file.content(), 0));
    results.map_while(Result::ok).collect()
}

/// The metadata records on the disk below an offset.
pub(super) fn records(machine: &Machine, end: i64) -> Vec<MetadataRecord> {
    let batches = batches(machine).into_iter();
    let data = batches.filter(|batch| !batch.is_control() && batch.last_offset() < end);
    let all = data.flat_map(|batch| batch.data_records().unwrap());
    all.map(|entry| entry.record).collect()
}

pub(super) fn log_end(machine: &Machine) -> i64 {
    if let Some(node) = machine.node() {
        return node.replica().log_end_offset();
    }
    // After a fetched snapshot, the only segment is empty, and its base offset is the log end offset.
    let files = machine.disk().files_in(machine.partition_dir());
    let bases = files.filter_map(|file| file.name.strip_suffix(".log")?.parse().ok());
    bases
        .chain(batches(machine).last().map(Batch::next_offset))
        .max()
        .unwrap_or(0)
}

pub(super) fn is_in_transaction(machine: &Machine) -> bool {
    let is_open = |record: &MetadataRecord| match record {
        MetadataRecord::BeginTransaction(_) => Some(true),
        MetadataRecord::EndTransaction(_) | MetadataRecord::AbortTransaction(_) => Some(false),
        _ => None,
    };
    records(machine, i64::MAX).iter().rev().find_map(is_open) == Some(true)
}

pub(super) fn count_partitions(image: &MetadataImage, state: PartitionState) -> i64 {
    let mut count = 0;
    for topic in image.topics().iter() {
        // Config resource type 2 is a topic.
        let min = image.configs().get(2, topic.name(), "min.insync.replicas");
        let min = min.map_or(1, |text| text.parse().unwrap());
        for partition in topic.partitions() {
            count += i64::from(match state {
                PartitionState::Offline => partition.leader < 0,
                PartitionState::UnderMinIsr => {
                    partition.leader >= 0 && partition.isr.len() < partition.replicas.len().min(min)
                }
                _ => {
                    partition.leader < 0
                        || partition
                            .replicas
                            .iter()
                            .any(|id| !partition.isr.contains(id))
                }
            });
        }
    }
    count
}

pub(super) fn feature_level(node: &Node, name: &str) -> Option<i16> {
    let features = node.image().features();
    let built_in = [
        ("metadata.version", features.metadata_version()?.0),
        ("kraft.version", node.replica().kraft_version()),
    ];
    let mut levels = built_in.into_iter().chain(features.levels());
    Some(
        levels
            .find(|(feature, _)| *feature == name)
            .map_or(0, |(_, level)| level),
    )
}

/// `None` until the node's loader has caught up.
pub(super) fn loaded_image(node: &Node) -> Option<&MetadataImage> {
    let loader = node.loader()?;
    (!loader.is_catching_up()).then(|| loader.image())
}

pub(super) fn is_in_isrs(image: &MetadataImage, NodeId(id): NodeId) -> bool {
    let all = image
        .topics()
        .iter()
        .flat_map(image::parts::topics::TopicImage::partitions);
    all.filter(|partition| partition.leader != -1)
        .all(|partition| partition.replicas.contains(&id) == partition.isr.contains(&id))
}

/// Whether the entity exists; `None` if that is unknown. Scans the image instead of using its indexes.
pub(super) fn has_entity(image: &MetadataImage, entity: &Entity) -> Option<bool> {
    let partitions_of = |name: &str| {
        let matching_topic = image.topics().iter().find(|topic| topic.name() == name);
        matching_topic.map(|topic| topic.partitions().collect::<Vec<_>>())
    };
    Some(match entity {
        Entity::Topic { name, partitions } => partitions_of(name).is_some_and(|all| {
            count_matches(partitions.unwrap_or(Count::AtLeast(0)), all.len() as i64)
        }),
        Entity::Partition {
            topic,
            index,
            leader: None,
            isr: None,
        } => partitions_of(topic).unwrap_or_default().len() > *index as usize,
        Entity::Partition {
            topic,
            index,
            leader,
            isr,
        } => {
            let actual = *partitions_of(topic)?.get(*index as usize)?;
            let equals_isr = |ids: &Vec<NodeId>| {
                ids.len() == actual.isr.len() && ids.iter().all(|id| actual.isr.contains(&id.0))
            };
            [None, Some(NodeId(actual.leader))].contains(leader) && isr.iter().all(equals_isr)
        }
        Entity::Config {
            resource,
            key,
            value,
        } => image.configs().iter().any(|entry| {
            entry
                == (
                    resource.kind as i8,
                    &*resource.name,
                    &**key,
                    value.as_deref().unwrap_or(entry.3),
                )
        }),
        Entity::Acl(expected) => image.acls().iter().cloned().any(|acl| {
            *expected
                == quorum_controller::request::Acl::new(
                    (acl.resource_type, acl.resource_name, acl.pattern_type),
                    (acl.principal, acl.host, acl.operation, acl.permission_type),
                )
        }),
        Entity::ScramUser {
            name,
            mechanism,
            iterations,
        } => image.scram().iter().any(|user| {
            user.name == *name
                && [None, Some(user.mechanism)].contains(mechanism)
                && [None, Some(user.iterations)].contains(iterations)
        }),
        other => panic!("{other} has no definition"),
    })
}
