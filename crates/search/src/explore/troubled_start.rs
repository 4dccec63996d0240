//! A first start with the faults that random timing rarely gives: the storage tool is interrupted, and a container's start script runs
//! it again. Then the first active controller loses its leadership before the bootstrap is committed, and leads again.

use crate::workload::{Cluster, ClusterShape, Draw};
use determinism::{Rng, Time};
use engine::run::Run;
use records::NodeId;
use releases::{KnownBug, Release};
use scenario::action::{DiskAction, Format, FormatVoters, ReformatPolicy};
use scenario::condition::Fact;

use super::maintenance;
use super::outcome::SeedOutcome;

/// The number of operations with which the tool changes a directory, at most.
const OPERATIONS_PER_DIRECTORY: u64 = 20;

/// Long enough for a few elections. A run goes on if one has not ended by then.
const ELECTION_TIME: Time = Time::from_secs(15);

pub(super) fn run_seed(shape: &ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("troubled start steps");
    let mut cluster = shape.cluster();
    let oldest = shape.oldest_release();
    // The previous tool leaves the states 1 and 2 of KIP-1170.
    let mut tool = oldest;
    if oldest.base() >= Release::V4_4_0 && rng.chance(1, 3) {
        tool = Release::V4_3_1;
    }
    for id in cluster.ids() {
        format_until_done(&mut cluster, id, (tool, shape.format_voters()), &mut rng);
    }
    // Up to 4.0, a process that has lost its records and leads again hits KAFKA-20839, which would hide other bugs.
    let has_bug = shape
        .releases()
        .any(|release| KnownBug::KAFKA_20839.is_in(release));
    let keeps_process = rng.chance(if has_bug { 1 } else { 5 }, 6);
    lose_first_activation(&mut cluster, keeps_process, &mut rng);
    let mut recovered_in = cluster.check_recovery();
    if recovered_in.is_some() && shape.has_one_release() && rng.chance(1, 3) {
        recovered_in =
            maintenance::run(&mut cluster, &mut rng).and_then(|()| cluster.check_recovery());
    }
    let description =
        format!("{shape}; the tool of {tool} is interrupted, and the first activation is lost");
    cluster.finish_run(shape.seed, description, recovered_in)
}

/// Empties a disk, and runs the same command on it until one run has met no fault.
fn format_until_done(
    cluster: &mut Cluster,
    id: NodeId,
    (tool, voters): (Release, Option<FormatVoters>),
    rng: &mut Rng,
) {
    let format = DiskAction::Format(Format {
        scram: vec!["alice".to_owned()],
        formatted: Some(ReformatPolicy::IgnoreFormatted),
        ..Format::new([id], Some(tool), voters)
    });
    let directories = cluster.machine(id).config().server().all_directories();
    let operations = OPERATIONS_PER_DIRECTORY * directories.len() as u64;
    // After an older tool, a power loss would mostly end in UNSYNCED-BOOTSTRAP.
    let syncs_bootstrap = !KnownBug::UNSYNCED_BOOTSTRAP.is_in(tool);
    let kinds = if syncs_bootstrap { 4 } else { 2 };
    cluster.perform_line(&format!("wipe {id}"));
    for _ in 0..rng.range(1, 3) {
        let point = format!("{id} at operation {}", rng.range(1, operations + 1));
        let fault = match rng.below(kinds) {
            0 => format!("crash {point}"),
            1 => format!("fail {point}"),
            2 => format!("lose-unsynced {point}"),
            _ => format!("lose-unsynced {point} torn {}", rng.below(1_000)),
        };
        cluster.perform_line(&fault);
        cluster.director.count_fault();
        cluster.perform(format.clone());
        cluster.perform_line(&format!("disarm {id}"));
    }
    cluster.perform(format);
}

/// Starts the nodes, and lets the first active controller lead twice. The faults are still in effect afterwards.
fn lose_first_activation(cluster: &mut Cluster, keeps_process: bool, rng: &mut Rng) -> Option<()> {
    cluster.director.count_fault();
    if let [id] = cluster.ids()[..] {
        // The first append is the leader change. An only voter stops leading only with its process.
        let operation = rng.choose(&["append 2", "sync 2"]);
        cluster.perform_line(&format!("crash {id} at {operation} of *.log"));
        cluster.start_all();
        cluster.run_for(Time::from_secs(3));
        return Some(());
    }
    cluster.perform_line("drop data-fetch-response");
    cluster.start_all();
    cluster.try_wait(Fact::Active(None), ELECTION_TIME);
    let first = cluster.run.leader()?;
    let others = cluster.others(first);
    cluster.run_for(rng.millis(1..100));
    if others.len() > 1 && rng.chance(3, 4) {
        if !keeps_process {
            cluster.crash_without_restart(first);
            cluster.allow_restart(first, rng.millis(10..1_000));
        }
        truncate_by_successor(cluster, first);
    } else {
        cluster.run_until(ELECTION_TIME, |run| !is_leader(run, first));
        cluster.perform_line("heal");
    }
    for from in others {
        for to in cluster.others(from) {
            cluster.perform_line(&format!("drop vote-request {from} to {to}"));
        }
    }
    cluster.run_until(ELECTION_TIME, |run| is_leader(run, first));
    cluster.run_for(rng.millis(0..500));
    Some(())
}

fn is_leader(run: &Run, id: NodeId) -> bool {
    let process = run.world().machine(id).and_then(world::Machine::process);
    process.is_some_and(|node| node.role() == raft::Role::Leader)
}

/// Lets another node lead until `first` has replaced its bootstrap records with that node's leader change, and then kills that node.
/// The other controllers are stalled meanwhile, so they write no bootstrap of their own.
fn truncate_by_successor(cluster: &mut Cluster, first: NodeId) -> Option<()> {
    let others = cluster.others(first);
    cluster.perform_line("heal");
    cluster.perform_line(&format!("isolate {first}"));
    for id in &others {
        let pause = format!("pause {id} controller for {ELECTION_TIME}");
        cluster.perform_line(&pause);
    }
    let successor = |run: &Run| others.iter().copied().find(|id| is_leader(run, *id));
    cluster.run_until(ELECTION_TIME, |run| successor(run).is_some());
    cluster.perform_line("heal");
    let id = successor(&cluster.run)?;
    let log_end = |run: &Run, id| run.world().machine(id)?.process()?.log_end();
    cluster.run_until(ELECTION_TIME, |run| log_end(run, first) == log_end(run, id));
    cluster.run_for(Time::from_millis(100));
    cluster.perform_line(&format!("crash {id}"));
    Some(())
}
