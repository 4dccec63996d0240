//! Inspects the directories before any node starts, because Kafka's log recovery removes much of the evidence.

use std::sync::Arc;

use disk::path;
use engine::describe::nodes;
use itertools::Itertools as _;
use raft_log::FileKind;
use raft_log::log::METADATA_LOG_DIR_NAME;
use world::Machine;

use super::cause::Cause;
use super::directories::{LOG_DIRS, misplaced_log_procedures, resync};
use super::facts::FileLocation;
use super::finding::{Finding, RecoveryProcedure};
use super::logs::{copy_log, log_difference_findings, restore_log};
use super::quorum::Quorum;
use super::shared_procedures::{move_away, newest_release, set_property};
use crate::inventory::{DamageKind, Inventory, Relation, StoredLog};
use crate::lists::non_empty;
use crate::plan::{Edit, Plan, PlannedNode};
use crate::plan_runner::PlanRunner;
use crate::stored::{directory_id_in, is_formatted};

/// Finds corrupt files, mixed clusters, and logs or partitions in directories that no node reads.
pub fn before_start(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    let suspects = inventory.sources().iter();
    let suspects: Vec<&StoredLog> = suspects
        .filter(|log| log.is_corrupt() || !log.is_configured)
        .collect();
    let mut findings: Vec<Finding> = plan
        .nodes
        .iter()
        .filter_map(|node| find_misplaced_partitions(inventory, node))
        .collect();
    let clusters = inventory.cluster_ids();
    if suspects.is_empty() && clusters.len() < 2 {
        return findings;
    }
    let runner = PlanRunner::new(plan);
    let quorum = Quorum::of(runner.run().world());
    // Any cluster id can be the correct one, because the majority of the nodes may have been reformatted.
    let mut clusters = Vec::from_iter(clusters);
    clusters.sort_by_key(|id| {
        let logs = inventory.logs_in_use();
        logs.filter(|log| log.cluster_id.as_ref() != Some(*id))
            .count()
    });
    for cluster in clusters {
        findings.extend(cluster_id_mismatch(&quorum, inventory, cluster));
    }
    for log in suspects {
        let Some(machine) = quorum.world.machine(log.node) else {
            continue;
        };
        findings.extend(corrupt_files(inventory, machine, log));
        if log.name != METADATA_LOG_DIR_NAME {
            findings.extend(renamed_log(inventory, machine, log));
        } else if !log.is_configured && !is_redundant_backup(inventory, plan, log) {
            let (dir, configured) = (&log.dir, machine.metadata_dir());
            let fact = format!("has a metadata log in {dir}, but looks for it in {configured}");
            let finding = Finding::for_node(Cause::LogElsewhere, log.node, &fact)
                .with_evidence(FileLocation::whole_file(log.folder()))
                .with_procedures(misplaced_log_procedures(&quorum, machine, dir))
                .with_procedures(leftover_log_procedure(inventory, log));
            findings.push(finding);
        }
    }
    findings
}

/// Whether `dir` is outside the configured directories, has the `directory.id` of one, and has no message that the node lacks.
fn is_outdated_copy(inventory: &Inventory, node: &PlannedNode, dir: &str) -> bool {
    let directory_id = |dir: &str| directory_id_in(&node.disk, dir);
    let (id, configured) = (directory_id(dir), node.server().all_directories());
    id.is_some()
        && !configured
            .iter()
            .any(|other| std::path::Path::new(dir).starts_with(path::clean(other)))
        && configured.iter().any(|other| directory_id(other) == id)
        && inventory.partitions.has_all_of(node.id(), dir)
}

/// Whether `log` is in a backup, and the node's configured log has all of its records.
fn is_redundant_backup(inventory: &Inventory, plan: &Plan, log: &StoredLog) -> bool {
    let is_backup = plan.node(log.node).is_some_and(|node| {
        let dirs = node.server().all_directories();
        let is_log_dir =
            log.cluster_id.is_some() || dirs.iter().any(|dir| path::clean(dir) == log.dir);
        !is_log_dir || is_outdated_copy(inventory, node, &log.dir)
    });
    is_backup
        && superseding_log(inventory, log)
            .is_some_and(|(configured, relation)| configured.end > 0 && relation.is_prefix())
}

/// The configured log of the node of `log`, and their relation. `None` if it is missing, shorter or known to diverge.
fn superseding_log<'a>(
    inventory: &'a Inventory,
    log: &StoredLog,
) -> Option<(&'a StoredLog, Arc<Relation>)> {
    let configured = inventory.log_of(log.node)?;
    let relation = Relation::of(configured, log);
    (configured.end >= log.end && relation.fork.is_none()).then_some((configured, relation))
}

/// Reports a renamed metadata log, unless it looks like a backup: the node's configured log is at least as long and not known to diverge.
fn renamed_log(inventory: &Inventory, machine: &Machine, log: &StoredLog) -> Option<Finding> {
    let (node, from) = (log.node, log.folder());
    let to = path::join(machine.metadata_dir(), METADATA_LOG_DIR_NAME);
    let fact = format!("has a metadata log under the name {}", log.name);
    let title = format!("rename {from} of node {node} to {to}");
    let finding = Finding::for_node(Cause::LogElsewhere, node, &fact);
    let is_backup = superseding_log(inventory, log).is_some();
    (!is_backup).then(|| finding.with_edits(title, [Edit::Move { node, from, to }]))
}

fn cluster_id_mismatch(
    quorum: &Quorum<'_>,
    inventory: &Inventory,
    cluster: &str,
) -> Option<Finding> {
    let matching = inventory
        .logs_in_use()
        .filter(|log| log.end > 0 && log.cluster_id.as_deref() == Some(cluster));
    let newest = matching.max_by_key(|log| log.position())?.node;
    let is_other = |log: &&StoredLog| log.cluster_id.as_ref().is_some_and(|id| id != cluster);
    let others = inventory.logs_in_use().filter(is_other);
    let others = non_empty(others.map(|log| log.node).sorted())?;
    let description = format!(
        "the cluster.id of {} is not {cluster}, whose metadata node {newest} has",
        nodes(&others)
    );
    let finding = Finding::new(Cause::OtherClusterId, description).about(newest);
    let procedures = restore_log(quorum, newest, &others);
    Some(finding.with_tag("source").with_procedures(procedures))
}

fn find_misplaced_partitions(inventory: &Inventory, node: &PlannedNode) -> Option<Finding> {
    let (id, server) = (node.id(), node.server());
    let mut unused_dirs = inventory.partition_dirs(id);
    for dir in &server.log_dirs {
        unused_dirs.remove(path::clean(dir).as_str());
    }
    unused_dirs.retain(|dir| !is_outdated_copy(inventory, node, dir));
    let first = unused_dirs.first().filter(|_| node.is_broker())?;
    let fact = format!("has partition folders in {first}, which is not in log.dirs");
    let dirs = server.log_dirs.iter().map(String::as_str);
    let kept = dirs.filter(|dir| is_formatted(&node.disk, dir));
    let value = kept.chain(unused_dirs).join(",");
    let finding = Finding::for_node(Cause::PartitionsElsewhere, id, &fact);
    Some(finding.with_procedures([set_property(id, LOG_DIRS, &value)]))
}

/// A procedure that moves `log` away, as a leftover copy. `None` unless the node's configured log supersedes it.
fn leftover_log_procedure(inventory: &Inventory, log: &StoredLog) -> Option<RecoveryProcedure> {
    let (configured, relation) = superseding_log(inventory, log)?;
    let comparison = if relation.is_prefix() {
        "holds all of it"
    } else {
        "is at least as long, but may lack some of its records"
    };
    let why = format!("the log in {} {comparison}", configured.dir);
    Some(move_away(log.node, &log.folder(), &why))
}

fn corrupt_files(inventory: &Inventory, machine: &Machine, log: &StoredLog) -> Vec<Finding> {
    let newest_intact = inventory.intact_logs().max_by_key(|other| other.position());
    let damage = log.damage.iter();
    let damage = damage.filter(|damage| damage.kind == DamageKind::Corrupt);
    let findings = damage.map(|damage| {
        let kind = FileKind::from_name(path::file_name(&damage.file));
        // `Legacy` is `bootstrap.checkpoint`.
        let is_dispensable = matches!(kind, FileKind::Checkpoint | FileKind::Legacy) && log.end > 0;
        let why = "the node starts from its other files";
        let move_aside = is_dispensable.then(|| move_away(log.node, &damage.file, why));
        let source = newest_intact.filter(|_| log.is_configured && kind != FileKind::Legacy);
        let replacements = source.map(|from| [copy_log(from.node, &[log.node]), resync(machine)]);
        let original = FileKind::original_segment_name(path::file_name(&damage.file));
        let rename_back = original.map(|name| {
            let (node, from) = (log.node, damage.file.clone());
            let title = format!("rename {from} of node {node} to {name}");
            let to = path::join(&log.folder(), name);
            RecoveryProcedure::new(title, [Edit::Move { node, from, to }])
        });
        Finding::new(Cause::DamagedFile, damage.to_string())
            .about(log.node)
            .with_evidence(FileLocation::whole_file(damage.file.clone()))
            .with_procedures(rename_back)
            .with_procedures(move_aside)
            .with_procedures(replacements.into_iter().flatten())
    });
    findings.collect()
}

/// Explains why metadata is lost even though all nodes start: diverged logs, or bootstrap records that the leader does not read.
pub fn causes_of_loss(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    if inventory.is_new_cluster() {
        let description = "no metadata log has content yet, and the first active controller appends only the records of its own bootstrap file, if its release reads that file";
        let release = plan.nodes.iter().map(|node| node.release).min();
        return vec![
            Finding::new(Cause::EmptyLog, description)
                .with_procedures(release.and_then(newest_release)),
        ];
    }
    log_difference_findings(plan, inventory)
}
