//! Profile `admin`: sends arbitrary admin requests during faults, often with very frequent snapshots.

use determinism::{Rng, Time};
use engine::run::setting::address;
use itertools::Itertools;
use scenario::action::ClientAction;
use scenario::condition::Fact;

use super::liveness::{self};
use super::outcome::SeedOutcome;
use crate::workload::{
    CLUSTER_RECOVERS, Clients, Cluster, ClusterShape, Draw, Fault, FaultContract, Faults,
    any_request, set_config,
};

/// The faults and their weights. None of them loses data, so any voter may be removed.
const FAULTS: [(Fault, u32); 8] = [
    (Fault::Kill, 3),
    (Fault::Cut, 1),
    (Fault::Partition, 5),
    (Fault::Drop, 1),
    (Fault::TargetedMessages, 2),
    (Fault::Pause, 1),
    (Fault::Stop, 1),
    (Fault::ThreadPause, 1),
];
/// An interval of 0 disables no-op records, so that a log ends with the record of the last request.
const IDLE_INTERVALS_MS: [&str; 4] = ["0", "0", "500", "5000"];
const BOOTSTRAP_KEY: &str = "controller.quorum.bootstrap.servers";
const SNAPSHOT_BYTES: [&str; 4] = ["1", "150", "1000", "20971520"];

pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("admin");
    let interval = rng.choose(&IDLE_INTERVALS_MS);
    let bytes = rng.choose(&SNAPSHOT_BYTES);
    let settings = [
        ("metadata.max.idle.interval.ms", interval),
        ("metadata.log.max.record.bytes.between.snapshots", bytes),
    ];
    let mut shape = shape.with_settings(&settings).with_random_chunk_sizes();
    if rng.chance(2, 3) {
        shape = shape.with_observers(rng.range(1, 4));
    }
    // An old metadata.version leaves room for upgrades.
    if rng.chance(1, 2) {
        let oldest = shape.oldest_release();
        let version = (oldest >= releases::Release::V3_9_0).then(|| "3.9-IV0".to_owned());
        shape = shape.formatted_by(oldest, version);
    }
    let mut cluster = shape.forked_cluster();
    set_bootstrap_servers(&mut cluster, &mut rng);
    cluster.start_staggered(|| rng.millis(0..500));
    let (fault_rng, ids) = (cluster.rng("faults"), cluster.ids());
    let faults = Faults::weighted(fault_rng, ids, &FAULTS, 5_000, FaultContract::Within);
    let description =
        format!("{shape}, idle interval {interval} ms, snapshots after {bytes} bytes; {faults}");
    let clients = Clients::unrestricted(cluster.rng("clients"));
    cluster.director.begin_clients(Time::ZERO, clients);
    cluster.director.begin_faults(Time::ZERO, faults);
    cluster.run_for(rng.millis(10_000..40_000));
    cluster.end_faults();
    let recovered_in = cluster.await_controller();
    let final_check = recovered_in.and_then(|_| check_without_faults(&mut cluster, &mut rng));
    cluster.finish_run(shape.seed, description, final_check.and(recovered_in))
}

/// If there are observers, makes every node a bootstrap server of the initial voters, because requests may replace all voters.
/// For some seeds, also gives the first observer a single voter as its only bootstrap server.
pub(super) fn set_bootstrap_servers(cluster: &mut Cluster, rng: &mut Rng) {
    let addresses = cluster.ids().into_iter().map(address).join(",");
    let voters = cluster.run.spec().controllers.clone();
    let voter = rng.choose(&voters);
    let has_single_server = rng.chance(1, 3);
    let Some(&observer) = cluster.run.spec().observers.first() else {
        return;
    };
    for id in voters {
        cluster.declare(set_config(Some(id), BOOTSTRAP_KEY, &addresses));
    }
    if has_single_server {
        cluster.declare(set_config(Some(observer), BOOTSTRAP_KEY, &address(voter)));
    }
}

/// Sends random requests sequentially, so that each has one valid response. Then checks leader handover, and that a write commits.
/// Returns `None` after a violation.
fn check_without_faults(cluster: &mut Cluster, rng: &mut Rng) -> Option<Time> {
    cluster.await_catch_up()?;
    for _ in 0..rng.below(12) {
        if let Some(request) = any_request(rng, &cluster.run) {
            cluster.send_and_wait(request)?;
        }
        cluster.await_controller()?;
    }
    liveness::check_prompt_handover(cluster)?;
    cluster.await_catch_up()?;
    cluster.await_controller()?;
    let next_offset = cluster.next_commit();
    cluster.act(ClientAction::BrokerHeartbeat(records::NodeId(109)));
    cluster.eventually(Fact::Committed(next_offset, None), CLUSTER_RECOVERS)
}
