//! Waits until a cluster has settled: it is `stable`, and the state of its nodes has stopped changing.

use determinism::{Digest, Time};
use engine::run::Run;
use node::{Broker, NodeView, RegistrationState};
use records::NodeId;
use scenario::action::ClientAction;
use scenario::condition::Fact;
use world::Machine;

use crate::facts::{has_running_leader, unused_brokers};
use crate::plan_runner::PlanRunner;

const QUIET_PERIOD: Time = Time::from_millis(1_500);
/// Long enough to see several elections, if the leader does not last.
const MIN_TIME_TO_REPORT: Time = Time::from_secs(6);
/// Bounds the cost of a configuration with a huge fetch timeout.
const MAX_TIME_TO_REPORT: Time = Time::from_secs(300);

/// What a phase waits for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Goal {
    Stable,
    /// Only that nothing changes any more. The seeds of the profile `upgrade` depend on this shorter wait.
    Quiet,
}

/// Why a cluster with an active controller has not settled at the end of a step.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Instability {
    /// One election follows the other.
    LeaderChanges,
    /// The metadata keeps changing under one leader.
    MetadataChanges,
    /// The condition `stable` does not hold, for this reason.
    Pending(String),
}

impl Instability {
    /// `when` names the step and the runs.
    pub(crate) fn headline(&self, when: &str) -> String {
        match self {
            Self::LeaderChanges => format!("the leader does not last {when}"),
            Self::MetadataChanges => format!("the metadata keeps changing {when}"),
            Self::Pending(reason) => format!("the cluster is not stable {when}: {reason}"),
        }
    }
}

impl PlanRunner<'_> {
    /// Runs the simulation until the cluster has settled or the phase times out. Returns whether it has settled.
    pub(super) fn settle(&mut self) -> bool {
        let mut quiet = QuiescenceDetector::new(self.goal);
        let (limit, activations_before) = (self.plan.phase_limit, self.activation_count());
        let planned_ids = self.plan.node_ids();
        let excluded: Vec<NodeId> = planned_ids.chain(self.abandoned_brokers.clone()).collect();
        let mut is_quiet = false;
        // The registered brokers that are not in the plan can be started only once an active controller has loaded the metadata.
        self.run_until(limit, |run| {
            is_quiet = quiet.observe_and_check_quiet(run);
            is_quiet || !brokers_to_start(run, &excluded).is_empty()
        });
        let unstarted = brokers_to_start(self.run(), &excluded);
        if !unstarted.is_empty() {
            self.unused_brokers = unused_brokers(self.run(), &unstarted);
            for id in unstarted {
                self.cluster.act(ClientAction::StartBroker(id, None));
            }
            self.cluster.run_for(Time::ZERO);
            quiet = QuiescenceDetector::new(self.goal);
            is_quiet = self.run_until(limit, |run| quiet.observe_and_check_quiet(run));
        }
        if let Some(extra_time) = time_to_register(self.run()).filter(|_| !is_quiet) {
            is_quiet = self.run_until(extra_time, |run| quiet.observe_and_check_quiet(run));
        }
        self.instability = None;
        let has_leaders =
            self.run().active().is_some() || self.activation_count() > activations_before + 2;
        if !is_quiet && has_leaders && self.goal == Goal::Stable {
            is_quiet = self.await_reports(&mut quiet);
        }
        self.quiet_since = quiet.since;
        is_quiet
    }

    /// Gives the nodes the time to report to the leader. Returns whether the cluster has settled, and otherwise records why not.
    fn await_reports(&mut self, quiet: &mut QuiescenceDetector) -> bool {
        self.await_late_voter_updates();
        let (before, limit) = (self.activation_count(), time_to_report(self.run()));
        if self.run_until(limit, |run| quiet.observe_and_check_quiet(run)) {
            return true;
        }
        let stable = Fact::Stable.into();
        self.instability = Some(if self.activation_count() > before + 1 {
            // End between two elections, so that the phase has a leader to compare with the input.
            self.run_until(limit, has_followed_leader);
            Instability::LeaderChanges
        } else if self.run().holds(&stable) {
            Instability::MetadataChanges
        } else {
            Instability::Pending(self.run().explain(&stable))
        });
        false
    }

    fn activation_count(&self) -> usize {
        self.run().observer().activations().len()
    }
}

/// Only error exits and hangs count: a process that was killed or never ran is about to be started.
fn has_exited(machine: &Machine) -> bool {
    let down = machine.down_reason();
    down.is_some_and(|down| down.is_error_exit() || down.hangs())
}

/// Whether the cluster is unhealthy for a reason that no wait removes, and that the verdict names.
fn is_broken(run: &Run) -> bool {
    let lacks_version = |node: NodeView<'_>| node.image().features().metadata_version().is_none();
    run.world().machines().any(has_exited) || run.active_process().is_some_and(lacks_version)
}

fn has_followed_leader(run: &Run) -> bool {
    let mut nodes = run.world().machines().filter_map(Machine::process);
    run.active_process().is_some_and(NodeView::has_loaded)
        && nodes.all(|node| has_running_leader(run.world(), node))
}

/// Four fetch timeouts. A voter can need one to find the leader, and another before it reports its endpoints and levels.
fn time_to_report(run: &Run) -> Time {
    let machines = run.world().machines();
    let timeouts = machines.map(|machine| machine.config().server().quorum.fetch_timeout_ms);
    let longest_ms = u64::from(timeouts.max().unwrap_or(0).unsigned_abs());
    Time::from_millis(4 * longest_ms).clamp(MIN_TIME_TO_REPORT, MAX_TIME_TO_REPORT)
}

/// Detects that the goal is reached and the state has been unchanged for [`QUIET_PERIOD`], or that every process has exited.
#[derive(Clone, Debug)]
struct QuiescenceDetector {
    goal: Goal,
    last: ClusterState,
    since: Time,
}

impl QuiescenceDetector {
    fn new(goal: Goal) -> Self {
        QuiescenceDetector {
            goal,
            last: ClusterState::default(),
            since: Time::ZERO,
        }
    }

    /// Observes the run after an event, and returns whether the cluster is quiet.
    fn observe_and_check_quiet(&mut self, run: &Run) -> bool {
        let state = ClusterState::of(run);
        if state != self.last {
            self.last = state;
            self.since = run.now();
        }
        self.last.all_exited
            || (self.last.settled
                && run.now().since(self.since) >= QUIET_PERIOD
                && (self.goal == Goal::Quiet || is_broken(run) || run.holds(&Fact::Stable.into())))
    }
}

/// The state that must stay unchanged for the cluster to be quiet. No-op records, fetches and timers do not affect it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct ClusterState {
    digest: u64,
    /// A controller is active, and all running nodes are registered and have no pending work.
    settled: bool,
    /// No process is running, and none will be restarted.
    all_exited: bool,
}

impl ClusterState {
    fn of(run: &Run) -> Self {
        let mut digest = Digest::new();
        let mut running_count = 0_u64;
        let mut settled = false;
        let nodes = || run.world().machines().filter_map(Machine::process);
        for node in nodes() {
            running_count += 1;
            settled |= node.is_active();
            node.digest_stable_state(&mut digest);
        }
        settled &= nodes().all(|node| {
            node.registration_state() != RegistrationState::Pending && !node.waits_to_join()
        });
        settled &= run.brokers().all(Broker::is_settled);
        digest.write_u64(running_count);
        ClusterState {
            digest: digest.value(),
            settled,
            all_exited: run.world().machines().all(has_exited),
        }
    }
}

/// The brokers that are known only from the metadata, other than those in `except`. Empty once any such broker has been started.
fn brokers_to_start(run: &Run, except: &[NodeId]) -> Vec<NodeId> {
    let active = run
        .active_process()
        .filter(|_| run.registered_brokers().is_empty());
    let loaded = active
        .and_then(NodeView::loader)
        .filter(|loader| !loader.is_catching_up);
    let ids = loaded
        .into_iter()
        .flat_map(|loader| loader.image.cluster().brokers())
        .map(|broker| NodeId(broker.broker_id));
    let is_excluded = |id: NodeId| run.world().machine(id).is_some() || except.contains(&id);
    ids.filter(|id| !is_excluded(*id)).collect()
}

/// The extra time that a broker may need after a phase: it cannot register until the session of its previous process expires.
pub(super) fn time_to_register(run: &Run) -> Option<Time> {
    let settings = &run.active_process()?.config().server().quorum;
    let session = u64::from(settings.broker_session_timeout_ms.unsigned_abs());
    let interval = u64::from(settings.broker_heartbeat_interval_ms.unsigned_abs());
    run.brokers()
        .next()
        .map(|_| Time::from_millis(session + 5 * interval))
}
