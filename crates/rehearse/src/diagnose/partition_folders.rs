//! Inspects the partition folders and checkpoint files of brokers before any node starts.

use std::collections::BTreeMap;
use std::fmt::Display;

use disk::path;
use engine::describe::{counted, nodes};
use raft_log::partition_metadata::{self, PartitionMetadata};
use records::NodeId;

use super::cause::Cause;
use super::finding::{Finding, RecoveryProcedure};
use crate::inventory::Inventory;
use crate::lists::grouped;
use crate::messages::{BrokerStart, Candidacy, Effect, Placement, Replica, UnknownReason};
use crate::plan::{Edit, Plan};
use crate::text::{partition_list, truncated_list};

/// Reports electable replicas that lack records. A run can miss them: which replica is elected depends on the order of fencing.
pub(super) fn replicas_behind(placement: &Placement, inventory: &Inventory) -> Vec<Finding> {
    // An empty procedure stands for electing other replicas first (`ProcedureKind::ElectLeaders`).
    let behind = inventory.partitions.wrongly_electable(placement);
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
pub(super) fn damaged_files(placement: &Placement, inventory: &Inventory) -> Vec<Finding> {
    let damaged = inventory.partitions.anomalies.damaged.iter();
    let read = damaged.filter(|(node, file, _)| placement.reads(*node, file));
    let by_node: BTreeMap<_, Vec<_>> =
        grouped(read.map(|(node, file, damage)| (*node, (file, damage))));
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

/// Reports one effect of a start on the replicas of `node`, unless it is routine.
pub(super) fn start_findings<'a>(
    effect: &Effect,
    node: NodeId,
    replicas: impl Iterator<Item = Replica<'a>> + Clone,
    inventory: &Inventory,
) -> Vec<Finding> {
    let names = || replicas.clone().map(Replica::name).collect::<Vec<_>>();
    let damaged = |reason: &dyn Display| {
        let names = truncated_list(names());
        let fact = format!(
            "can exit at its start, or delete messages of {names}, because {reason}: back those folders up first"
        );
        Finding::for_node(Cause::DamagedFile, node, &fact)
            .with_tag(Finding::DAMAGED_REPLICA)
            .with_procedures([RecoveryProcedure::default()])
    };
    vec![match effect {
        Effect::Damaged(reason) => damaged(reason),
        Effect::OutdatedLogStart => damaged(&UnknownReason::WrongLogStart),
        Effect::DamagedHeader => {
            let header = replicas.clone().find_map(Replica::suspect_header);
            return Vec::from_iter(header.map(|header| damaged(header)));
        }
        // Dynamic settings were in force before the stop.
        Effect::Deletes(setting) if !setting.is_dynamic => {
            let fact = format!(
                "deletes messages of {} soon after its start",
                partition_list(&names())
            );
            retention_finding(node, &fact, setting)
        }
        Effect::Compacts => {
            let partitions = partition_list(&names());
            let fact = format!(
                "compacts {partitions} for the first time after its start, because of log.cleanup.policy in its file: that keeps only the last message of each key, so remove it first, unless that is intended"
            );
            Finding::for_node(Cause::Configuration, node, &fact)
                .with_tag(Finding::DELETING_COMPACTION)
                .with_headline("log.cleanup.policy removes messages after the start")
        }
        Effect::FetchesAgain => {
            let fact = format!(
                "has no readable segment of {}: it is outside their ISRs, so a start fetches all their messages again",
                counted(replicas.count() as u64, "partition")
            );
            Finding::for_node(Cause::ReplicaBehind, node, &fact)
                .with_tag(Finding::FETCHES_AGAIN)
                .with_headline(format!("node {node} has lost the segments of its replicas"))
        }
        Effect::KeepsHole => {
            let folders: Vec<_> = replicas.map(Replica::folder).collect();
            let names = truncated_list(&folders);
            let fact =
                format!("lacks older segments of {names}, which a follower does not fetch again");
            let title =
                format!("move {names} of node {node} away, so that it fetches all records again");
            let edits = folders.into_iter().map(|file| Edit::Remove { node, file });
            Finding::for_node(Cause::ReplicaBehind, node, &fact).with_edits(title, edits)
        }
        Effect::SetAside => return folders_without_topic_id(node, replicas, inventory),
        Effect::Deletes(_) | Effect::LeavesIsr | Effect::CannotLead => return Vec::new(),
    }]
}

fn retention_finding(node: NodeId, fact: &str, setting: &dyn Display) -> Finding {
    let fact = format!("{fact}, because of {setting}: raise it first, unless that is intended");
    Finding::for_node(Cause::Configuration, node, &fact)
        .with_tag(Finding::DELETING_RETENTION)
        .with_headline(format!("{setting} deletes messages after the start"))
}

/// Reports the brokers whose files keep no message for a minute, unless `start` names the messages that they delete.
pub(super) fn short_retention(
    placement: &Placement,
    inventory: &Inventory,
    start: &BrokerStart,
) -> Vec<Finding> {
    let settings = inventory.partitions.short_retentions(placement);
    let is_reported = |node| {
        let mut effects = start.iter();
        effects.any(|(effect, id, _)| {
            id == node && matches!(effect, Effect::Deletes(setting) if !setting.is_dynamic)
        })
    };
    let unreported = settings.filter(|(node, _)| !is_reported(*node));
    let fact = "keeps messages for less than a minute";
    let findings = unreported.map(|(node, setting)| retention_finding(node, fact, &setting));
    findings.collect()
}

/// Reports the retention in the configurations that steps give to brokers, with the phase of each finding that is not `known` before.
pub(super) fn later_retention(
    plan: &Plan,
    inventory: &Inventory,
    known: &[Finding],
) -> Vec<(usize, Vec<Finding>)> {
    let mut findings: Vec<(usize, Vec<Finding>)> = Vec::new();
    for (phase, placement) in Placement::after_steps(plan) {
        let start = BrokerStart::of(&inventory.partitions, &placement, None);
        let effects = start.iter();
        let effects =
            effects.filter(|effect| matches!(effect.0, Effect::Deletes(_) | Effect::Compacts));
        let mut new: Vec<_> = effects
            .flat_map(|(effect, node, replicas)| start_findings(effect, node, replicas, inventory))
            .collect();
        new.extend(short_retention(&placement, inventory, &start));
        new.retain(|finding| {
            !known.contains(finding) && findings.iter().all(|(_, old)| !old.contains(finding))
        });
        findings.push((phase, new));
    }
    findings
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
    let finding = Finding::new(Cause::ReplicasGone, description).with_headline(headline);
    (!names.is_empty()).then(|| finding.with_tag(Finding::RESTORED_DISKS))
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

fn folders_without_topic_id<'a>(
    node: NodeId,
    replicas: impl Iterator<Item = Replica<'a>>,
    inventory: &Inventory,
) -> Vec<Finding> {
    // A broker that missed the recreation of a topic has the old topic's records. Writing the new topic id would make them look current.
    let known_topics = inventory.topics_known_to(node);
    let (current, uncertain): (Vec<Replica<'_>>, _) =
        replicas.partition(|replica| known_topics.contains(&replica.topic_id()));
    let list =
        |replicas: &[Replica<'_>]| truncated_list(replicas.iter().map(|replica| replica.name()));
    let finding = |replicas, doubt| {
        let fact = format!(
            "has no readable partition.metadata in {}: a broker renames a folder without that file to -stray and starts it empty, and exits if the file is damaged{doubt}",
            list(replicas)
        );
        Finding::for_node(Cause::PartitionWithoutTopicId, node, &fact)
    };
    let repair = current.first().map(|_| {
        let edits = current.iter().map(|replica| Edit::Put {
            node,
            file: path::join(&replica.folder(), partition_metadata::FILE_NAME),
            content: PartitionMetadata {
                version: 0,
                topic_id: replica.topic_id(),
            }
            .to_bytes(),
        });
        let title = format!(
            "write partition.metadata of {} on node {node}",
            list(&current)
        );
        let procedure = RecoveryProcedure::new(title, edits)
            .only_if("these folders are not left from deleted topics of the same names");
        finding(&current, "").with_procedures([procedure])
    });
    let doubt =
        "; its own metadata log lacks that topic, so the folder may be left from a deleted one";
    let doubtful = uncertain
        .first()
        .map(|_| finding(&uncertain, doubt).with_tag("unknown topic"));
    repair.into_iter().chain(doubtful).collect()
}
