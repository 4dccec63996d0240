//! Profile `membership`: an administrator changes the voters, features and releases while faults are injected.

use determinism::Time;
use invariants::Skip;
use records::NodeId;
use releases::raft::{ObserverFetchTimeout, UpdateVoter};
use scenario::Spanned;
use scenario::action::{ClientAction, QuorumKind};
use scenario::condition::Fact;

use super::fault_weights::FaultMix;
use super::outcome::SeedOutcome;
use crate::workload::{
    Administration, CLUSTER_RECOVERS, Cluster, ClusterShape, Draw, FaultTiming, LIVENESS_BOUND,
    Quorum, add_voter, remove_voter, set_config, stop,
};

const RETRY_INTERVAL: Time = Time::from_secs(2);

const NEW_PORT: u16 = 9193;

/// Changes the voters of a working quorum while faults are injected, and then checks recovery.
pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let shape = shape
        .with_observers(1)
        .with_random_snapshots()
        .with_random_chunk_sizes();
    let mut cluster = shape.cluster();
    cluster.start_all();
    let faults = FaultMix::Quorum.draw(&cluster, cluster.ids(), FaultTiming::AfterElections);
    let faults = faults.limit_data_loss_to_one_node();
    let mut description = format!("{shape}; {faults}");
    let recovered_in = cluster.await_controller().and_then(|_| {
        let moved_voter = move_a_voter(&mut cluster);
        if let Some(id) = moved_voter {
            description = format!("{description}; node {id} moves");
        }
        let administration =
            Administration::random(cluster.rng("administration"), &faults, &shape.rules);
        let mut rng = shape.rng("membership");
        let length = Time::from_secs(rng.choose(&[15, 15, 70]));
        let now = cluster.run.now();
        let mut voter_with_stale_address = None;
        if let Some(id) = moved_voter {
            cluster.director.begin_faults(now, faults);
            if let Some(rest) = wait_for_address(&mut cluster, id, length) {
                let now = cluster.run.now();
                cluster.director.begin_administration(now, administration);
                cluster.run_for(rest);
            } else {
                voter_with_stale_address = Some(id);
            }
        } else {
            cluster.director.begin_administration(now, administration);
            cluster.run_with_faults(faults, length);
        }
        let recovered_in = cluster.check_recovery()?;
        if let Some(id) = voter_with_stale_address {
            check_address_update(&mut cluster, id)?;
        }
        check_voter_change(&mut cluster, moved_voter);
        Some(recovered_in)
    });
    cluster.finish_run(shape.seed, description, recovered_in)
}

/// Checks that without faults, a retried request eventually adds or removes a voter of a dynamic quorum. `moved_voter` is the voter with
/// a new address.
fn check_voter_change(cluster: &mut Cluster, moved_voter: Option<NodeId>) {
    let max_attempts = LIVENESS_BOUND.as_micros() / RETRY_INTERVAL.as_micros();
    let mut change: Option<(ClientAction, Fact)> = None;
    for _ in 0..max_attempts {
        let Some(quorum) = Quorum::of(&cluster.run) else {
            cluster.run_for(RETRY_INTERVAL);
            continue;
        };
        // The configurations list the moved voter's old address, so leader discovery needs another of the initial voters.
        let is_reachable_voter =
            |id: &NodeId| Some(*id) != moved_voter && quorum.voters.contains(id);
        let initial_voters = &cluster.run.spec().controllers;
        let has_no_reachable_voter = !initial_voters.iter().any(is_reachable_voter);
        if !quorum.is_dynamic {
            return;
        }
        if is_leader_undiscoverable(cluster, quorum.leader)
            || (moved_voter.is_some() && has_no_reachable_voter)
        {
            return cluster.skip_nodes(Skip::VoterChange, [quorum.leader]);
        }
        let (request, goal) = change
            .get_or_insert_with(|| next_voter_change(&quorum))
            .clone();
        cluster.act(request);
        if cluster.try_wait(goal, RETRY_INTERVAL) {
            return;
        }
    }
    let goal = change.map_or(Fact::Leader(None), |(_, goal)| goal);
    cluster.expect(goal, CLUSTER_RECOVERS);
}

/// For some seeds, restarts a voter with a new address, and returns its id. Static quorums are skipped, and so are releases up to 4.1,
/// whose observers may never find a leader at a new address.
fn move_a_voter(cluster: &mut Cluster) -> Option<NodeId> {
    let mut rng = cluster.rng("a new address");
    let quorum = Quorum::of(&cluster.run)?;
    if !quorum.is_dynamic || uses_bootstrap_servers(cluster) || !rng.chance(1, 3) {
        return None;
    }
    let id = *rng.pick(&quorum.voters)?;
    let listener = format!("CONTROLLER://node-{id}:{NEW_PORT}");
    cluster.declare(set_config(Some(id), "listeners", &listener));
    cluster.act(stop(id));
    Some(id)
}

fn has_new_address(id: NodeId) -> Fact {
    Fact::VoterAt(id.into(), NEW_PORT)
}

/// Waits at most `timeout` until the voter set contains the new address of `id`. Returns the time left, or `None` if it runs out.
///
/// Other changes of the voters must wait: while the voter that moved is unreachable, they could leave a quorum without a majority.
fn wait_for_address(cluster: &mut Cluster, id: NodeId, timeout: Time) -> Option<Time> {
    let (start, condition) = (cluster.run.now(), has_new_address(id).into());
    let is_updated = cluster.run_until(timeout, |run| run.holds(&condition));
    is_updated.then(|| timeout.since(cluster.run.now().since(start)))
}

/// Checks that the voter set gets the new address of `id`. Releases up to 4.0 are skipped: their followers send the update only while no
/// fetch is in flight, which is rare in an idle quorum.
fn check_address_update(cluster: &mut Cluster, id: NodeId) -> Option<Time> {
    if cluster.machine(id).rules().raft.update_voter == UpdateVoter::WhenOutOfDate {
        cluster.skip_nodes(Skip::AddressUpdate, [id]);
        return Some(Time::ZERO);
    }
    cluster.eventually(has_new_address(id), CLUSTER_RECOVERS)
}

fn uses_bootstrap_servers(cluster: &Cluster) -> bool {
    let mut timeouts = cluster
        .machines()
        .map(|machine| machine.rules().raft.observer_fetch_timeout);
    timeouts.any(|timeout| timeout == ObserverFetchTimeout::AsksBootstrapServers)
}

/// Whether the leader is missing from the bootstrap servers of some node. Up to 4.1, an observer that loses such a leader never
/// finds it again. This only affects a quorum that started out static, because its configurations list only the initial voters.
fn is_leader_undiscoverable(cluster: &Cluster, leader: NodeId) -> bool {
    let spec = cluster.run.spec();
    spec.quorum == QuorumKind::Static
        && !spec.controllers.contains(&leader)
        && uses_bootstrap_servers(cluster)
}

/// The voter change to request after the faults, and the fact that holds once it is done.
fn next_voter_change(quorum: &Quorum) -> (ClientAction, Fact) {
    // As in Kafka, a removed voter can still be the leader. It cannot be added again, because it never counts as caught up with itself.
    if let Some(&id) = quorum.non_voters.iter().find(|id| **id != quorum.leader) {
        return (add_voter(id), Fact::Voter(Spanned::unspanned(id)));
    }
    let last = *quorum.voters.last().expect("a quorum has a voter");
    (remove_voter(last), Fact::NonVoter(Spanned::unspanned(last)))
}
