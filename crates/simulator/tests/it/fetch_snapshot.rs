//! A follower that is far behind the leader's log start must catch up with `FETCH_SNAPSHOT`.

use determinism::Time;
use node::{Node, NodeConfig, RegistrationState};
use records::NodeId;
use releases::Release;
use simulator::run::{Run, Setting};
use simulator::{MessageFate, MessageRule, Wire, World};

use crate::world::{VOTERS, add_formatted_voters, config_with};

const LEADER: NodeId = NodeId(1);
const LATE: NodeId = NodeId(3);
/// How far the leader's log start offset must be ahead of the follower's log end.
const RECORDS: i64 = 100_000;

fn config(id: i32) -> NodeConfig {
    let election = if id == LEADER.0 { "200" } else { "1000" };
    let entries = [
        ("controller.quorum.election.timeout.ms", election),
        // One record per millisecond, frequent snapshots with short retention, and many chunks per fetched snapshot.
        ("metadata.max.idle.interval.ms", "1"),
        ("metadata.log.max.record.bytes.between.snapshots", "100000"),
        ("internal.metadata.log.segment.bytes", "50000"),
        ("metadata.max.retention.bytes", "150000"),
        ("controller.quorum.fetch.snapshot.max.bytes", "100"),
    ];
    config_with(id, &entries)
}

fn started(release: Release) -> Run {
    let mut world = World::new(1);
    world.set_wire(Wire::On);
    add_formatted_voters(&mut world, release, config);
    for id in VOTERS {
        world.start(NodeId(id));
    }
    Run::over(world, Setting::default())
}

fn node(run: &Run, id: NodeId) -> Option<&Node> {
    run.world().machine(id)?.node()
}

fn settled(run: &Run, id: NodeId) -> bool {
    node(run, id).is_some_and(|node| node.registration_state() == RegistrationState::Settled)
}

/// Leaves `LATE` behind until the log start is `RECORDS` ahead, restarts it, and checks that it gets the same records
/// as the others.
fn catches_up(release: Release) {
    let mut run = started(release);
    let all = |run: &Run| VOTERS.iter().all(|id| settled(run, NodeId(*id)));
    assert!(run.run_until(Time::from_secs(20), all), "nobody leads");
    assert!(node(&run, LEADER).unwrap().is_active());
    let end_at_crash = node(&run, LATE).unwrap().replica().log_end_offset();
    run.world_mut().crash(LATE);

    let is_far_ahead = |run: &Run| {
        let leader = node(run, LEADER).unwrap();
        leader.replica().log().start_offset() >= end_at_crash + RECORDS
    };
    assert!(
        run.run_until(Time::from_secs(400), is_far_ahead),
        "the log start stays"
    );
    let target = node(&run, LEADER).unwrap().replica().log_end_offset();

    // One chunk is dropped, and the follower must request it again.
    run.world_mut().network_mut().add_rule(MessageRule {
        direction: None,
        kind: Some("fetch-snapshot-response"),
        after: 1,
        count: 1,
        fate: MessageFate::Dropped,
    });
    run.world_mut().start(LATE);
    let caught_up = |run: &Run| {
        let late = node(run, LATE).unwrap();
        let committed = late.replica().high_watermark().unwrap_or(0);
        settled(run, LATE) && committed >= target
    };
    assert!(
        run.run_until(Time::from_secs(60), caught_up),
        "it stays behind"
    );
    run.run_for(Time::from_secs(2));
    let (late, leader) = (node(&run, LATE).unwrap(), node(&run, LEADER).unwrap());
    assert!(
        late.replica().log().start_offset() >= end_at_crash + RECORDS,
        "its log begins at a checkpoint that it was given"
    );
    assert_eq!(late.image().hash(), leader.image().hash());
    assert_eq!(late.image().cluster().controllers().count(), VOTERS.len());
    assert_eq!(run.world().wire_faults(), [] as [&str; 0]);
}

#[test]
fn a_follower_catches_up_on_4_4_0() {
    catches_up(Release::V4_4_0);
}

#[test]
fn a_follower_catches_up_on_3_9_2() {
    catches_up(Release::V3_9_2);
}
