//! A run in which an idle quorum loses its leaders in turn. Each keeps records that nobody else has. Without no-op records,
//! a snapshot can end in an old epoch and remain the latest one while the log before it is deleted.

use crate::workload::{Cluster, ClusterShape, Draw, isolate};
use determinism::{Rng, Time};
use engine::run::Run;
use node::NodeView;
use scenario::action::NetworkAction;

use super::metadata::CLEANING_INTERVAL;
use super::outcome::SeedOutcome;

/// Longer than a failover with one split vote.
const FAILOVER: Time = Time::from_secs(8);

/// The requests that make a leader write a snapshot, whatever the run's limit is.
const REQUESTS_FOR_A_SNAPSHOT: u64 = 12;

pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("idle leaders");
    let bytes = if rng.chance(1, 2) { "200" } else { "400" };
    let shape = shape.with_settings(&[
        ("metadata.max.idle.interval.ms", "0"),
        ("metadata.log.segment.ms", "1000"),
        ("metadata.log.max.record.bytes.between.snapshots", bytes),
        ("metadata.max.retention.bytes", "1"),
    ]);
    let mut cluster = shape.forked_cluster();
    cluster.start_all();
    let recovered_in = cluster.await_controller().and_then(|_| {
        cluster.run_for(Time::from_secs(2));
        for _ in 0..rng.range(2, 4) {
            cut_off_leader(&mut cluster, &mut rng);
        }
        cluster.run_for(CLEANING_INTERVAL + FAILOVER);
        cluster.end_faults();
        cluster.run_for(FAILOVER);
        let recovered_in = cluster.await_controller()?;
        // A follower that cannot use the latest snapshot catches up with the next one.
        write(&mut cluster, &mut rng, REQUESTS_FOR_A_SNAPSHOT);
        Some(recovered_in)
    });
    let description = format!("{shape}; idle leaders are cut off in turn");
    cluster.finish_run(shape.seed, description, recovered_in)
}

/// Reconnects all nodes but the leader, gives that some requests, and waits for the next election.
fn cut_off_leader(cluster: &mut Cluster, rng: &mut Rng) {
    let epoch = |run: &Run| run.leading_process().map(NodeView::epoch);
    let (Some(leader), old_epoch) = (cluster.run.leader(), epoch(&cluster.run)) else {
        return;
    };
    cluster.act(NetworkAction::Heal);
    cluster.inject(isolate(leader));
    let count = rng.below(10);
    write(cluster, rng, count);
    cluster.run_until(FAILOVER, |run| epoch(run) > old_epoch);
    if rng.chance(1, 4) {
        cluster.run_for(rng.millis(0..100));
    }
}

fn write(cluster: &mut Cluster, rng: &mut Rng, count: u64) {
    for _ in 0..count {
        let (rate, user) = (rng.range(1, 1_000_000), rng.below(4));
        let request = format!("set-quota producer_byte_rate {rate} for user user-{user}");
        cluster.command(&request);
        cluster.run_for(Time::from_millis(30));
    }
}
