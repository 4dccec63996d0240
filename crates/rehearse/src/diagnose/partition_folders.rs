//! Inspects the partition folders and checkpoint files of brokers before any node starts.

use std::collections::BTreeMap;
use std::fmt::Display;

use disk::path;
use engine::describe::{counted, nodes};
use raft_log::Corrupt;
use raft_log::partition_metadata::{self, PartitionMetadata};
use records::NodeId;

use super::cause::Cause;
use super::finding::{Finding, RecoveryProcedure};
use crate::inventory::Inventory;
use crate::messages::{Candidacy, Placement};
use crate::plan::{Edit, Plan};
use crate::text::{partition_list, truncated_list};

/// Reports electable replicas that lack records. A run can miss them: which replica is elected depends on the order of fencing.
pub(super) fn replicas_behind(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    // An empty procedure stands for electing other replicas first (`ProcedureKind::ElectLeaders`).
    let behind = inventory.partitions.wrongly_electable(&Placement::of(plan));
    let findings = behind.into_iter().map(|((id, candidacy), names)| {
        let (role, condition) = match candidacy {
            Candidacy::InSync => ("in the ISR", ""),
            Candidacy::Eligible => ("an eligible leader replica", ""),
            Candidacy::EligibleIfClean => ("an eligible leader replica", "; it stays eligible only after a clean shutdown, which the copy does not show"),
        };
        let fact = format!(
            "is {role} of {}, but lacks records that other replicas have: if it is elected, they truncate their logs{condition}",
            partition_list(&names)
        );
        Finding::for_node(Cause::ReplicaBehind, id, &fact).with_procedures([RecoveryProcedure::default()])
    });
    findings.collect()
}

/// Reports damaged checkpoints and segments. An unreadable checkpoint takes its whole directory offline
/// (`4.4:storage/…/CheckpointFileWithFailureHandler.java`).
pub(super) fn damaged_files(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    let mut by_node: BTreeMap<NodeId, Vec<(&String, &Corrupt)>> = BTreeMap::new();
    let placement = Placement::of(plan);
    for (node, file, damage) in &inventory.partitions.anomalies.damaged {
        if placement.reads(*node, file) {
            by_node.entry(*node).or_default().push((file, damage));
        }
    }
    let findings = by_node.into_iter().map(|(node, damaged)| {
        let files: Vec<String> = damaged.iter().map(|(file, _)| (*file).clone()).collect();
        let fact = format!("cannot load a log directory because of {}", damaged[0].1);
        let title = format!("move {} of node {node} away", truncated_list(&files));
        let edits = files.into_iter().map(|file| Edit::Remove { node, file });
        Finding::for_node(Cause::DamagedFile, node, &fact).with_edits(title, edits)
    });
    let segments = inventory.partitions.anomalies.invalid_tails.iter();
    let segments = segments.filter(|(node, file, _)| placement.reads(*node, file));
    let tail_findings = segments.map(|(node, file, bytes)| {
        let fact = format!("has {bytes} invalid bytes at the end of {file}, so it can exit, or delete the segments after it: back the file up, and remove them with `truncate -s -{bytes}`");
        Finding::for_node(Cause::DamagedFile, *node, &fact)
    });
    findings.chain(tail_findings).collect()
}

pub(super) fn damaged_replica(
    node: NodeId,
    reason: impl Display,
    partitions: &[String],
) -> Finding {
    let names = truncated_list(partitions);
    let fact = format!(
        "can exit at its start, or delete messages of {names}, because {reason}: back those folders up first"
    );
    Finding::for_node(Cause::DamagedFile, node, &fact)
        .with_node_and_tag(Some(node), Finding::DAMAGED_REPLICA)
        .with_procedures([RecoveryProcedure::default()])
}

/// Reports the retention settings of configuration files that delete messages. Dynamic ones were in force before the stop.
pub(super) fn deleting_retention(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    let deleted: BTreeMap<_, _> = Placement::all_of(plan)
        .iter()
        .flat_map(|placement| inventory.partitions.deleted_by_static_retention(placement))
        .collect();
    let findings = deleted.into_iter().map(|((node, setting), names)| {
        let partitions = partition_list(&Vec::from_iter(names));
        let fact = format!("deletes messages of {partitions} soon after its start, because of {setting}: raise it first, unless that is intended");
        Finding::for_node(Cause::Configuration, node, &fact)
            .with_node_and_tag(Some(node), Finding::DELETING_RETENTION)
            .with_headline(format!("{setting} deletes messages after the start"))
    });
    findings.collect()
}

/// Reports brokers whose own metadata logs end too early. A missing shutdown marker alone is not reported, because a kill explains it.
pub(super) fn restored_disks(inventory: &Inventory) -> Option<Finding> {
    let (ids, names) = inventory
        .partitions
        .on_backdated_disks(&inventory.recorded.dates.outdated);
    let nodes = nodes(&Vec::from_iter(ids));
    let description = format!(
        "the controllers have heard from {nodes} after the last record on disk, as after a restore: newer messages of {} may be gone",
        partition_list(&names)
    );
    let headline = format!("the disks of {nodes} look older than the cluster");
    (!names.is_empty())
        .then(|| Finding::new(Cause::ReplicasGone, description).with_headline(headline))
}

pub(super) fn renamed_folders(inventory: &Inventory) -> Vec<Finding> {
    let renamed = &inventory.partitions.anomalies.renamed;
    let findings = renamed.iter().cloned().map(|(node, from, to)| {
        let fact = format!(
            "has the partition {} under the name {}",
            path::file_name(&to),
            path::file_name(&from)
        );
        let title = format!("rename {from} of node {node} to {to}");
        Finding::for_node(Cause::PartitionsElsewhere, node, &fact)
            .with_edits(title, [Edit::Move { node, from, to }])
    });
    findings.collect()
}

pub(super) fn replicas_without_segments(inventory: &Inventory) -> impl Iterator<Item = Finding> {
    let by_node = inventory.partitions.fetched_again().into_iter();
    by_node.map(|(node, names)| {
        let fact = format!(
            "has no readable segment of {}: it is outside their ISRs, so a start fetches all their messages again",
            counted(names.len() as u64, "partition")
        );
        Finding::for_node(Cause::ReplicaBehind, node, &fact)
            .with_node_and_tag(Some(node), Finding::FETCHES_AGAIN)
            .with_headline(format!("node {node} has lost the segments of its replicas"))
    })
}

pub(super) fn replicas_with_holes(inventory: &Inventory) -> Vec<Finding> {
    let mut by_node: BTreeMap<NodeId, Vec<String>> = BTreeMap::new();
    for (node, folder) in inventory.partitions.replicas_with_holes() {
        by_node.entry(node).or_default().push(folder);
    }
    let findings = by_node.into_iter().map(|(node, folders)| {
        let names = truncated_list(&folders);
        let fact =
            format!("lacks older segments of {names}, which a follower does not fetch again");
        let title =
            format!("move {names} of node {node} away, so that it fetches all records again");
        let edits = folders.into_iter().map(|file| Edit::Remove { node, file });
        Finding::for_node(Cause::ReplicaBehind, node, &fact).with_edits(title, edits)
    });
    findings.collect()
}

pub(super) fn folders_without_topic_id(inventory: &Inventory) -> Vec<Finding> {
    let mut by_node: BTreeMap<(NodeId, bool), (Vec<String>, Vec<Edit>)> = BTreeMap::new();
    let mut known_topics = BTreeMap::new();
    for (node, folder, topic_id) in inventory.partitions.folders_without_topic_id() {
        // A broker that missed the recreation of a topic has the old topic's records. Writing the new topic id would make them look
        // current.
        let is_current = known_topics
            .entry(node)
            .or_insert_with(|| inventory.topics_known_to(node))
            .contains(&topic_id);
        let (names, edits) = by_node.entry((node, !is_current)).or_default();
        names.push(path::file_name(&folder).to_owned());
        let content = PartitionMetadata {
            version: 0,
            topic_id,
        }
        .to_bytes();
        edits.push(Edit::Put {
            node,
            file: path::join(&folder, partition_metadata::FILE_NAME),
            content,
        });
    }
    let findings = by_node.into_iter().map(|((node, is_uncertain), (names, edits))| {
        let names = truncated_list(&names);
        let fact = format!(
            "has no readable partition.metadata in {names}: a broker renames a folder without that file to -stray and starts it empty, and exits if the file is damaged"
        );
        if is_uncertain {
            let fact = format!("{fact}; its own metadata log lacks that topic, so the folder may be left from a deleted one");
            return Finding::for_node(Cause::PartitionWithoutTopicId, node, &fact).with_node_and_tag(Some(node), "unknown topic");
        }
        let procedure = RecoveryProcedure::new(format!("write partition.metadata of {names} on node {node}"), edits);
        let procedure = procedure.only_if("these folders are not left from deleted topics of the same names");
        Finding::for_node(Cause::PartitionWithoutTopicId, node, &fact).with_procedures([procedure])
    });
    findings.collect()
}
