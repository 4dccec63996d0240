//! Profile `metadata`: sends one request at a time, so that invariant LIN-3 can compare its effect with a reference model. Failovers
//! test the state that the next controller has replayed, loaded from a snapshot or reverted.

use determinism::{Rng, Time};
use quorum_controller::request::Execution;
use records::feature::{ELIGIBLE_LEADER_REPLICAS_VERSION, METADATA_VERSION};
use releases::replication::LongConfigValues;
use releases::{Release, Rules};
use scenario::action::{
    ClientAction, Incarnation, MetadataRequest, NetworkAction, Nodes, ProcessAction, UpgradeType,
};

use super::limit_requests::{FLAWED_REQUESTS, GUARD_REQUESTS, OVERLONG_CONFIG, expand_template};
use super::outcome::SeedOutcome;
use crate::workload::{
    Cluster, ClusterShape, Draw, MetadataRequests, SCRIPTED_BROKERS, crash, isolate, update_feature,
};

/// Config keys with candidate values. Short sessions expire between requests, and a linger of zero speeds requests up.
const SETTINGS: [(&str, &[&str]); 6] = [
    ("broker.session.timeout.ms", &["300", "300", "9000"]),
    ("broker.heartbeat.interval.ms", &["100"]),
    ("controller.quorum.append.linger.ms", &["0", "25"]),
    (
        "metadata.log.max.record.bytes.between.snapshots",
        &["1000", "4000", "20971520"],
    ),
    ("default.replication.factor", &["1", "2", "3"]),
    ("min.insync.replicas", &["1", "2", "2"]),
];
/// With the short intervals, the periodic tasks run between the requests.
const PERIODIC_SETTINGS: [(&str, &[&str]); 2] = [
    ("leader.imbalance.check.interval.seconds", &["1", "300"]),
    (
        "metadata.log.max.snapshot.interval.ms",
        &["0", "1000", "3600000"],
    ),
];
/// Metadata versions between which the records of users, partitions and brokers change. A dynamic quorum needs the last three.
const RECORD_VERSIONS: [&str; 8] = [
    "3.3-IV3", "3.4-IV0", "3.5-IV2", "3.6-IV2", "3.7-IV2", "3.9-IV0", "4.0-IV0", "4.0-IV1",
];
/// Long enough for one log cleanup: Raft deletes old segments once a minute.
pub(super) const CLEANING_INTERVAL: Time = Time::from_secs(61);

pub(super) fn run_seed(shape: ClusterShape) -> SeedOutcome {
    let mut rng = shape.rng("metadata");
    let settings = SETTINGS.map(|(key, values)| (key, rng.choose(values)));
    let mut shape = shape.with_settings(&settings);
    let loads_snapshot = shape.nodes.len() >= 3 && rng.chance(1, 2);
    if loads_snapshot {
        shape = shape.with_short_logs();
    }
    if shape.rules.iter().any(|rules| rules.release.runs_on_jars()) {
        // A real controller fences the scripted brokers when their sessions expire.
        shape = shape.with_settings(&[("broker.session.timeout.ms", "9000")]);
    }
    let shape = with_random_tasks_and_version(shape, &mut rng);
    let mut cluster = shape.forked_cluster();
    cluster.start_all();
    let result = run_workload(&mut cluster, &mut rng, loads_snapshot);
    finish_checked_requests(cluster, &shape, result)
}

/// Ends a run of sequential requests. `result` is `None` if a failure has interrupted them.
pub(super) fn finish_checked_requests(
    mut cluster: Cluster,
    shape: &ClusterShape,
    result: Option<()>,
) -> SeedOutcome {
    let count = cluster.run.checked_request_count();
    let description = format!("{shape}; {count} requests checked");
    let recovered_in = result.and_then(|()| cluster.check_recovery());
    cluster.finish_run(shape.seed, description, recovered_in)
}

fn with_random_tasks_and_version(shape: ClusterShape, rng: &mut Rng) -> ClusterShape {
    let settings = PERIODIC_SETTINGS.map(|(key, values)| (key, rng.choose(values)));
    let mut shape = shape.with_settings(&settings);
    // The model has only the default of this internal setting.
    let has_setting =
        |rules: &Rules| rules.release.runs_on_jars() && rules.release.base() >= Release::V3_9_0;
    if shape.rules.iter().all(has_setting) && rng.chance(1, 2) {
        shape = shape.with_settings(&[("unclean.leader.election.interval.ms", "500")]);
    }
    let is_static = shape.quorum == scenario::action::QuorumKind::Static;
    let name = rng.choose(&RECORD_VERSIONS[if is_static { 0 } else { 5 }..]);
    if let Some(tool) = shape.explored_releases().into_iter().min()
        && rng.chance(2, 5)
        && let Some(info) = tool.features().metadata_version_named(name)
        && info.version <= tool.features().latest_production
    {
        shape = shape.formatted_by(tool, Some(name.to_owned()));
    }
    shape
}

/// Waits for the quorum, and then registers and unfences the scripted brokers, which send requests but have no process.
pub(super) fn register_brokers(cluster: &mut Cluster) -> Option<()> {
    cluster.await_controller()?;
    cluster.await_catch_up()?;
    for broker in SCRIPTED_BROKERS {
        let registration = MetadataRequest::RegisterBroker {
            broker,
            directories: 1,
            incarnation: Incarnation::AfterCrash,
        };
        cluster.send_and_wait(registration)?;
        cluster.send_and_wait(ClientAction::BrokerHeartbeat(broker))?;
    }
    Some(())
}

fn run_workload(cluster: &mut Cluster, rng: &mut Rng, loads_snapshot: bool) -> Option<()> {
    register_brokers(cluster)?;
    // Each seed omits some request kinds, so that the rest interact more often. Topic creations and heartbeats are always included.
    let mut kinds: Vec<u64> = (0..MetadataRequests::KINDS)
        .filter(|_| rng.chance(1, 2))
        .collect();
    kinds.extend([MetadataRequests::TOPIC, MetadataRequests::PLAIN_HEARTBEAT]);
    for _ in 0..rng.range(60, 200) {
        let request = random_request(cluster, rng, &kinds)?;
        match rng.below(80) {
            0 | 1 => failover(cluster, rng, request)?,
            2 => cluster.send_and_wait(feature_update(rng))?,
            3..8 => cluster.send_and_wait(expand_template(rng.choose(GUARD_REQUESTS), rng))?,
            _ => cluster.send_and_wait(request)?,
        };
        cluster.await_controller()?;
        if rng.chance(1, 4) {
            send_flawed_request(cluster, rng)?;
        }
    }
    if loads_snapshot {
        force_snapshot_load(cluster, rng, &kinds)?;
    }
    Some(())
}

fn send_flawed_request(cluster: &mut Cluster, rng: &mut Rng) -> Option<()> {
    // A controller without the limit resigns. The profile `limits` covers that.
    let rules = &cluster.run.leading_process()?.rules().replication;
    let template = if rules.long_config_values == LongConfigValues::Refused && rng.chance(1, 30) {
        OVERLONG_CONFIG
    } else {
        rng.choose(FLAWED_REQUESTS)
    };
    cluster.send_and_wait(expand_template(template, rng))?;
    cluster.await_controller()?;
    Some(())
}

fn random_request(cluster: &Cluster, rng: &mut Rng, kinds: &[u64]) -> Option<ClientAction> {
    let image = cluster.run.leading_process()?.image();
    let kind = if image.topics().is_empty() && rng.chance(1, 2) {
        MetadataRequests::TOPIC
    } else {
        rng.choose(kinds)
    };
    Some(MetadataRequests { rng, image }.generate_in_any_form(kind))
}

/// Isolates a follower until it needs a snapshot to catch up. Then crashes the leader, so that the follower may have to serve requests.
fn force_snapshot_load(cluster: &mut Cluster, rng: &mut Rng, kinds: &[u64]) -> Option<()> {
    let mut send_requests = |cluster: &mut Cluster| {
        (0..40).try_for_each(|_| {
            cluster.await_controller()?;
            let request = random_request(cluster, rng, kinds)?;
            cluster.send_and_wait(request).map(drop)
        })
    };
    let follower = *cluster.others(cluster.run.leader()?).first()?;
    cluster.act(isolate(follower));
    send_requests(cluster)?;
    cluster.run_for(CLEANING_INTERVAL);
    cluster.act(NetworkAction::Heal);
    cluster.await_catch_up()?;
    cluster.await_controller()?;
    cluster.act(crash(cluster.run.leader()?));
    cluster.run_for(Time::from_secs(4));
    send_requests(cluster)
}

fn feature_update(rng: &mut Rng) -> ClientAction {
    let (feature, level, change) = match rng.below(3) {
        0 => (METADATA_VERSION, "23", UpgradeType::Upgrade),
        1 => (ELIGIBLE_LEADER_REPLICAS_VERSION, "1", UpgradeType::Upgrade),
        _ => (
            ELIGIBLE_LEADER_REPLICAS_VERSION,
            "0",
            UpgradeType::Downgrade,
        ),
    };
    update_feature(feature, level, change, Execution::Apply)
}

/// Sends `request`, and forces a failover while the request may be applied but not yet committed.
fn failover(cluster: &mut Cluster, rng: &mut Rng, request: ClientAction) -> Option<Time> {
    let leader = cluster.run.leader()?;
    cluster.act(request);
    cluster.run_for(Time::from_micros(rng.range(4_000, 14_000)));
    cluster.director.count_fault();
    match rng.below(4) {
        0 => cluster.act(crash(leader)),
        1 => cluster.act(ProcessAction::Crash(Nodes::all())),
        2 => cluster.act(ClientAction::InjectException),
        _ => cluster.act(isolate(leader)),
    }
    cluster.run_for(Time::from_secs(4));
    cluster.act(NetworkAction::Heal);
    cluster.await_controller()?;
    cluster.await_catch_up()
}
