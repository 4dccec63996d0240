//! A follower that is far behind the leader's log start must catch up with `FETCH_SNAPSHOT`.

use determinism::Time;
use engine::run::{ClusterSpec, Run};
use node::{Node, NodeConfig, RegistrationState};
use records::NodeId;
use releases::Release;
use world::{MessageFault, MessageRule, Wire, World};

use crate::worlds::{VOTERS, add_formatted_voters, config_with};

const LEADER: NodeId = NodeId(1);
const FOLLOWER: NodeId = NodeId(3);
/// How far the leader's log start offset must be ahead of the follower's log end.
const MIN_LAG: i64 = 100_000;

fn config(id: NodeId) -> NodeConfig {
    let election_timeout = if id == LEADER { "200" } else { "1000" };
    let entries = [
        ("controller.quorum.election.timeout.ms", election_timeout),
        // One record per millisecond, frequent snapshots with short retention, and many chunks per fetched snapshot.
        ("metadata.max.idle.interval.ms", "1"),
        ("metadata.log.max.record.bytes.between.snapshots", "100000"),
        ("internal.metadata.log.segment.bytes", "50000"),
        ("metadata.max.retention.bytes", "150000"),
        ("controller.quorum.fetch.snapshot.max.bytes", "100"),
    ];
    config_with(id, &entries)
}

fn start_cluster(release: Release) -> Run {
    let mut world = World::new(1);
    world.set_wire(Wire::On); // Encode and decode every message. `World::wire_faults` collects any errors.
    add_formatted_voters(&mut world, release, config);
    for id in VOTERS {
        world.start(id);
    }
    Run::with_world(world, ClusterSpec::default())
}

fn node(run: &Run, id: NodeId) -> Option<&Node> {
    run.world().machine(id)?.node()
}

fn is_registered(run: &Run, id: NodeId) -> bool {
    node(run, id).is_some_and(|node| node.registration_state() == RegistrationState::Settled)
}

/// Keeps `FOLLOWER` down until it lags by `MIN_LAG`, restarts it, and checks that it reaches the leader's metadata image.
fn assert_follower_catches_up(release: Release) {
    let mut run = start_cluster(release);
    let is_ready = |run: &Run| VOTERS.iter().all(|id| is_registered(run, *id));
    assert!(run.run_until(Time::from_secs(20), is_ready), "no leader");
    assert!(node(&run, LEADER).unwrap().is_active());
    let end_at_crash = node(&run, FOLLOWER).unwrap().replica().log_end_offset();
    run.world_mut().crash(FOLLOWER);

    let is_far_ahead = |run: &Run| {
        let leader = node(run, LEADER).unwrap();
        leader.replica().log().start_offset() >= end_at_crash + MIN_LAG
    };
    assert!(
        run.run_until(Time::from_secs(400), is_far_ahead),
        "the log start offset did not advance"
    );
    let leader_end = node(&run, LEADER).unwrap().replica().log_end_offset();

    // Drop the second snapshot chunk, so that the follower must request it again.
    run.world_mut().network_mut().add_rule(MessageRule {
        direction: None,
        kind: Some("fetch-snapshot-response"),
        after: 1,
        count: 1,
        fate: MessageFault::Dropped,
    });
    run.world_mut().start(FOLLOWER);
    let is_caught_up = |run: &Run| {
        let follower = node(run, FOLLOWER).unwrap();
        let committed = follower.replica().high_watermark().unwrap_or(0);
        is_registered(run, FOLLOWER) && committed >= leader_end
    };
    assert!(
        run.run_until(Time::from_secs(60), is_caught_up),
        "the follower did not catch up"
    );
    run.run_for(Time::from_secs(2));
    let (follower, leader) = (node(&run, FOLLOWER).unwrap(), node(&run, LEADER).unwrap());
    assert!(
        follower.replica().log().start_offset() >= end_at_crash + MIN_LAG,
        "the follower's log must start at the fetched snapshot"
    );
    assert_eq!(follower.image().hash(), leader.image().hash());
    assert_eq!(
        follower.image().cluster().controllers().count(),
        VOTERS.len()
    );
    assert_eq!(run.world().wire_faults(), [] as [&str; 0]);
}

#[test]
fn a_follower_catches_up_on_4_4_0() {
    assert_follower_catches_up(Release::V4_4_0);
}

#[test]
fn a_follower_catches_up_on_3_9_2() {
    assert_follower_catches_up(Release::V3_9_2);
}
