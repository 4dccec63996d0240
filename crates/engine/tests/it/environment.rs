//! Tests each mechanism of the environment `lan` against `ideal`, which lacks it.

use determinism::Time;
use node::NodeView;
use raft::Role;
use records::NodeId;
use releases::Release;
use world::{
    AdminRequest, AdminResponse, Direction, Disconnection, Environment, LinkState, Machine,
    MessageFault, MessageRule, TraceEvent, TraceOptions, World,
};

use crate::worlds::{VOTERS, add_formatted_voters, config_with};

const BOTH: [Environment; 2] = [Environment::LAN, Environment::IDEAL];

fn ms(millis: u64) -> Time {
    Time::from_millis(millis)
}

fn started(environment: Environment, release: Release) -> World {
    let mut world = World::new(1);
    world.set_environment(environment);
    world.set_start_time(Time::ZERO, Time::ZERO);
    add_formatted_voters(&mut world, release, |id| config_with(id, &[]));
    for id in VOTERS {
        world.start(id);
    }
    world
}

fn run_for(world: &mut World, length: Time) {
    let end = world.now() + length;
    while world.next_at().is_some_and(|at| at <= end) {
        world.step();
    }
    world.advance_to(end);
}

fn with_role(world: &World, role: Role) -> Option<NodeId> {
    let mut nodes = world.machines().filter_map(Machine::process);
    nodes.find(|node| node.role() == role).map(NodeView::id)
}

fn await_role(world: &mut World, role: Role) -> NodeId {
    loop {
        if let Some(id) = with_role(world, role) {
            return id;
        }
        world.step().unwrap();
    }
}

/// A quorum with a leader, and the direction from a follower to it.
fn elected(environment: Environment) -> (World, Direction) {
    let mut world = started(environment, Release::V4_4_0);
    run_for(&mut world, ms(8_000));
    let from = with_role(&world, Role::Follower).unwrap();
    let to = with_role(&world, Role::Leader).unwrap();
    world.record_trace(TraceOptions {
        messages: true,
        ..TraceOptions::default()
    });
    (world, Direction { from, to })
}

/// Each attempt to send a fetch request in this direction: its time since the first attempt, and whether it was lost.
fn fetch_attempts(world: &mut World, direction: Direction) -> Vec<(u64, bool)> {
    let (mut attempts, mut first) = (Vec::new(), None);
    for (at, from, event, _) in world.take_trace() {
        if let TraceEvent::Lost { to, kind } | TraceEvent::Sent { to, kind, .. } = event
            && (Direction { from, to }, kind) == (direction, "fetch-request")
        {
            let since_first = at.since(*first.get_or_insert(at)).as_millis();
            attempts.push((since_first, matches!(event, TraceEvent::Lost { .. })));
        }
    }
    attempts
}

#[test]
fn a_message_that_meets_a_cut_is_sent_again() {
    let [lan, ideal] = BOTH.map(|environment| {
        let (mut world, direction) = elected(environment);
        world.network_mut().set_state(direction, LinkState::Cut);
        while world.network().traffic(direction).cut == 0 {
            world.step();
        }
        run_for(&mut world, ms(700));
        world.network_mut().heal();
        run_for(&mut world, ms(700));
        fetch_attempts(&mut world, direction)
    });
    assert_eq!(
        lan[..4],
        [(0, true), (208, true), (416, true), (832, false)]
    );
    assert_eq!(ideal, [(0, true)]);
}

#[test]
fn a_dropped_message_is_not_sent_again() {
    let (mut world, direction) = elected(Environment::LAN);
    world.network_mut().add_rule(MessageRule {
        direction: Some(direction),
        kind: Some("fetch-request"),
        after: 0,
        count: 1,
        fate: MessageFault::Dropped,
    });
    run_for(&mut world, ms(1_400));
    assert_eq!(fetch_attempts(&mut world, direction), [(0, true)]);
}

#[test]
fn a_host_without_power_is_silent() {
    let seconds_until_failure = |environment, loses_power| {
        let (mut world, Direction { to, .. }) = elected(environment);
        if loses_power {
            world.power_loss(to, None);
        } else {
            world.crash(to);
        }
        world.send_admin_request(to, AdminRequest::Features);
        (0..40).find(|_| {
            run_for(&mut world, ms(1_000));
            let responses = world.take_admin_responses();
            matches!(responses[..], [(_, AdminResponse::Disconnected)])
        })
    };
    assert_eq!(seconds_until_failure(Environment::LAN, true), Some(30));
    assert_eq!(seconds_until_failure(Environment::LAN, false), Some(0));
    assert_eq!(seconds_until_failure(Environment::IDEAL, true), Some(0));
}

#[test]
fn a_refused_connection_backs_off() {
    let [lan, ideal] = BOTH.map(|environment| {
        let (mut world, direction) = elected(environment);
        world.crash(direction.to);
        run_for(&mut world, ms(1_400));
        let is_attempt = |(_, from, event, _): &(Time, NodeId, TraceEvent, _)| match event {
            TraceEvent::Disconnected { to, reason } => {
                (*from, *to, *reason) == (direction.from, direction.to, Disconnection::Refused)
            }
            TraceEvent::Sent { to, .. } => (*from, *to) == (direction.from, direction.to),
            _ => false,
        };
        world.take_trace().into_iter().filter(is_attempt).count()
    });
    // The backoffs are 50, 100, 200, 400 and 500 ms, each within 20 %.
    assert!((4..=5).contains(&lan), "{lan}");
    assert!(ideal > 40, "{ideal}");
}

#[test]
fn a_process_that_is_killed_during_a_sync_sends_nothing_that_depends_on_it() {
    let highest_other_epoch = |survives_ms| {
        let mut world = started(Environment::LAN.with_sync(ms(20), ms(20)), Release::V3_9_2);
        let candidate = await_role(&mut world, Role::Candidate);
        run_for(&mut world, ms(survives_ms));
        world.crash(candidate);
        run_for(&mut world, ms(50 - survives_ms));
        let others = world.machines().filter_map(Machine::process);
        others.map(NodeView::epoch).max()
    };
    // The vote for itself takes two syncs.
    assert_eq!(highest_other_epoch(39), Some(0));
    assert_eq!(highest_other_epoch(41), Some(1));
}

#[test]
fn a_listener_hears_of_a_leader_only_after_the_sync() {
    let mut world = started(Environment::LAN.with_sync(ms(50), ms(50)), Release::V4_4_0);
    let follower = await_role(&mut world, Role::Follower);
    let mut known_leader_after = |millis| {
        run_for(&mut world, ms(millis));
        let node = world.machine(follower).unwrap().process().unwrap();
        node.loader().unwrap().leader.leader
    };
    assert_eq!(known_leader_after(99), None);
    assert!(known_leader_after(2).is_some());
}

#[test]
fn fast_links_do_not_multiply_the_fetches_of_a_start() {
    let [lan, ideal] = BOTH.map(|environment| {
        let mut world = started(environment, Release::V4_4_0);
        run_for(&mut world, ms(900));
        world.messages_sent()
    });
    assert!(ideal > 300 && lan * 10 < ideal * 11, "{lan} and {ideal}");
}

#[test]
fn timers_are_late_by_less_than_a_millisecond() {
    let [lan, ideal] = BOTH.map(|environment| {
        let mut world = started(environment, Release::V3_9_2);
        await_role(&mut world, Role::Candidate);
        world.now()
    });
    assert!(lan > ideal && lan < ideal + ms(1), "{lan} and {ideal}");
}
