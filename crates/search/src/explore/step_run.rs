//! Step runs: a sequence of faults and requests that pick their nodes by role. The cluster draws its properties
//! independently, so it has the combinations that no other run has.

use crate::workload::{Cluster, ClusterShape, Draw};
use determinism::Rng;
use itertools::Itertools;
use releases::Rules;
use releases::raft::RequestTracking;
use scenario::action::Nodes;
use scenario::condition::Fact;

use super::admin::set_bootstrap_servers;
use super::brokers::{BROKER_LIVENESS, SETTINGS as BROKER_SETTINGS};
use super::outcome::SeedOutcome;
use super::step::{FaultBudget, Mix};

pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("steps");
    let (mut cluster, shape) = start_cluster(shape, &mut rng);
    let voters = &cluster.run.spec().controllers;
    let has_power_losses = voters.len() >= 3 && rng.chance(1, 4);
    let releases = shape.explored_releases().into_iter();
    let budget = FaultBudget {
        lossy_node: rng.pick(voters).copied().filter(|_| has_power_losses),
        newest: releases
            .max_by_key(|release| release.base())
            .expect("some release is explored"),
    };
    let (mix, count) = (Mix::random(&mut rng), rng.range(15, 50));
    for _ in 0..count {
        // Each step has its own stream, so it stays the same if a bug fix or another build changes an earlier one.
        mix.take_step(&mut cluster, &budget, Rng::from_seed(rng.next_u64()));
    }
    cluster.end_faults();
    let brokers = Nodes::from_ids(cluster.run.spec().brokers.clone());
    let recovered_in = cluster.await_controller().and_then(|recovered_in| {
        if !brokers.0.is_empty() {
            cluster.eventually(Fact::Unfenced(brokers), BROKER_LIVENESS)?;
        }
        Some(recovered_in)
    });
    let description = format!("{shape}; {count} steps that follow the roles");
    cluster.finish_run(shape.seed, description, recovered_in)
}

fn start_cluster(shape: ClusterShape, rng: &mut Rng) -> (Cluster, ClusterShape) {
    let releases = shape.explored_releases();
    let observers = rng.below(4) / 2 + rng.below(4) / 3;
    let brokers = rng.below(8).saturating_sub(5);
    let (has_short_logs, is_quiet, is_pedantic) =
        (rng.chance(1, 3), rng.chance(1, 4), rng.chance(1, 2));
    let mut shape = shape.with_random_chunk_sizes().with_observers(observers);
    if brokers > 0 {
        let newest = releases.iter().max_set_by_key(|release| release.base());
        let newest = newest.into_iter().copied().cycle();
        shape = shape
            .with_brokers(newest.take(brokers as usize).collect(), false)
            .with_settings(&BROKER_SETTINGS);
    }
    if has_short_logs {
        shape = shape.with_short_logs();
    } else if is_quiet {
        // A log then ends with the record of the last request, and so can a snapshot.
        shape = shape.with_settings(&[
            ("metadata.max.idle.interval.ms", "0"),
            ("metadata.log.max.record.bytes.between.snapshots", "150"),
        ]);
    }
    // The known bugs of jars cannot be fixed, and neither can the busy loop of a node that waits for a fetch in Kafka 3.7.
    let has_lasting_bugs = |rules: &Rules| {
        rules.release.runs_on_jars() || rules.raft.request_tracking == RequestTracking::PerVoter
    };
    if is_pedantic && !shape.rules.iter().any(has_lasting_bugs) {
        // Most clusters would show some known bugs under the pedantic checks, so those are fixed unless they are injected.
        shape.bugs = shape.bugs.without_pedantic_bugs(&releases);
        shape.is_pedantic = true;
    }
    let mut cluster = shape.forked_cluster();
    set_bootstrap_servers(&mut cluster, rng);
    cluster.start_staggered(|| rng.millis(0..300));
    (cluster, shape)
}

#[cfg(test)]
mod tests {
    use releases::Release;
    use scenario::Command;
    use scenario::action::{Declaration, QuorumKind};

    use super::*;

    #[test]
    fn a_run_on_3_7_is_never_pedantic() {
        let has_pedantic_run = |release: Release| {
            (1..=20).any(|seed| {
                let shape = ClusterShape::new(seed, QuorumKind::Static, vec![release.rules()]);
                let (cluster, _) = start_cluster(shape, &mut Rng::from_seed(seed));
                let script = cluster.director.script;
                script.contains(&Command::Declaration(Declaration::Pedantic))
            })
        };
        assert!(!has_pedantic_run(Release::V3_7_2) && has_pedantic_run(Release::V3_8_1));
    }
}
