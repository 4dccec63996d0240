//! Profile `voters`: injects a fault within milliseconds of each voter change, which independent random timing rarely achieves.

use determinism::{Rng, Time};
use records::NodeId;
use scenario::Action;
use scenario::action::{ClientAction, MessageKind, NetworkAction, Nodes, ProcessAction};
use scenario::condition::Fact;

use super::admin::set_bootstrap_servers;
use super::outcome::SeedOutcome;
use super::situation_runner::lose_disk;
use crate::workload::{
    Cluster, ClusterShape, Draw, Quorum, add_voter, crash, parse_action, remove_voter,
};

/// Ranges of fault durations in ms, chosen around the fetch timeout, the request timeout and the leader's check-quorum timeout.
const FAULT_DURATIONS_MS: [(u64, u64); 4] =
    [(10, 200), (500, 1_500), (2_000, 2_900), (7_000, 9_000)];

pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("voters");
    let mut shape = shape.with_observers(1).with_random_chunk_sizes();
    if rng.chance(1, 2) {
        shape = shape.with_settings(&[
            ("metadata.log.max.record.bytes.between.snapshots", "1"),
            ("metadata.max.idle.interval.ms", "0"),
        ]);
    }
    let mut cluster = shape.forked_cluster();
    set_bootstrap_servers(&mut cluster, &mut rng);
    for id in cluster.run.spec().observers.clone() {
        if rng.chance(1, 4) {
            cluster.inject(crash_at_append(&Nodes::single(id)));
        }
    }
    cluster.start_all();
    let mut recovered_in = recover(&mut cluster, Time::from_secs(4));
    for _ in 0..rng.range(3, 6) {
        recovered_in = recovered_in.and_then(|_| change_voter_with_fault(&mut cluster, &mut rng));
    }
    if shape.has_auto_join {
        recovered_in = recovered_in.and_then(|time| replace_a_disk(&mut cluster).map(|()| time));
    }
    cluster.finish_run(shape.seed, shape.to_string(), recovered_in)
}

fn crash_at_append(nodes: &Nodes) -> Action {
    parse_action(&format!("crash {nodes} at append of *.log"))
}

/// Ends all faults after `delay`, and waits for recovery. Returns the time until a controller was active; `None` on a timeout.
fn recover(cluster: &mut Cluster, delay: Time) -> Option<Time> {
    cluster.run_for(delay);
    cluster.end_faults();
    let recovered_in = cluster.await_controller()?;
    cluster.await_catch_up()?;
    cluster.await_controller()?;
    Some(recovered_in)
}

/// Gives a follower a new disk, unless the quorum needs it. With auto-join, it removes its old directory from the voters, and adds itself.
fn replace_a_disk(cluster: &mut Cluster) -> Option<()> {
    let quorum = Quorum::of(&cluster.run)?;
    let (3.., Some(&id)) = (quorum.voters.len(), quorum.followers.first()) else {
        return Some(());
    };
    // The fault model lets a voter lose its disk only while the others have all its records.
    if !cluster.try_wait(Fact::Converged, Time::from_secs(5)) {
        return Some(());
    }
    cluster.director.count_fault();
    lose_disk(cluster, id);
    cluster.allow_restart(id, Time::from_millis(100));
    recover(cluster, Time::from_secs(8)).map(drop)
}

fn change_voter_with_fault(cluster: &mut Cluster, rng: &mut Rng) -> Option<Time> {
    let Quorum {
        leader,
        voters,
        followers,
        non_voters,
        ..
    } = Quorum::of(&cluster.run)?;
    let follower = rng.pick(&followers).copied().unwrap_or(leader);
    // Keep at least two voters: see docs/findings/leader-of-two-removes-itself.md.
    let (changed_voter, request) = match rng.pick(&non_voters) {
        Some(id) if voters.len() < 3 || rng.chance(1, 3) => (*id, add_voter(*id)),
        _ if voters.len() < 3 => (leader, ClientAction::DescribeQuorum),
        _ if rng.chance(1, 2) => (leader, remove_voter(leader)),
        _ => (follower, remove_voter(follower)),
    };
    let victims = match rng.below(4) {
        0 if !followers.is_empty() => Nodes::from_ids(followers),
        1 => Nodes::single(changed_voter),
        2 => Nodes::single(leader),
        _ => Nodes::single(follower),
    };
    let fault: Action = match rng.below(6) {
        0 => ProcessAction::Pause(victims, None).into(),
        1 => ProcessAction::Crash(victims).into(),
        2 => crash_at_append(&victims),
        3 => {
            NetworkAction::drop_next(MessageKind::FetchResponse, 1_000, rng.below(4) as u32).into()
        }
        _ => NetworkAction::Isolate(victims).into(),
    };
    // Add an unrelated write, which can trigger a snapshot while the voter change is still uncommitted.
    let write = ClientAction::BrokerHeartbeat(NodeId(101 + rng.below(50) as i32));
    for (action, within_ms) in [(write.into(), 10), (request.into(), 40), (fault, 60)] {
        let at = cluster.run.now() + Time::from_micros(rng.below(within_ms * 1_000));
        cluster.act_at(at, action);
    }
    cluster.director.count_fault();
    let (min, max) = rng.choose(&FAULT_DURATIONS_MS);
    let recovered_in = recover(cluster, Time::from_millis(60 + rng.range(min, max)))?;
    if rng.chance(1, 2) {
        let restarted = rng.choose(&[changed_voter, follower]);
        cluster.inject(crash(restarted));
        return recover(cluster, Time::from_millis(100));
    }
    Some(recovered_in)
}
