//! What the profile `setup` does to a cluster after an unusual format: it changes what the format has created, and restarts the nodes the way
//! a container's start script does. No later activation or run of the tool may bring the original back.

use crate::workload::{Cluster, Draw, maintenance, parse_action};
use determinism::{Rng, Time};
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use scenario::Action;
use scenario::action::RELEASE_VERSION;

pub(super) fn run(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    let changes = maintenance::changes_of_bootstrap_entities(cluster, rng);
    for request in changes.into_iter().chain(feature_downgrades(cluster, rng)?) {
        cluster.send_and_wait(request)?;
    }
    for request in dry_runs(cluster)? {
        cluster.send_and_wait(request)?;
    }
    cluster.await_catch_up()?;
    // The leader is among them, so that another activation follows.
    let leader = cluster.run.leader()?;
    let mut nodes = cluster.ids();
    nodes.retain(|id| *id == leader || rng.chance(1, 2));
    for id in nodes {
        restart_with_script(cluster, id, rng);
    }
    cluster.run_for(Time::from_millis(200));
    Some(())
}

/// Some requests that disable a feature. Each may be refused.
fn feature_downgrades(cluster: &Cluster, rng: &mut Rng) -> Option<Vec<Action>> {
    let image = cluster.run.leading_process()?.image();
    let features = image.features().levels().map(|(name, _)| name);
    let features = features.filter(|name| ![KRAFT_VERSION, METADATA_VERSION].contains(name));
    let features = features.filter(|_| rng.chance(2, 3));
    let requests = features.map(|name| parse_action(&format!("downgrade-feature {name} 0")));
    Some(requests.collect())
}

/// Dry runs that would enable the features again, which must change nothing. That shows only where the real request would change
/// something, so the config that an upgrade adds is deleted first. One refused feature fails a whole request, so each also has its own.
fn dry_runs(cluster: &Cluster) -> Option<Vec<Action>> {
    let leader = cluster.run.leading_process()?;
    let (table, levels) = (leader.rules().features, leader.image().features());
    let mut requests = Vec::new();
    // Broker processes would fall back to their own minimum, which could keep their partitions from accepting writes.
    if cluster.run.spec().brokers.is_empty() {
        requests.push("alter-config cluster delete min.insync.replicas".to_owned());
    }
    let features = table.features.iter();
    let upgrades = features.map(|feature| (feature.name, feature.latest_production));
    let upgrades = upgrades.filter(|(name, level)| levels.level(name) < *level);
    let upgrades = upgrades.chain([(RELEASE_VERSION, table.latest_production.0)]);
    requests
        .extend(upgrades.map(|(name, level)| format!("upgrade-feature {name} {level} dry-run")));
    Some(requests.iter().map(|line| parse_action(line)).collect())
}

fn restart_with_script(cluster: &mut Cluster, id: NodeId, rng: &mut Rng) {
    cluster.crash_without_restart(id);
    cluster.run_for(Time::ZERO);
    let release = cluster.machine(id).config().server().release;
    maintenance::run_start_script(cluster, (id, release), rng.chance(1, 2), rng);
    cluster.allow_restart(id, rng.millis(10..100));
}
