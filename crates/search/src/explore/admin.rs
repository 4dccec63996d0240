//! Profile `admin`: sends arbitrary admin requests during faults, often with very frequent snapshots.

use determinism::{Rng, Time};
use engine::run::setting::address;
use itertools::Itertools;
use releases::Rules;
use scenario::action::ClientAction;
use scenario::condition::Fact;

use super::liveness::{self, CLUSTER_RECOVERS};
use super::outcome::SeedOutcome;
use crate::workload::{
    Clients, Cluster, ClusterShape, Fault, FaultContract, Faults, any_request, pick, set_config,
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

pub(super) fn run_seed(seed: u64, shape: ClusterShape, rules: &[Rules]) -> SeedOutcome {
    let mut rng = Rng::from_seed(seed).fork("admin");
    let interval = pick(&mut rng, &IDLE_INTERVALS_MS);
    let bytes = pick(&mut rng, &SNAPSHOT_BYTES);
    let settings = [
        ("metadata.max.idle.interval.ms", interval),
        ("metadata.log.max.record.bytes.between.snapshots", bytes),
    ];
    let mut shape = shape
        .with_settings(&settings)
        .with_random_chunk_sizes(rules);
    if rng.chance(2, 3) {
        shape = shape.with_observers(rng.range(1, 4), rules);
    }
    // An old metadata.version leaves room for upgrades.
    if rng.chance(1, 2) {
        let oldest = shape.oldest_release();
        let version = (oldest >= releases::Release::V3_9_0).then(|| "3.9-IV0".to_owned());
        shape = shape.formatted_by(oldest, version);
    }
    let mut cluster = shape.forked_cluster();
    set_bootstrap_servers(&mut cluster, &mut rng);
    cluster.start_all(|| Time::from_millis(rng.below(500)));
    let (fault_rng, ids) = (cluster.rng("faults"), cluster.ids());
    let faults = Faults::weighted(fault_rng, ids, &FAULTS, 5_000, FaultContract::Within);
    let description =
        format!("{shape}, idle interval {interval} ms, snapshots after {bytes} bytes; {faults}");
    let clients = Clients::unrestricted(cluster.rng("clients"));
    cluster.director.begin_clients(Time::ZERO, clients);
    cluster.director.begin_faults(Time::ZERO, faults);
    cluster.run_for(Time::from_millis(rng.range(10_000, 40_000)));
    cluster.director.end_faults(&cluster.run);
    let recovered_in = cluster.await_controller();
    let final_check = recovered_in.and_then(|_| check_without_faults(&mut cluster, &mut rng));
    liveness::finish_run(cluster, seed, description, final_check.and(recovered_in))
}

/// If there are observers, makes every node a bootstrap server of the initial voters, because requests may replace all voters.
/// For some seeds, also gives the first observer a single voter as its only bootstrap server.
pub(super) fn set_bootstrap_servers(cluster: &mut Cluster, rng: &mut Rng) {
    let addresses = cluster.ids().into_iter().map(address).join(",");
    let spec = cluster.run.spec();
    if !spec.observers.is_empty() {
        for id in spec.controllers.clone() {
            cluster.declare(set_config(Some(id), BOOTSTRAP_KEY, &addresses));
        }
    }
    let spec = cluster.run.spec();
    let voter = pick(rng, &spec.controllers);
    if rng.chance(1, 3)
        && let Some(observer) = spec.observers.first()
    {
        cluster.declare(set_config(Some(*observer), BOOTSTRAP_KEY, &address(voter)));
    }
}

/// Sends random requests sequentially, so that each has one valid response. Then checks leader handover, and that a write commits.
/// Returns `None` after a violation.
fn check_without_faults(cluster: &mut Cluster, rng: &mut Rng) -> Option<Time> {
    liveness::await_catch_up(cluster)?;
    for _ in 0..rng.below(12) {
        if let Some(request) = any_request(rng, &cluster.run) {
            liveness::send_and_wait(cluster, request)?;
        }
        cluster.await_controller()?;
    }
    liveness::check_prompt_handover(cluster)?;
    liveness::await_catch_up(cluster)?;
    cluster.await_controller()?;
    let next_offset = liveness::greater_than(cluster.run.high_watermark());
    cluster.act(ClientAction::BrokerHeartbeat(records::NodeId(109)));
    cluster.eventually(Fact::Committed(next_offset, None), CLUSTER_RECOVERS)
}
