//! Applies a [`Situation`], a scripted failure pattern, to a working quorum, and checks that the quorum recovers.

use determinism::{Rng, Time};
use invariants::Skip;
use records::NodeId;
use releases::raft::PreVote;
use scenario::action::{
    DiskAction, Format, FormatVoters, NetworkAction, NodeSelector, Nodes, QuorumKind,
    ReformatPolicy,
};
use scenario::condition::{Count, Fact};
use scenario::{Condition, Spanned};
use world::Machine;

use super::situation::Situation;
use crate::workload::{CLUSTER_RECOVERS, Cluster, Draw, isolate, selector, stop};

/// The invariant that is violated by a needless leader change.
pub(super) const STABLE_LEADER: &str = "LDR-3";
/// How long a leader that reaches a majority must remain leader.
const STABLE_FOR: Time = Time::from_secs(15);

/// Pairs of indexes into a list of nodes.
type Links = &'static [(usize, usize)];
/// The links to cut among five nodes. Two nodes are left with one link each, and the other three still reach each other.
const INITIAL_CUTS_5_NODES: Links = &[(0, 1), (0, 3), (0, 4), (1, 2), (1, 4)];
const INITIAL_CUTS_3_NODES: Links = &[(0, 1)];
/// The links to cut among five nodes. Index 0 is the leader and reaches three followers, two of which reach each other. Index 2
/// reaches only one of those two.
const LEADER_CUTS_5_NODES: Links = &[(0, 2), (1, 2), (1, 3), (1, 4), (2, 4)];
/// The link to cut among three nodes. The leader reaches one follower, which reaches the other.
const LEADER_CUTS_3_NODES: Links = &[(0, 2)];

impl Situation {
    /// Waits until the quorum works, and brings it into the situation. Returns the duration of the last recovery, or `None` if the
    /// quorum did not recover.
    pub(super) fn run(self, cluster: &mut Cluster) -> Option<Time> {
        let mut rng = cluster.rng("situation");
        if self == Situation::CutFromTheStart {
            let mut order = cluster.ids();
            rng.shuffle(&mut order);
            cut_links(
                cluster,
                &order,
                [INITIAL_CUTS_3_NODES, INITIAL_CUTS_5_NODES],
            );
        }
        cluster.start_all();
        let has_leader = Condition::all([Fact::Ready, Fact::Leader(None)]);
        cluster.eventually(has_leader, CLUSTER_RECOVERS)?;
        let leader = cluster.run.leader()?;
        match self {
            Situation::FirstElection => Some(Time::ZERO),
            Situation::LeaderKilled => {
                cluster.crash_without_restart(leader);
                restart_after_failover(cluster, leader)
            }
            Situation::LeaderStopped => {
                cluster.director.disable_restart(leader);
                cluster.act(stop(leader));
                restart_after_failover(cluster, leader)
            }
            Situation::AllKilled => kill_all(cluster, &mut rng),
            Situation::LeaderCutOff => {
                isolate_until_progress(cluster, leader)?;
                await_progress_on_all(cluster)
            }
            Situation::Split => split(cluster, &mut rng),
            Situation::CutFromTheStart => check_stable_leader(cluster, leader),
            Situation::CutWhileLed => {
                let mut order = cluster.others(leader);
                rng.shuffle(&mut order);
                order.insert(0, leader);
                cut_links(cluster, &order, [LEADER_CUTS_3_NODES, LEADER_CUTS_5_NODES]);
                check_stable_leader(cluster, leader)
            }
            Situation::TwoLeadersInARow => {
                isolate_until_progress(cluster, leader)?;
                let second = cluster.run.leader().unwrap_or(leader);
                isolate_until_progress(cluster, second)?;
                await_progress_on_all(cluster)
            }
            Situation::DiskLost => replace_random_disk(cluster, &mut rng),
        }
    }
}

fn restart_after_failover(cluster: &mut Cluster, leader: NodeId) -> Option<Time> {
    let rest = cluster.others(leader);
    let elapsed = await_progress(cluster, &rest);
    cluster.allow_restart(leader, Time::ZERO);
    elapsed?;
    await_progress_on_all(cluster)
}

fn kill_all(cluster: &mut Cluster, rng: &mut Rng) -> Option<Time> {
    let mut ids = cluster.ids();
    for id in &ids {
        cluster.crash_without_restart(*id);
    }
    rng.shuffle(&mut ids);
    let restarted = &ids[..=ids.len() / 2];
    for id in restarted {
        cluster.allow_restart(*id, rng.millis(0..500));
    }
    await_progress(cluster, restarted)
}

fn isolate_until_progress(cluster: &mut Cluster, leader: NodeId) -> Option<Time> {
    cluster.act(isolate(leader));
    let rest = cluster.others(leader);
    let elapsed = await_progress(cluster, &rest);
    cluster.act(NetworkAction::Heal);
    elapsed
}

fn split(cluster: &mut Cluster, rng: &mut Rng) -> Option<Time> {
    let mut ids = cluster.ids();
    rng.shuffle(&mut ids);
    let (minority, majority) = ids.split_at((ids.len() - 1) / 2);
    let sides = [minority, majority].map(|side| Nodes::from_ids(side.iter().copied()));
    cluster.act(NetworkAction::Split(sides.to_vec()));
    let elapsed = await_progress(cluster, majority);
    cluster.act(NetworkAction::Heal);
    elapsed?;
    await_progress_on_all(cluster)
}

/// Waits until one of these nodes is the active controller and commits a new record.
fn await_progress(cluster: &mut Cluster, nodes: &[NodeId]) -> Option<Time> {
    let nodes = Nodes::from_ids(nodes.iter().copied());
    let has_progress = Fact::MovedOn(nodes, cluster.run.high_watermark());
    cluster.eventually(has_progress, CLUSTER_RECOVERS)
}

/// Waits until every node, including the restarted or reconnected ones, learns of a new commit.
fn await_progress_on_all(cluster: &mut Cluster) -> Option<Time> {
    let next_offset = cluster.next_commit();
    let committed = Fact::Committed(next_offset, Some(Spanned::unspanned(NodeSelector::All)));
    let all_committed = Condition::all([Fact::Running(Nodes::all()), committed]);
    cluster.eventually(all_committed, CLUSTER_RECOVERS)
}

/// Whether LDR-3 does not apply, because some nodes lack pre-vote. If so, records them.
pub(super) fn skips_stable_leader(cluster: &mut Cluster) -> bool {
    let lacks_pre_vote = |machine: &Machine| machine.rules().raft.pre_vote == PreVote::Absent;
    cluster.skip_if_any(Skip::StableLeader, lacks_pre_vote)
}

/// Checks that the leader remains leader and commits, if all nodes have pre-vote. Older releases give no such guarantee.
fn check_stable_leader(cluster: &mut Cluster, leader: NodeId) -> Option<Time> {
    let epoch = cluster.machine(leader).process()?.epoch();
    let next_offset = cluster.next_commit();
    if skips_stable_leader(cluster) {
        cluster.run_for(STABLE_FOR);
    } else {
        let violations_before = cluster.violations().len();
        let is_leader = Fact::Leads(leader.into(), epoch);
        cluster.run_while(is_leader, STABLE_FOR, STABLE_LEADER);
        if cluster.violations().len() == violations_before {
            let has_grown = Fact::Committed(next_offset, Some(selector(leader)));
            cluster.expect(has_grown, CLUSTER_RECOVERS);
        }
    }
    cluster.act(NetworkAction::Heal);
    await_progress_on_all(cluster)
}

/// Replaces the disk of a random node. All nodes first catch up, so that losing the node's records and vote is safe.
fn replace_random_disk(cluster: &mut Cluster, rng: &mut Rng) -> Option<Time> {
    cluster.eventually(Fact::Converged, CLUSTER_RECOVERS)?;
    let victim = rng.choose(&cluster.ids());
    let committed = cluster.run.high_watermark();
    lose_disk(cluster, victim);
    cluster.allow_restart(victim, rng.millis(200..5_000));
    await_log_past(cluster, victim, committed)
}

/// Waits until the quorum works and the log of node `id` has grown past `offset`.
pub(super) fn await_log_past(cluster: &mut Cluster, id: NodeId, offset: i64) -> Option<Time> {
    let caught_up = Condition::all([
        Fact::Ready,
        Fact::Running(Nodes::single(id)),
        Fact::LogEnd(Count::AtLeast(offset + 1), Some(selector(id))),
    ]);
    cluster.eventually(caught_up, CLUSTER_RECOVERS)
}

/// Replaces the disk with a newly formatted one. In a dynamic quorum, the node is then not a voter.
pub(super) fn lose_disk(cluster: &mut Cluster, id: NodeId) {
    cluster.crash_without_restart(id);
    cluster.act(new_disk(cluster, id, None));
}

/// The action that gives node `id` a newly formatted disk. `cluster_id` overrides the id of this cluster.
pub(super) fn new_disk(cluster: &Cluster, id: NodeId, cluster_id: Option<&str>) -> DiskAction {
    let spec = cluster.run.spec();
    let voters = (spec.quorum == QuorumKind::Dynamic).then_some(FormatVoters::NoInitialControllers);
    let release = spec.tool_release(None);
    DiskAction::Format(Format {
        cluster_id: cluster_id.map(str::to_owned),
        formatted: Some(ReformatPolicy::Again),
        ..Format::new(vec![id], Some(release), voters)
    })
}

fn cut_links(cluster: &mut Cluster, order: &[NodeId], [of_three, of_five]: [Links; 2]) {
    for &(from, to) in if order.len() < 5 { of_three } else { of_five } {
        let (from, to) = (selector(order[from]), selector(order[to]));
        cluster.act(NetworkAction::Cut(from, to));
    }
}
