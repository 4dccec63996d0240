//! Findings about metadata logs that lag, diverge or are empty, and the procedures that copy a log between nodes.

use engine::describe::nodes;
use itertools::Itertools as _;
use raft_log::log::METADATA_LOG_DIR_NAME;
use raft_log::quorum_state;
use records::NodeId;

use super::cause::Cause;
use super::directories::{empty_dirs_precondition, format_action, mismatched_node_id};
use super::facts::NodeFacts;
use super::finding::{Finding, RecoveryProcedure};
use super::quorum::{Quorum, voter_directory};
use super::shared_procedures::write_meta_properties;
use crate::inventory::{Inventory, Relation, StoredLog};
use crate::lists::non_empty;
use crate::plan::{Edit, Plan};
use crate::plan_runner::PlanRunner;
use crate::stored::{directory_id_in, has_files, meta_property_in, snapshot_end_in};

/// The end of the longest prefix that the logs of more than half of the voters have in common; 0 for none.
pub fn majority_end(nodes: &[NodeFacts]) -> i64 {
    let voters = nodes.iter().map(|node| node.voter_ids().len()).max();
    let needed = voters.filter(|count| *count > 0).unwrap_or(nodes.len()) / 2 + 1;
    let held_by_majority = |node: &NodeFacts| {
        let others = nodes.iter();
        let ends = others.filter_map(|other| node.batches.common_end(&other.batches));
        ends.sorted().nth_back(needed - 1)
    };
    nodes.iter().filter_map(held_by_majority).max().unwrap_or(0)
}

pub(super) fn log_difference_findings(plan: &Plan, inventory: &Inventory) -> Vec<Finding> {
    let runner = PlanRunner::new(plan);
    let quorum = Quorum::of(runner.run().world());
    let mut copies: Vec<(Vec<NodeId>, [RecoveryProcedure; 2])> = Vec::new();
    let intact = inventory.intact_logs();
    for from in intact.sorted_by_key(|log| !log.is_controller) {
        // A broker that merely lags needs no copy, because it fetches the rest from the leader.
        let needs_copy = |log: &&StoredLog| {
            (log.is_controller && log.end < from.end) || Relation::of(log, from).fork.is_some()
        };
        let to: Vec<NodeId> = inventory
            .logs_in_use()
            .filter(needs_copy)
            .map(|log| log.node)
            .collect();
        if !to.is_empty() && copies.iter().all(|(known, _)| *known != to) {
            let procedure = restore_log(&quorum, from.node, &to);
            copies.push((to, procedure));
        }
    }
    let descriptions = inventory.differences().into_iter();
    descriptions
        .map(|description| {
            Finding::new(Cause::LogsDiffer, description)
                .with_procedures(copies.drain(..).flat_map(|(_, procedures)| procedures))
        })
        .collect()
}

/// Reports logs that diverge but later share an epoch. Raft compares only the last epoch and offset, so it never repairs them.
pub(super) fn permanent_fork(quorum: &Quorum<'_>, inventory: &Inventory) -> Option<Finding> {
    // The edits of a procedure can remove a fork, so the logs are read again.
    let machines = quorum.world.machines().filter(|_| inventory.has_fork());
    let logs = machines.filter_map(|machine| {
        let dir = disk::path::clean(machine.metadata_dir());
        let (config, disk) = (machine.config(), machine.disk());
        StoredLog::read(config, disk, &dir, METADATA_LOG_DIR_NAME)
    });
    let logs: Vec<StoredLog> = logs.collect();
    let controllers = logs.iter().filter(|log| log.is_controller);
    let sources = controllers.filter_map(|from| {
        let forked = |log: &StoredLog| Some((log.node, undetected_fork(log, from)?));
        Some((from.node, non_empty(logs.iter().filter_map(forked))?))
    });
    let (from, forks) = sources.min_by_key(|(_, forks)| forks.len())?;
    let (to, offsets): (Vec<NodeId>, Vec<i64>) = forks.into_iter().unzip();
    let description = format!(
        "the metadata log of {} has other records than that of node {from} at offset {}, and no leader truncates them, because the epochs match",
        nodes(&to),
        offsets.iter().min()?
    );
    Some(
        Finding::new(Cause::DamagedFile, description)
            .with_procedures(restore_log(quorum, from, &to)),
    )
}

/// The offset at which the logs diverge, if Raft cannot detect it: `log` has no newer epoch there than `other`, and both have the same
/// epoch at that offset or later.
fn undetected_fork(log: &StoredLog, other: &StoredLog) -> Option<i64> {
    let fork = Relation::of(log, other).fork?;
    let share_an_epoch = log.known_epochs().any(|(own, epoch)| {
        other.known_epochs().any(|(peer, peer_epoch)| {
            epoch == peer_epoch && own.start.max(peer.start).max(fork) < own.end.min(peer.end)
        })
    });
    // Logs that differ in their first batch belong to different clusters. Another finding reports that case.
    let epochs = log.epoch_at(fork).zip(other.epoch_at(fork));
    let is_not_newer = epochs.is_none_or(|(own, peer)| own < peer || own == peer && fork > 0);
    (share_an_epoch && is_not_newer).then_some(fork)
}

/// Copies the log of one node to others, and gives them the cluster id and the directory ids that this log records for them.
///
/// The second procedure also removes every `quorum-state`: a former leader that has lost its own exits if a peer's names it as leader.
pub(super) fn restore_log(
    quorum: &Quorum<'_>,
    from: NodeId,
    to: &[NodeId],
) -> [RecoveryProcedure; 2] {
    let (source, mut procedure) = (&quorum.facts[&from], copy_log(from, to));
    let (mut id_edits, mut formats, mut empty_dirs) = (Vec::new(), Vec::new(), Vec::new());
    // Use the source's cluster id, unless a node with the most common cluster id has the same log: then the common id is right.
    let has_same_log = |other: &super::NodeFacts| {
        other.cluster_id.as_deref() == quorum.cluster_id()
            && other.log_end() > 0
            && source.batches.common_end(&other.batches)
                == Some(other.log_end().min(source.log_end()))
    };
    let source_cluster = source
        .cluster_id
        .as_deref()
        .filter(|_| !quorum.facts.values().any(has_same_log));
    let cluster_id = source_cluster.or(quorum.cluster_id());
    let source_to_fix = (source.cluster_id.is_none() || source.cluster_id.as_deref() != cluster_id)
        .then_some(&from);
    for machine in to
        .iter()
        .chain(source_to_fix)
        .filter_map(|id| quorum.world.machine(*id))
    {
        let id = machine.id();
        for dir in machine.config().server().all_directories() {
            let cluster = meta_property_in(machine.disk(), &dir, "cluster.id");
            let stored_id = directory_id_in(machine.disk(), &dir);
            let is_metadata = dir == machine.metadata_dir();
            let directory = voter_directory([source], id)
                .filter(|_| is_metadata)
                .or(stored_id);
            if !has_files(machine.disk(), &dir) {
                empty_dirs.push(format!("{dir} of node {id}"));
            }
            if cluster.is_none() && !is_metadata {
                let mut format = format_action(quorum, machine);
                format.cluster_id = cluster_id.map(str::to_owned);
                formats.push(Edit::Format(format));
            } else if (cluster.as_deref(), stored_id) != (cluster_id, directory)
                && mismatched_node_id(machine).is_none()
            {
                id_edits.extend(write_meta_properties(id, &dir, cluster_id, directory).edits);
            }
        }
    }
    if !id_edits.is_empty() {
        procedure.title += ", and give them the ids that this log knows";
    }
    formats.dedup();
    procedure.edits = [id_edits, procedure.edits, formats].concat();
    procedure.only_if = (!empty_dirs.is_empty()).then(|| empty_dirs_precondition(&empty_dirs));
    let title = format!("move {} of all nodes aside", quorum_state::FILE_NAME);
    let vote_removal = RecoveryProcedure::new(title, remove_quorum_state_files(quorum));
    let without_votes = procedure.and(&vote_removal);
    [procedure, without_votes]
}

pub(super) fn remove_quorum_state_files(quorum: &Quorum<'_>) -> impl Iterator<Item = Edit> {
    quorum.facts.values().map(|facts| Edit::Remove {
        node: facts.node,
        file: disk::path::join(&facts.log_location().file, quorum_state::FILE_NAME),
    })
}

/// Reports brokers that have partitions but no metadata log, if the newest log has a snapshot. Such a broker may fetch the
/// snapshot, and rename the folders of the partitions that were created after it to `-stray`.
pub(crate) fn brokers_without_log(plan: &Plan, inventory: &Inventory) -> Option<Finding> {
    let mut runner = PlanRunner::new(plan);
    runner.apply_disk_edits();
    let quorum = Quorum::of(runner.run().world());
    let source = quorum.world.machine(quorum.newest_log()?.node)?;
    if snapshot_end_in(source.disk(), source.partition_dir()) <= 0 {
        return None;
    }
    let empty = quorum.facts.values().filter(|facts| facts.log_end() == 0);
    let ids = empty.map(|facts| facts.node);
    let empty = non_empty(ids.filter(|id| !inventory.partition_dirs(*id).is_empty()))?;
    let description = format!(
        "the metadata log of {} is empty: a broker that waits for a leader and fetches a snapshot can rename its newer partitions as stray",
        nodes(&empty)
    );
    let procedure = copy_log(source.id(), &empty);
    Some(Finding::new(Cause::EmptyLog, description).with_procedures([procedure]))
}

pub(super) fn copy_log(from: NodeId, to: &[NodeId]) -> RecoveryProcedure {
    let copy = |node: &NodeId| Edit::CopyLog { from, to: *node };
    let title = format!(
        "copy {METADATA_LOG_DIR_NAME} of node {from}, without {}, to {}, before any of them starts",
        quorum_state::FILE_NAME,
        nodes(to)
    );
    RecoveryProcedure::new(title, to.iter().map(copy))
}
