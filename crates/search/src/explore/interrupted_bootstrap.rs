//! A run in which the nodes start on logs that end inside the bootstrap transaction.
//!
//! Kafka splits that transaction only if it is very large, and `small appends` needs the model. So the run cuts the batch that holds
//! it, which leaves the log that an interruption between two batches would.

use crate::workload::{CLUSTER_RECOVERS, Cluster, ClusterShape, Draw, LIVENESS_BOUND, file_on};
use determinism::{Rng, Time};
use raft_log::batch::read_batches;
use raft_log::legacy;
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use records::metadata::MetadataRecord;
use releases::{KnownBug, Release, Rules};
use scenario::action::{DiskAction, TruncateTo};
use scenario::condition::Fact;
use world::Machine;

use super::outcome::SeedOutcome;

const FIRST_SEGMENT: &str = "00000000000000000000.log";

/// Long enough for a new leader to commit its activation, and for the loaders to read it.
const ACTIVATION_TIME: Time = Time::from_secs(2);

/// The place of the last transaction in a log.
#[derive(Clone, Copy, PartialEq, Eq)]
struct Transaction {
    /// The number of batches before the one that holds it.
    batches_before: u32,
    /// The positions of its markers in that batch, which can begin with the abort of an earlier transaction.
    begin: u64,
    end: u64,
}

/// Whether the release recovers from some of these logs. Up to 4.0, any record keeps a controller from writing the bootstrap again.
///
/// It ignores injected and fixed bugs, because a rerun without one of them must generate the same run.
pub(super) fn can_recover(rules: &Rules) -> bool {
    !KnownBug::KAFKA_20839.is_in(rules.release)
}

pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("bootstrap cuts");
    let releases = shape.all_nodes();
    // The tool of a build could format at a level that the model lacks.
    let oldest = shape.releases().map(model_of).min();
    let shape = shape.formatted_by(oldest.expect("a cluster has nodes"), None);
    let mut cluster = shape.cluster();
    let legacy_files = count_legacy_files(&cluster);
    for (id, release) in &releases {
        cluster.director.set_next_release(*id, model_of(*release));
    }
    cluster.start_all();
    let mut recovered_in = cluster.await_controller();
    for (id, release) in releases {
        cluster.director.set_next_release(id, release);
    }
    for _ in 0..rng.range(1, 4) {
        recovered_in =
            recovered_in.and_then(|_| interrupt_and_recover(&mut cluster, &mut rng, legacy_files));
    }
    let description = format!("{shape}; logs end inside the bootstrap transaction");
    cluster.finish_run(shape.seed, description, recovered_in)
}

fn model_of(release: Release) -> Release {
    if release.runs_on_jars() {
        release.base()
    } else {
        release
    }
}

fn count_legacy_files(cluster: &Cluster) -> usize {
    let has_file = |machine: &&Machine| {
        let path = disk::path::join(machine.metadata_dir(), legacy::FILE_NAME);
        machine.disk().peek(&path).is_some()
    };
    cluster.machines().filter(has_file).count()
}

fn interrupt_and_recover(
    cluster: &mut Cluster,
    rng: &mut Rng,
    legacy_files: usize,
) -> Option<Time> {
    cluster.eventually(Fact::Converged, CLUSTER_RECOVERS)?;
    let mut ids = cluster.ids();
    rng.shuffle(&mut ids);
    cluster.director.count_fault();
    for id in &ids {
        cluster.crash_without_restart(*id);
    }
    cluster.run_for(Time::ZERO);
    // KIP-1170 lets a node delete that file after the commit. An interrupted bootstrap would have left it.
    if count_legacy_files(cluster) == legacy_files {
        cut_logs(cluster, &ids, rng);
    }
    restart(cluster, &ids, rng);
    // Nodes that exit at every start would only repeat the violation until the wait for the recovery ends.
    if !cluster.violations().is_empty() {
        return None;
    }
    cluster.check_recovery()
}

/// Leaves a part of the last transaction to the first of `ids`, and nothing of it to the others.
fn cut_logs(cluster: &mut Cluster, ids: &[NodeId], rng: &mut Rng) {
    let on_node = |id: &NodeId| last_transaction(cluster, *id);
    let is_everywhere = |found: &Transaction| ids.iter().all(|id| on_node(id) == Some(*found));
    let Some(transaction) = ids.first().and_then(on_node).filter(is_everywhere) else {
        return;
    };
    // The record after the beginning sets metadata.version, and Kafka recovers only without it (PARTIAL-BOOTSTRAP).
    let kept_records = if rng.chance(2, 3) {
        rng.range(1, transaction.begin + 2)
    } else {
        rng.range(transaction.begin + 2, transaction.end + 1)
    };
    let holders = rng.range(1, ids.len() as u64 + 1) as usize;
    // Only if every log is cut do the checks stop counting the transaction as committed.
    for (index, id) in ids.iter().enumerate() {
        let records = if index < holders { kept_records } else { 0 };
        let (batches, records) = (transaction.batches_before, records as u32);
        let keep = match records {
            0 => TruncateTo::Batches(batches),
            _ => TruncateTo::Records { batches, records },
        };
        let file = file_on(*id, disk::path::join(METADATA_LOG_DIR_NAME, FIRST_SEGMENT));
        cluster.act(DiskAction::Truncate { file, keep });
    }
}

fn last_transaction(cluster: &Cluster, id: NodeId) -> Option<Transaction> {
    let machine = cluster.machine(id);
    let path = disk::path::join(machine.partition_dir(), FIRST_SEGMENT);
    let batches = read_batches(&path, &machine.disk().peek(&path)?, 0).map_while(Result::ok);
    let data_batches = batches.zip(0..).filter(|(batch, _)| !batch.is_control());
    let transactions = data_batches.filter_map(|(batch, batches_before)| {
        let records = batch.data_records().ok()?;
        let position = |is_marker: fn(&MetadataRecord) -> bool| {
            let index = records.iter().position(|entry| is_marker(&entry.record));
            index.map(|index| index as u64)
        };
        Some(Transaction {
            batches_before,
            begin: position(|record| matches!(record, MetadataRecord::BeginTransaction(_)))?,
            end: position(|record| matches!(record, MetadataRecord::EndTransaction(_)))?,
        })
    });
    transactions.last()
}

/// The first of `ids` have the longest logs. They are in the majority that starts first, so one of them wins the election.
fn restart(cluster: &mut Cluster, ids: &[NodeId], rng: &mut Rng) {
    let (majority, others) = ids.split_at(ids.len() / 2 + 1);
    for id in majority {
        cluster.allow_restart(*id, rng.millis(10..100));
    }
    cluster.try_wait(Fact::Leader(None), LIVENESS_BOUND);
    for id in others {
        cluster.allow_restart(*id, rng.millis(0..500));
    }
    cluster.run_for(ACTIVATION_TIME);
}
