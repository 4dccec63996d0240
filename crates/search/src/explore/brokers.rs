//! Profiles `brokers` and `combined`: inject faults into clusters with brokers, and check sessions, fencing and replica directories.
//! A function that returns `Option<Time>` gives the duration of its last wait, or `None` if it could not finish.

use config::ProcessRole;
use determinism::{Rng, Time};
use itertools::{Itertools, iproduct};
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::METADATA_VERSION;
use releases::Release;
use scenario::action::{ClientAction, NodeSelector, Nodes, ProcessAction};
use scenario::condition::{Count, Fact, PartitionState, Polarity};
use scenario::{Condition, Spanned};

use super::fault_weights::FaultMix;
use super::liveness::PROMPTNESS;
use super::outcome::SeedOutcome;
use crate::workload::{
    CLUSTER_RECOVERS, Cluster, ClusterShape, Draw, FaultTiming, crash, file_on, has_segment_key,
    upgrade_request,
};

pub(super) const BROKER_LIVENESS: &str = "LIVE-2";

/// Shortened timeouts, so that sessions expire during faults and preferred leader elections occur.
pub(super) const SETTINGS: [(&str, &str); 3] = [
    ("broker.session.timeout.ms", "3000"),
    ("broker.heartbeat.interval.ms", "1000"),
    ("leader.imbalance.check.interval.seconds", "7"),
];

const TOPIC_COUNT: u64 = 4;
/// A topic has fewer partitions than this.
const PARTITION_LIMIT: u64 = 4;
/// The session timeout that [`SETTINGS`] configures.
const SESSION_TIMEOUT: Time = Time::from_secs(3);
const HEARTBEAT: Time = Time::from_secs(1);

/// `min.insync.replicas` changes only before the faults: later it can leave a partition permanently without a leader
/// (`docs/findings/cleared-elr.md`).
const TOPIC_CONFIGS: [(&str, &str); 2] = [
    ("unclean.leader.election.enable", "true"),
    ("retention.ms", "1000"),
];

/// Starts a cluster, runs faults, topic changes and upgrades for a while, and then checks that it recovers.
pub(super) fn run_seed(mut shape: ClusterShape, is_combined: bool) -> SeedOutcome {
    let mut rng = shape.rng("brokers");
    let releases = shape.explored_releases();
    let (min, max) = if is_combined { (0, 2) } else { (2, 5) };
    let count = rng.range(min, max);
    let brokers = (0..count).map(|_| rng.choose(&releases)).collect();
    // A replica exits if a fetch exceeds its segment size, so use small segments only if one config key sets them on all releases.
    if shape.rules.iter().map(has_segment_key).all_equal() {
        shape = shape.with_random_snapshots();
    }
    let shape = shape
        .with_brokers(brokers, is_combined)
        .with_settings(&SETTINGS);
    let mut cluster = shape.cluster();
    cluster.start_staggered(|| rng.millis(0..3_000));
    let is_controller = |id: &NodeId| cluster.run.has_role(*id, ProcessRole::Controller);
    let (voters, broker_only): (Vec<_>, Vec<_>) =
        cluster.ids().into_iter().partition(is_controller);
    let faults = FaultMix::Brokers.draw(&cluster, voters, FaultTiming::AfterElections);
    let faults = faults.allow_data_loss_on(broker_only);
    let description = format!("{shape}; {faults}");
    let recovered_in = cluster.await_controller().and_then(|_| {
        await_brokers(&mut cluster)?;
        // Wait until every node has registered, so that the controller can reject upgrades that a node does not support.
        cluster.eventually(Fact::Quiescent, CLUSTER_RECOVERS);
        let min_isr = format!(
            "set-topic-config t0 min.insync.replicas {}",
            rng.range(1, 4)
        );
        for request in ["create-topic t0 partitions 3", &min_isr] {
            cluster.command(request);
            cluster.run_for(Time::from_secs(1));
        }
        let end = cluster.run.now() + rng.millis(10_000..30_000);
        cluster.director.begin_faults(cluster.run.now(), faults);
        while cluster.run.now() < end {
            random_change(&mut cluster, &mut rng, &releases);
            cluster.run_for(rng.millis(50..2_000));
        }
        let recovered_in = cluster.check_recovery()? + await_brokers(&mut cluster)?;
        check_sessions(&mut cluster, &mut rng);
        Some(recovered_in)
    });
    cluster.finish_run(shape.seed, description, recovered_in)
}

fn all_unfenced() -> Fact {
    Fact::Unfenced(Nodes(vec![Spanned::unspanned(NodeSelector::Brokers)]))
}

fn await_brokers(cluster: &mut Cluster) -> Option<Time> {
    let in_sync = Fact::Partitions(PartitionState::UnderReplicated, Count::Exactly(0));
    cluster.eventually(Condition::all([all_unfenced(), in_sync]), BROKER_LIVENESS)
}

/// Checks that a crashed broker is fenced when its session expires, also after a failover, and that a controlled shutdown finishes sooner.
fn check_sessions(cluster: &mut Cluster, rng: &mut Rng) -> Option<Time> {
    // Requests that were lost before the faults ended still have to time out.
    cluster.run_for(SESSION_TIMEOUT + SESSION_TIMEOUT);
    await_brokers(cluster)?;
    check_no_fencing(cluster);
    check_replica_dirs(cluster)?;
    let mut brokers = cluster.ids();
    brokers.retain(|id| !cluster.run.has_role(*id, ProcessRole::Controller));
    let id = *rng.pick(&brokers)?;
    cluster.director.disable_restart(id);
    if rng.chance(1, 2) {
        check_session_expiry(cluster, id);
    } else {
        check_prompt_shutdown(cluster, id);
    }
    cluster.allow_restart(id, Time::ZERO);
    cluster.run_for(HEARTBEAT);
    await_brokers(cluster)?;
    cluster.director.disable_restart(id);
    check_expiry_after_failover(cluster, id);
    cluster.allow_restart(id, Time::ZERO);
    cluster.run_for(HEARTBEAT);
    await_brokers(cluster)
}

/// Crashes a broker together with the leader. The next controller gets no heartbeat, and must still fence the broker.
fn check_expiry_after_failover(cluster: &mut Cluster, id: NodeId) -> Option<Time> {
    let leader = cluster.run.leader()?;
    cluster.act(ProcessAction::Crash(Nodes::from_ids([id, leader])));
    cluster.eventually(Fact::Fenced(Nodes::single(id)), BROKER_LIVENESS)
}

fn check_no_fencing(cluster: &mut Cluster) {
    cluster.run_while(all_unfenced(), SESSION_TIMEOUT + HEARTBEAT, BROKER_LIVENESS);
}

fn check_session_expiry(cluster: &mut Cluster, id: NodeId) -> Option<Time> {
    cluster.act(crash(id));
    let fenced = Fact::Fenced(Nodes::single(id));
    cluster.wait(fenced, SESSION_TIMEOUT + HEARTBEAT, Some(BROKER_LIVENESS))
}

fn check_prompt_shutdown(cluster: &mut Cluster, id: NodeId) -> Option<Time> {
    let node = || Nodes::single(id);
    cluster.act(ProcessAction::Stop(node(), None));
    let is_shut_down = Condition::all([Fact::Fenced(node()), Fact::Down(node())]);
    cluster.wait(is_shut_down, SESSION_TIMEOUT, Some(PROMPTNESS))
}

/// Checks that each broker has the directories of its replicas, and none of a deleted partition.
fn check_replica_dirs(cluster: &mut Cluster) -> Option<Time> {
    let topics = cluster.run.active_process()?.image().topics();
    let brokers = &cluster.run.spec().brokers;
    let replicas = iproduct!(brokers, 0..TOPIC_COUNT, 0..PARTITION_LIMIT as i32);
    let mut conditions = replicas.map(|(id, topic, number)| {
        let image = topics.by_name(&format!("t{topic}"));
        let partition = image.and_then(|topic| topic.partition(number));
        let path = format!("t{topic}-{number}/partition.metadata");
        let mut condition = Condition::from(Fact::File(file_on(*id, path)));
        if partition.is_none_or(|partition| !partition.replicas.contains(&id.0)) {
            condition.clauses[0].polarity = Polarity::Negative;
        }
        condition
    });
    // Wait only for the first unmet condition, to keep the recorded scenario short.
    let unmet = conditions.find(|condition| !cluster.run.holds(condition));
    match unmet {
        Some(unmet) => cluster.wait(unmet, HEARTBEAT, Some(BROKER_LIVENESS)),
        None => Some(Time::ZERO),
    }
}

fn random_change(cluster: &mut Cluster, rng: &mut Rng, releases: &[Release]) {
    let topic = Spanned::unspanned(format!("t{}", rng.below(TOPIC_COUNT)));
    let release = rng.choose(releases);
    match rng.below(10) {
        0..5 => cluster.act(ClientAction::CreateTopic {
            name: topic,
            partitions: rng.range(1, PARTITION_LIMIT) as u32,
        }),
        5 => cluster.act(ClientAction::DeleteTopic(topic)),
        6..8 => {
            let (key, value) = rng.choose(&TOPIC_CONFIGS);
            let (key, value) = (key.into(), value.into());
            cluster.act(ClientAction::SetTopicConfig { topic, key, value });
        }
        8 => {
            let level = release.rules().features.latest_production.0.to_string();
            cluster.act(upgrade_request(METADATA_VERSION, &level, Execution::Apply));
        }
        // Upgrades to the newest release, so that no node is ever downgraded.
        _ => {
            let id = rng.choose(&cluster.ids());
            let newest = releases.iter().copied().fold(release, Release::max);
            cluster.director.set_next_release(id, newest);
        }
    }
}

#[cfg(test)]
mod tests {
    use scenario::action::QuorumKind;
    use scenario::{Command, parse_command};

    use super::*;
    use crate::workload::FIRST_BROKER;

    /// The first invariant that `check` reports after these commands, in a cluster with one broker. `B` stands for its id.
    fn first_violation(commands: &str, check: fn(&mut Cluster)) -> Option<&'static str> {
        let shape = ClusterShape::plain(1, QuorumKind::Static, 1);
        let shape = shape
            .with_brokers(vec![Release::V4_4_0], false)
            .with_settings(&SETTINGS);
        let mut cluster = shape.cluster();
        cluster.start_all();
        await_brokers(&mut cluster).unwrap();
        cluster.director.disable_restart(BROKER);
        for line in commands.replace('B', &BROKER.to_string()).lines() {
            match parse_command(line) {
                Ok(Command::Action(action)) => cluster.act(action),
                Ok(Command::Declaration(declaration)) => cluster.declare(declaration),
                _ => panic!("{line} is not an action or a declaration"),
            }
            cluster.run_for(Time::from_millis(100));
        }
        check(&mut cluster);
        cluster.violations().first().map(|violation| violation.id)
    }

    const BROKER: NodeId = NodeId(FIRST_BROKER);

    #[test]
    fn each_broker_check_detects_its_fault() {
        let checks: [(fn(&mut Cluster), _, _); 5] = [
            (check_no_fencing, "isolate B", BROKER_LIVENESS),
            (
                |cluster| _ = check_session_expiry(cluster, BROKER),
                "pause 1",
                BROKER_LIVENESS,
            ),
            (
                |cluster| _ = check_expiry_after_failover(cluster, BROKER),
                "set 1 broker.session.timeout.ms 90000",
                BROKER_LIVENESS,
            ),
            (
                |cluster| _ = check_prompt_shutdown(cluster, BROKER),
                "isolate B",
                PROMPTNESS,
            ),
            (
                |cluster| _ = check_replica_dirs(cluster),
                "pause B",
                BROKER_LIVENESS,
            ),
        ];
        for (check, fault, expected) in checks {
            assert_eq!(first_violation("create-topic t0", check), None, "{fault}");
            let commands = format!("create-topic t0\n{fault}");
            assert_eq!(first_violation(&commands, check), Some(expected), "{fault}");
        }
    }
}
