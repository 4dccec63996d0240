use records::NodeId;

use determinism::{Rng, Time};

use crate::{Direction, LinkState, MessageFault, MessageRule, Network, SendOutcome};

const ONE_TO_TWO: Direction = Direction {
    from: NodeId(1),
    to: NodeId(2),
};

fn send_at(network: &mut Network, second: u64) -> SendOutcome {
    network.send(Time::from_secs(second), ONE_TO_TWO, &["a"], 1)
}

fn at(micros: u64) -> SendOutcome {
    SendOutcome::Arrives(Time::from_micros(micros))
}

fn is_lost(network: &mut Network, direction: Direction, kind: &'static str) -> bool {
    network.send(Time::ZERO, direction, &[kind], 1) == SendOutcome::Lost
}

#[test]
fn a_link_keeps_order_when_its_delay_shrinks() {
    let mut network = Network::new(Time::from_millis(5));
    let first = send_at(&mut network, 0);
    network.set_delay(ONE_TO_TWO, Time::from_millis(1));
    let second = send_at(&mut network, 0);
    assert_eq!(first, at(5_000));
    assert_eq!(second, at(5_001));
}

#[test]
fn cuts_are_directional_and_drop_rules_count_messages() {
    let mut network = Network::new(Time::from_millis(1));
    let reverse = ONE_TO_TWO.reversed();
    network.set_state(ONE_TO_TWO, LinkState::Cut);
    assert!(is_lost(&mut network, ONE_TO_TWO, "a"));
    assert!(!is_lost(&mut network, reverse, "a"));
    network.heal();
    let rule = |direction, kind, after, count| MessageRule {
        direction,
        kind,
        after,
        count,
        fate: MessageFault::Dropped,
    };
    network.add_rule(rule(Some(ONE_TO_TWO), Some("a"), 0, 2));
    network.add_rule(rule(None, Some("b"), 1, 1));
    let losses = ["a", "b", "a", "a", "b", "b"].map(|kind| is_lost(&mut network, ONE_TO_TWO, kind));
    assert_eq!(losses, [true, false, true, false, true, false]);
    network.add_rule(rule(None, None, 0, u64::MAX));
    assert!(is_lost(&mut network, reverse, "c"));
    assert!(is_lost(&mut network, ONE_TO_TWO, "a"));
    network.heal();
    assert!(!is_lost(&mut network, reverse, "c"));
}

#[test]
fn a_delayed_message_delays_those_behind_it() {
    let mut network = Network::new(Time::from_millis(1));
    network.add_rule(MessageRule {
        direction: Some(ONE_TO_TWO),
        kind: Some("a"),
        after: 1,
        count: 1,
        fate: MessageFault::Delayed(Time::from_secs(1)),
    });
    let arrivals = ["a", "a", "b"].map(|kind| network.send(Time::ZERO, ONE_TO_TWO, &[kind], 1));

    assert_eq!(arrivals, [at(1_000), at(1_001_000), at(1_001_001)]);
    let later = send_at(&mut network, 2);
    assert_eq!(later, at(2_001_000), "only one message was late");
    network.set_delay(ONE_TO_TWO, Time::from_secs(9));
    send_at(&mut network, 3);
    network.repair(ONE_TO_TWO);
    let arrival = send_at(&mut network, 4);
    assert_eq!(arrival, at(5_000_001), "a new connection carries it");
}

#[test]
fn a_bandwidth_limit_queues_messages() {
    let mut network = Network::new(Time::from_millis(1));
    network.set_bandwidth(ONE_TO_TWO, 1_000);
    let arrivals = [500, 100, 0].map(|size| network.send(Time::ZERO, ONE_TO_TWO, &["a"], size));
    assert_eq!(arrivals, [at(501_000), at(601_000), at(601_001)]);
    network.repair(ONE_TO_TWO);
    let now = Time::from_secs(5);
    let unthrottled = network.send(now, ONE_TO_TWO, &["a"], 1_000_000);
    assert_eq!(unthrottled, at(5_001_000));
}

#[test]
fn jitter_is_bounded() {
    let mut network = Network::new(Time::from_millis(1));
    network.set_jitter(Rng::from_seed(1), Time::from_millis(2));
    for second in 0..50 {
        let now = Time::from_secs(second);
        let SendOutcome::Arrives(at) = send_at(&mut network, second) else {
            panic!("lost")
        };
        assert!(at >= now + Time::from_millis(1) && at <= now + Time::from_millis(3));
    }
}
