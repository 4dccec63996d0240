use determinism::Time;
use scenario::Condition;
use scenario::action::{Nodes, QuorumKind};
use scenario::condition::Fact;

use super::liveness::ALL_CATCH_UP;
use super::outcome::SeedOutcome;
use super::situation::Situation;
use crate::workload::{Cluster, ClusterShape};

/// The default number of controllers in a workload, except for [`Workload::Rig`].
pub const DEFAULT_VOTERS: u64 = 3;

/// A benchmark: the same work for every seed, with all invariants checked.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "lowercase")]
pub enum Workload {
    /// Starts newly formatted controllers (three by default), and runs until one is active and all are registered.
    Activate3,
    /// Runs the controllers (three by default) for 120 simulated seconds, without faults.
    Idle3,
    /// Like `Idle3`, for ten simulated hours.
    Long,
    /// Every [`Situation`] except the lost disk, with the timing and load of Kafka's `RaftEventSimulationTest`.
    #[strum(serialize = "raft-simulation")]
    Rig,
}

/// The counters of a run, and the hash of its events.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct RunMetrics {
    pub events: u64,
    pub messages: u64,
    pub simulated: Time,
    pub hash: u64,
}

impl RunMetrics {
    /// Copies the counters and the hash from `outcome`.
    pub fn of(outcome: &SeedOutcome) -> Self {
        RunMetrics {
            events: outcome.events,
            messages: outcome.messages,
            simulated: outcome.simulated,
            hash: outcome.hash,
        }
    }

    fn merge(self, other: RunMetrics) -> Self {
        RunMetrics {
            events: self.events + other.events,
            messages: self.messages + other.messages,
            simulated: self.simulated + other.simulated,
            hash: self.hash.rotate_left(7) ^ other.hash,
        }
    }
}

/// The timing of `4.4:raft/src/test/java/org/apache/kafka/raft/RaftEventSimulationTest.java`. The leader appends 330 records a
/// second, and a snapshot is written after about ten records.
const RAFT_SIMULATION_SETTINGS: [(&str, &str); 8] = [
    ("controller.quorum.election.timeout.ms", "1000"),
    ("controller.quorum.election.backoff.max.ms", "100"),
    ("controller.quorum.fetch.timeout.ms", "3000"),
    ("controller.quorum.request.timeout.ms", "3000"),
    ("controller.quorum.retry.backoff.ms", "50"),
    ("controller.quorum.append.linger.ms", "0"),
    ("metadata.log.max.record.bytes.between.snapshots", "800"),
    ("metadata.max.idle.interval.ms", "3"),
];

/// The maximum fetch wait of the same simulation. No key of `server.properties` sets it.
const RAFT_SIMULATION_FETCH_WAIT_MS: i32 = 100;

impl Workload {
    pub fn name(self) -> &'static str {
        self.into()
    }

    /// Runs one seed to its end, with `voters` controllers. [`Workload::Rig`] ignores `voters`.
    pub fn run(self, seed: u64, voters: u64) -> RunMetrics {
        let shape = |voters| ClusterShape::plain(seed, QuorumKind::Dynamic, voters);
        let start_cluster = || {
            let mut cluster = shape(voters).forked_cluster();
            cluster.start_all();
            cluster
        };
        let idle = |length| {
            let mut cluster = start_cluster();
            cluster.run_for(length);
            measure(cluster, seed)
        };
        match self {
            Workload::Activate3 => {
                let mut cluster = start_cluster();
                let settled = Condition::all([Fact::Ready, Fact::Registered(Nodes::all())]);
                cluster.wait(settled, Time::from_secs(12), Some(ALL_CATCH_UP));
                measure(cluster, seed)
            }
            Workload::Idle3 => idle(Time::from_secs(120)),
            Workload::Long => idle(Time::from_secs(36_000)),
            Workload::Rig => {
                let run = |situation: Situation| {
                    let voters = situation.default_sizes()[0];
                    let shape = shape(voters).with_settings(&RAFT_SIMULATION_SETTINGS);
                    let mut cluster = shape.forked_cluster();
                    cluster.run.change_rules(|rules| {
                        rules.max_fetch_wait_ms = RAFT_SIMULATION_FETCH_WAIT_MS;
                    });
                    situation.run(&mut cluster);
                    measure(cluster, seed)
                };
                // A disk may be wiped only while all nodes have the same log, which never happens under this load.
                let situations = Situation::ALL.into_iter();
                let kept = situations.filter(|situation| *situation != Situation::DiskLost);
                kept.map(run).fold(RunMetrics::default(), RunMetrics::merge)
            }
        }
    }
}

fn measure(cluster: Cluster, seed: u64) -> RunMetrics {
    let outcome = SeedOutcome::of(cluster, seed, String::new(), None);
    debug_assert!(outcome.violations.is_empty(), "{:?}", outcome.violations);
    RunMetrics::of(&outcome)
}
