//! Profile `membership`: an administrator changes the voters, features and releases while faults are injected.

use determinism::{Rng, Time};
use invariants::Skip;
use records::{NodeId, ReplicaKey};
use releases::Rules;
use releases::raft::{ObserverFetchTimeout, UpdateVoter};
use scenario::Spanned;
use scenario::action::{ClientAction, Nodes, ProcessAction, QuorumKind};
use scenario::condition::Fact;
use world::Machine;

use super::fault_weights::FaultMix;
use super::liveness::{self, CLUSTER_RECOVERS, LIVENESS_BOUND};
use super::outcome::SeedOutcome;
use crate::workload::{
    Administration, Cluster, ClusterShape, FaultTiming, add_voter, leader_voters, non_voters, pick,
    remove_voter, set_config,
};

const RETRY_INTERVAL: Time = Time::from_secs(2);

const NEW_PORT: u16 = 9193;

/// Changes the voters of a working quorum while faults are injected, and then checks recovery.
pub(super) fn run_seed(seed: u64, shape: ClusterShape, rules: &[Rules]) -> SeedOutcome {
    let shape = shape
        .with_observers(1, rules)
        .with_random_snapshots(rules)
        .with_random_chunk_sizes(rules);
    let mut cluster = shape.cluster();
    cluster.start_all(|| Time::ZERO);
    let faults = FaultMix::Quorum.draw(&cluster, cluster.ids(), FaultTiming::AfterElections);
    let faults = faults.limit_data_loss_to_one_node();
    let mut description = format!("{shape}; {faults}");
    let recovered_in = cluster.await_controller().and_then(|_| {
        let moved_voter = move_a_voter(&mut cluster);
        if let Some(id) = moved_voter {
            description = format!("{description}; node {id} moves");
        }
        let administration = Administration::random(cluster.rng("administration"), &faults, rules);
        let mut rng = Rng::from_seed(seed).fork("membership");
        let length = Time::from_secs(pick(&mut rng, &[15, 15, 70]));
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
            cluster.director.begin_faults(now, faults);
            cluster.run_for(length);
        }
        let recovered_in = liveness::check_recovery(&mut cluster)?;
        if let Some(id) = voter_with_stale_address {
            check_address_update(&mut cluster, id)?;
        }
        check_voter_change(&mut cluster, moved_voter);
        Some(recovered_in)
    });
    liveness::finish_run(cluster, seed, description, recovered_in)
}

/// Checks that without faults, a retried request eventually adds or removes a voter of a dynamic quorum. `moved_voter` is the voter with
/// a new address.
fn check_voter_change(cluster: &mut Cluster, moved_voter: Option<NodeId>) {
    let max_attempts = LIVENESS_BOUND.as_micros() / RETRY_INTERVAL.as_micros();
    let mut change: Option<(ClientAction, Fact)> = None;
    for _ in 0..max_attempts {
        let Some((voters, is_dynamic)) = leader_voters(&cluster.run) else {
            cluster.run_for(RETRY_INTERVAL);
            continue;
        };
        // The configurations list the moved voter's old address, so leader discovery needs another of the initial voters.
        let is_reachable_voter =
            |id: &NodeId| Some(*id) != moved_voter && voters.iter().any(|voter| voter.id == *id);
        let initial_voters = &cluster.run.spec().controllers;
        let has_no_reachable_voter = !initial_voters.iter().any(is_reachable_voter);
        if !is_dynamic {
            return;
        }
        if is_leader_undiscoverable(cluster) || (moved_voter.is_some() && has_no_reachable_voter) {
            return cluster.skip_nodes(Skip::VoterChange, cluster.run.leader().or(moved_voter));
        }
        let (request, goal) = change
            .get_or_insert_with(|| next_voter_change(cluster, &voters))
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
    let (voters, is_dynamic) = leader_voters(&cluster.run)?;
    let needs_bootstrap_servers = |machine: &Machine| uses_bootstrap_servers(machine.rules());
    if !is_dynamic || cluster.machines().any(needs_bootstrap_servers) || !rng.chance(1, 3) {
        return None;
    }
    let id = rng.pick(&voters)?.id;
    let listener = format!("CONTROLLER://node-{id}:{NEW_PORT}");
    cluster.declare(set_config(Some(id), "listeners", &listener));
    cluster.act(ProcessAction::Stop(Nodes::single(id), None));
    Some(id)
}

fn has_new_address(id: NodeId) -> Fact {
    Fact::VoterAt(Spanned::unspanned(id), NEW_PORT)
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

fn uses_bootstrap_servers(rules: &Rules) -> bool {
    rules.raft.observer_fetch_timeout == ObserverFetchTimeout::AsksBootstrapServers
}

/// Whether the leader is missing from the bootstrap servers of some node. Up to 4.1, an observer that loses such a leader never
/// finds it again. This only affects a quorum that started out static, because its configurations list only the initial voters.
fn is_leader_undiscoverable(cluster: &Cluster) -> bool {
    let (leader, spec) = (cluster.run.leader(), cluster.run.spec());
    let mut machines = cluster.machines();
    spec.quorum == QuorumKind::Static
        && leader.is_some_and(|id| !spec.controllers.contains(&id))
        && machines.any(|machine| uses_bootstrap_servers(machine.rules()))
}

/// The voter change to request after the faults, and the fact that holds once it is done.
fn next_voter_change(cluster: &Cluster, voters: &[ReplicaKey]) -> (ClientAction, Fact) {
    // As in Kafka, a removed voter can still be the leader. It cannot be added again, because it never counts as caught up with itself.
    let leader = cluster.run.leader();
    let mut non_voters = non_voters(&cluster.ids(), voters).into_iter();
    if let Some(id) = non_voters.find(|id| Some(*id) != leader) {
        return (add_voter(id), Fact::Voter(Spanned::unspanned(id)));
    }
    let last = voters.last().expect("a quorum has a voter").id;
    (remove_voter(last), Fact::NonVoter(Spanned::unspanned(last)))
}
