//! A run in which a node restarts with more log than one read of Kafka holds, while the leader cannot commit.

use crate::workload::{Cluster, ClusterShape, Draw, crash, parse_action};
use determinism::{Rng, Time};
use scenario::action::{NetworkAction, Nodes};

use super::outcome::SeedOutcome;

/// Each change of a list writes its whole value, so short commands fill the log.
const LIST_CONFIG: &str = "ssl.cipher.suites";
const VALUE_BYTES: usize = 30_000;

/// `shape` needs three voters or more, and releases that support observers.
pub(super) fn run_seed(mut shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("large log");
    shape.nodes.push(shape.rules[0].clone());
    let mut cluster = shape.forked_cluster();
    cluster.start_all();
    let recovered_in = fill_log(&mut cluster, &mut rng)
        .and_then(|()| restart_observer(&mut cluster, &mut rng))
        .and_then(|()| cluster.check_recovery());
    let description = format!("{shape}; a restart with a large log");
    cluster.finish_run(shape.seed, description, recovered_in)
}

/// Commits 8 to 10 MB.
fn fill_log(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    cluster.await_controller()?;
    let change = |operation: &str, value: &str| {
        let line = format!("alter-config cluster {operation} {LIST_CONFIG} {value}");
        parse_action(&line)
    };
    cluster.send_and_wait(change("set", &"a".repeat(VALUE_BYTES)))?;
    for operation in ["append", "subtract"].repeat(rng.range(135, 165) as usize) {
        cluster.send_and_wait(change(operation, "b"))?;
    }
    cluster.await_catch_up().map(drop)
}

/// The observer fetches records that are never committed, because only it reaches the leader.
fn restart_observer(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    let (leader, observer) = (cluster.run.leader()?, *cluster.ids().last()?);
    let others = cluster.ids_where(|machine| ![leader, observer].contains(&machine.id()));
    cluster.crash_without_restart(observer);
    let sides = vec![Nodes::from_ids([leader, observer]), Nodes::from_ids(others)];
    cluster.inject(NetworkAction::Split(sides));
    let write = "set-quota producer_byte_rate 1 for user alice";
    cluster.command(write);
    cluster.allow_restart(observer, rng.millis(0..500));
    cluster.run_for(Time::from_secs(2));
    cluster.act(crash(leader));
    cluster.run_for(Time::from_secs(4));
    Some(())
}
