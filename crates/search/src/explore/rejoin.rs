//! Checks that the leader does not change when isolated followers rejoin (invariant LDR-3).

use determinism::Time;
use scenario::action::{NetworkAction, Nodes};
use scenario::condition::Fact;

use super::liveness::ALL_CATCH_UP;
use super::situation_runner::{STABLE_LEADER, skips_stable_leader};
use crate::workload::{Cluster, Draw, Quorum, isolate};

/// The minimum duration of the partition, which exceeds the fetch timeout of 2 s.
const MIN_PARTITION_MS: u64 = 2_500;
const MAX_PARTITION_MS: u64 = 7_000;
/// The time allowed for fetches that were lost during the faults to time out.
const SETTLE_TIME: Time = Time::from_secs(5);
/// How long the leader must remain leader after the followers rejoin.
const STABLE_FOR: Time = Time::from_secs(5);

/// Partitions the largest minority from a working quorum, and heals the partition. The partitioned followers still reach each
/// other, so they get some pre-votes. Skipped if a release lacks pre-vote, because a rejoining node may then force an election.
pub(super) fn check_minority_rejoin(cluster: &mut Cluster) -> Option<()> {
    if skips_stable_leader(cluster) {
        return None;
    }
    cluster.run_for(SETTLE_TIME);
    cluster.eventually(Fact::Converged, ALL_CATCH_UP)?;
    let Quorum {
        leader,
        voters,
        followers,
        ..
    } = Quorum::of(&cluster.run)?;
    let epoch = cluster.machine(leader).process()?.epoch();
    let is_leader = || Fact::Leads(leader.into(), epoch);
    if followers.is_empty() {
        // The only voter is its own majority.
        cluster.run_while(is_leader(), STABLE_FOR, STABLE_LEADER);
        return Some(());
    }
    if followers.len() < 2 || !voters.contains(&leader) {
        return None;
    }
    let mut rng = cluster.rng("a follower returns");
    let follower = rng.choose(&followers);
    let duration = rng.millis(MIN_PARTITION_MS..MAX_PARTITION_MS);
    let mut minority = vec![follower];
    minority.extend(followers.iter().filter(|id| **id != follower));
    minority.truncate(followers.len() / 2);
    let majority = cluster.ids_where(|machine| !minority.contains(&machine.id()));
    cluster.act(match minority[..] {
        [id] => isolate(id),
        _ => NetworkAction::Split(vec![Nodes::from_ids(minority), Nodes::from_ids(majority)]),
    });
    cluster.run_while(is_leader(), duration, STABLE_LEADER);
    cluster.act(NetworkAction::Heal);
    cluster.run_while(is_leader(), STABLE_FOR, STABLE_LEADER);
    Some(())
}
