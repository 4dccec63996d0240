//! Tests the determinism, fault injection and event scheduling of `World`, the simulated cluster.

use std::fmt::Write as _;

use config::ServerConfig;
use determinism::{Rng, Time};
use disk::Operation;
use engine::run::{ClusterSpec, Run};
use node::{NodeConfig, Thread};
use records::NodeId;
use releases::Release;
use storage_tool::{FormatRequest, SeededValues, plan};
use world::{DiskFault, DownReason, FaultEffect, Machine, NamePattern, World};

pub(crate) const VOTERS: [NodeId; 3] = [NodeId(1), NodeId(2), NodeId(3)];

pub(crate) fn config_with(id: NodeId, overrides: &[(&'static str, &str)]) -> NodeConfig {
    let voters = VOTERS
        .map(|id| format!("{id}@controller-{id}:9093"))
        .join(",");
    let entries = [
        ("process.roles", "controller".to_owned()),
        ("node.id", id.to_string()),
        ("controller.quorum.voters", voters),
        ("controller.listener.names", "CONTROLLER".to_owned()),
        ("listeners", format!("CONTROLLER://controller-{id}:9093")),
        ("log.dirs", format!("/node-{id}/data")),
    ];
    let overrides = overrides
        .iter()
        .map(|(key, value)| (*key, (*value).to_owned()));
    let entries = entries.into_iter().chain(overrides);
    NodeConfig::new(ServerConfig::parse(&Release::V4_4_0.rules(), entries).unwrap())
}

fn formatted_cluster(seed: u64, release: Release) -> Run {
    let config = |id| config_with(id, &[("metadata.max.idle.interval.ms", "0")]);
    let mut world = World::new(seed);
    add_formatted_voters(&mut world, release, config);
    Run::with_world(world, ClusterSpec::default())
}

pub(crate) fn add_formatted_voters(
    world: &mut World,
    release: Release,
    config: impl Fn(NodeId) -> NodeConfig,
) {
    let rules = release.rules();
    for id in VOTERS {
        let config = config(id);
        world.add(config.clone(), release.rules());
        let mut values = SeededValues::new(Rng::from_seed(id.0 as u64), 1_700_000_000_000);
        let disk = world.disk_mut(id).unwrap();
        let request = FormatRequest::new("cluster");
        let plan = plan(&rules, config.server(), &request, disk, &mut values).unwrap();
        plan.write(disk, &mut values).unwrap();
        disk.sync_all();
    }
}

fn start_all(run: &mut Run) {
    for id in VOTERS {
        run.world_mut().start(id);
    }
}

fn active_id(run: &Run) -> Option<NodeId> {
    let mut nodes = run.world().machines().filter_map(Machine::node);
    nodes.find(|node| node.is_active()).map(node::Node::id)
}

fn await_active(run: &mut Run, seconds: u64) {
    assert!(run.run_until(Time::from_secs(seconds), |run| active_id(run).is_some()));
}

fn start_and_elect(run: &mut Run) -> NodeId {
    start_all(run);
    await_active(run, 10);
    run.run_for(Time::from_secs(2));
    active_id(run).unwrap()
}

/// Starts the controllers, crashes the active one, and restarts it.
fn fail_over(run: &mut Run) {
    let old_leader = start_and_elect(run);
    run.world_mut().crash(old_leader);
    await_active(run, 10);
    run.world_mut().start(old_leader);
    run.run_for(Time::from_secs(3));
}

/// Runs a failover, and returns the state hash and the number of events.
fn failover_fingerprint(seed: u64, release: Release) -> (u64, u64) {
    let mut run = formatted_cluster(seed, release);
    fail_over(&mut run);
    (run.world().hash(), run.world().events())
}

#[test]
fn the_same_seed_gives_the_same_hash() {
    for seed in 1..6 {
        let fingerprint = || failover_fingerprint(seed, Release::V4_4_0);
        assert_eq!(fingerprint(), fingerprint(), "seed {seed}");
    }
}

/// The hashes must be the same in Cargo's debug and release profiles.
#[test]
fn hashes_match_the_golden_file() {
    let mut actual = String::new();
    for release in [Release::V3_9_2, Release::V4_1_2, Release::V4_4_0] {
        for seed in 1..4 {
            let (hash, events) = failover_fingerprint(seed, release);
            writeln!(actual, "{release} {seed} {hash:016x} {events}").unwrap();
        }
    }
    expect_test::expect_file!["hashes.txt"].assert_eq(&actual);
}

#[test]
fn a_clone_continues_like_the_original() {
    let mut run = formatted_cluster(7, Release::V4_4_0);
    start_all(&mut run);
    run.run_for(Time::from_millis(1_900));
    let mut clone = run.clone();
    for copy in [&mut run, &mut clone] {
        copy.run_for(Time::from_secs(4));
    }
    assert_eq!(run.world().hash(), clone.world().hash());
    assert_eq!(run.world().events(), clone.world().events());
    assert!(active_id(&run).is_some());
}

#[test]
fn a_node_restarts_after_a_crash_at_a_disk_operation() {
    let mut run = formatted_cluster(3, Release::V4_4_0);
    let name = NamePattern::new("quorum-state");
    let fault = DiskFault {
        operation: Some(Operation::Sync),
        name,
        after: 1,
        effect: FaultEffect::Crash,
    };
    run.world_mut().disk_mut(NodeId(2)).unwrap().arm(fault);
    start_all(&mut run);
    run.run_for(Time::from_secs(6));
    let reason = run.world().machine(NodeId(2)).unwrap().down_reason();
    let expected = DownReason::Ended(node::Termination::CrashedAtDisk);
    assert_eq!(reason, Some(&expected));
    run.world_mut().start(NodeId(2));
    run.run_for(Time::from_secs(6));
    assert!(run.world().machine(NodeId(2)).unwrap().node().is_some());
    assert!(active_id(&run).is_some());
}

#[test]
fn a_paused_leader_is_replaced_and_learns_the_new_epoch() {
    let mut run = formatted_cluster(4, Release::V4_4_0);
    let old_leader = start_and_elect(&mut run);
    run.world_mut().pause(old_leader);
    run.run_for(Time::from_secs(10));
    run.world_mut().resume(old_leader);
    run.run_for(Time::from_secs(5));
    let nodes = || run.world().machines().filter_map(|machine| machine.node());
    assert_eq!(nodes().filter(|node| node.is_active()).count(), 1);
    assert_ne!(active_id(&run), Some(old_leader));
    let epochs: Vec<i32> = nodes().map(node::Node::epoch).collect();
    assert_eq!(epochs, [epochs[0]; 3]);
}

#[test]
fn a_clean_shutdown_hands_over_the_leadership() {
    let mut run = formatted_cluster(5, Release::V4_4_0);
    let old_leader = start_and_elect(&mut run);
    run.world_mut().stop(old_leader);
    let handed_over = |run: &Run| {
        let reason = run.world().machine(old_leader).unwrap().down_reason();
        reason == Some(&DownReason::Ended(node::Termination::Stopped)) && active_id(run).is_some()
    };
    assert!(run.run_until(Time::from_secs(3), handed_over));
}

#[test]
fn another_release_starts_on_the_same_directories() {
    let mut run = formatted_cluster(6, Release::V4_3_1);
    fail_over(&mut run);
    for id in VOTERS {
        run.world_mut().stop(id);
        run.run_for(Time::from_secs(6));
        run.world_mut().set_rules(id, Release::V4_4_0.rules());
        run.world_mut().start(id);
        run.run_for(Time::from_secs(3));
    }
    assert!(active_id(&run).is_some());
    let mut machines = run.world().machines();
    assert!(machines.all(|machine| machine.node().is_some()));
}

#[test]
fn every_controller_writes_checkpoints_and_starts_from_them() {
    for release in [Release::V3_9_2, Release::V4_4_0] {
        let mut run = formatted_cluster(8, release);
        for id in VOTERS {
            let overrides = [("metadata.log.max.record.bytes.between.snapshots", "500")];
            run.world_mut()
                .add(config_with(id, &overrides), release.rules());
        }
        start_all(&mut run);
        run.run_for(Time::from_secs(20));
        for machine in run.world().machines() {
            let (checkpoint_count, errors) = machine.node().unwrap().checkpoints();
            assert!(
                checkpoint_count > 1 && errors.is_empty(),
                "{release}: {checkpoint_count} {errors:?}"
            );
        }
        for id in VOTERS {
            run.world_mut().crash(id);
        }
        start_all(&mut run);
        await_active(&mut run, 10);
        let node = run.world().machine(NodeId(1)).unwrap().node().unwrap();
        let snapshot_id = node.replica().log().latest_snapshot_id().unwrap();
        assert!(snapshot_id.offset > 0, "{snapshot_id}");
    }
}

/// Two empty segments leave a gap in node 1's log. Kafka loops forever when it reads this gap.
#[test]
fn an_endless_loop_is_reported_and_is_not_an_exit() {
    let mut run = formatted_cluster(5, Release::V4_4_0);
    let disk = run.world_mut().disk_mut(NodeId(1)).unwrap();
    for name in ["00000000000000000000.log", "00000000000000000100.log"] {
        let path = format!("/node-1/data/__cluster_metadata-0/{name}");
        disk.put(&path, bytes::Bytes::new());
    }
    start_all(&mut run);
    let machine = run.world().machine(NodeId(1)).unwrap();
    let reason = machine.down_reason().unwrap();
    assert!(reason.hangs() && !reason.is_error_exit());
    assert_eq!(
        reason.to_string(),
        "endless loop in the raft thread: Kafka reads the log for ever: nothing is at offset 0, and the log ends at 100"
    );
    await_active(&mut run, 20);
}

#[test]
fn a_manually_scheduled_world_elects_a_leader() {
    let (formatted_run, mut world) = (formatted_cluster(1, Release::V4_4_0), World::manual(1));
    for machine in formatted_run.world().machines() {
        // Elect early to limit the number of events: without network delays, voters fetch every few microseconds until then.
        let overrides = [("controller.quorum.election.timeout.ms", "20")];
        let config = config_with(machine.id(), &overrides);
        world.add(config, machine.rules().clone());
        *world.disk_mut(machine.id()).unwrap() = machine.disk().clone();
        world.start(machine.id());
    }
    assert_eq!(world.step(), None);
    let activated = (0..100_000).any(|step| {
        world.set_clock(Time::from_micros(20 * step));
        for id in VOTERS {
            for thread in Thread::ALL {
                if world.machine(id).unwrap().node().unwrap().next_at(thread) <= world.now() {
                    world.run_thread(id, thread, &mut ()).unwrap();
                }
            }
        }
        for message in world.take_pending() {
            world.deliver(message);
        }
        let mut machines = world.machines();
        machines.any(|machine| machine.node().unwrap().is_active())
    });
    assert!(activated);
}
