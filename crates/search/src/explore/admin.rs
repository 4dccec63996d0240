//! Profile `admin`: sends arbitrary admin requests during faults, often with very frequent snapshots.

use determinism::{Rng, Time};
use engine::run::setting::address;
use releases::Rules;
use scenario::action::ClientAction;
use scenario::condition::Fact;

use super::liveness::{self, CLUSTER_RECOVERS};
use super::outcome::SeedOutcome;
use crate::workload::{
    Clients, Cluster, ClusterShape, Faults, Supervision, any_request, set_config,
};

/// The faults and their weights. None of them loses data, so any voter may be removed.
const FAULTS: [(&str, u32); 8] = [
    ("crash", 3),
    ("stop", 1),
    ("isolation", 5),
    ("cut", 1),
    ("pause", 1),
    ("lost-messages", 1),
    ("messages-of-one-kind", 2),
    ("thread-pauses", 1),
];
/// An interval of 0 disables no-op records, so that a log ends with the record of the last request.
const IDLE_INTERVALS_MS: [&str; 4] = ["0", "0", "500", "5000"];
const BOOTSTRAP_KEY: &str = "controller.quorum.bootstrap.servers";
const SNAPSHOT_BYTES: [&str; 4] = ["1", "150", "1000", "20971520"];

pub(super) fn run_seed(seed: u64, shape: ClusterShape, rules: &[Rules]) -> SeedOutcome {
    let mut rng = Rng::from_seed(seed).fork("admin");
    let mut pick = |values: &[&'static str]| rng.pick(values).copied().unwrap_or_default();
    let settings = [
        ("metadata.max.idle.interval.ms", pick(&IDLE_INTERVALS_MS)),
        (
            "metadata.log.max.record.bytes.between.snapshots",
            pick(&SNAPSHOT_BYTES),
        ),
    ];
    let mut shape = shape
        .with_settings(&settings)
        .with_random_chunk_sizes(rules);
    if rng.chance(2, 3) {
        shape = shape.with_observers(rng.range(1, 4), rules);
    }
    // An old metadata.version leaves room for upgrades.
    let oldest = shape.releases().map(|(_, release)| release).min();
    if let Some(oldest) = oldest.filter(|_| rng.chance(1, 2)) {
        let version = (oldest >= releases::Release::V3_9_0).then(|| "3.9-IV0".to_owned());
        shape = shape.formatted_by(oldest, version);
    }
    let mut cluster = shape.forked_cluster(Supervision::RestartAll);
    set_bootstrap_servers(&mut cluster, &mut rng);
    cluster.start_all(|| Time::from_millis(rng.below(500)));
    let faults = Faults::weighted(cluster.rng("faults"), cluster.ids(), &FAULTS, 5_000);
    let description = format!(
        "{shape}, idle interval {} ms, snapshots after {} bytes; {faults}",
        settings[0].1, settings[1].1
    );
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
    let addresses: Vec<String> = cluster.ids().into_iter().map(address).collect();
    let spec = cluster.run.spec();
    if !spec.observers.is_empty() {
        for id in spec.controllers.clone() {
            cluster.declare(set_config(Some(id), BOOTSTRAP_KEY, &addresses.join(",")));
        }
    }
    let spec = cluster.run.spec();
    if let (Some(observer), Some(voter), true) = (
        spec.observers.first(),
        rng.pick(&spec.controllers),
        rng.chance(1, 3),
    ) {
        cluster.declare(set_config(Some(*observer), BOOTSTRAP_KEY, &address(*voter)));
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
