//! Detects when a cluster has settled: it is `stable`, and the state of its nodes has stopped changing.

use determinism::{Digest, Time};
use engine::run::Run;
use node::{Broker, NodeView, RegistrationState};
use records::NodeId;
use scenario::condition::Fact;
use world::Machine;

use crate::facts::broker_ids;

const QUIET_PERIOD: Time = Time::from_millis(1_500);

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

/// Detects that the cluster is stable or broken and the state has been unchanged for [`QUIET_PERIOD`], or that every process has exited.
#[derive(Clone, Debug)]
pub(super) struct QuiescenceDetector {
    period: Time,
    last: ClusterState,
    pub(super) since: Time,
}

impl QuiescenceDetector {
    /// Nothing changes while a leader's records linger, so `extra_linger` extends the period.
    pub(super) fn new(extra_linger: Time) -> Self {
        QuiescenceDetector {
            period: QUIET_PERIOD + extra_linger,
            last: ClusterState::default(),
            since: Time::ZERO,
        }
    }

    /// Observes the run after an event, and returns whether the cluster is quiet.
    pub(super) fn observe_and_check_quiet(&mut self, run: &Run) -> bool {
        let state = ClusterState::of(run);
        if state != self.last {
            self.last = state;
            self.since = run.now();
        }
        self.last.all_exited
            || (self.last.settled
                && run.now().since(self.since) >= self.period
                && (is_broken(run) || run.holds(&Fact::Stable.into())))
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
        for node in run.processes() {
            running_count += 1;
            settled |= node.is_active();
            node.digest_stable_state(&mut digest);
        }
        settled &= run.processes().all(|node| {
            node.registration_state() != RegistrationState::Pending && !node.waits_to_join()
        });
        settled &= run.world().remaining_start_time() == Time::ZERO;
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
pub(super) fn brokers_to_start(run: &Run, except: &[NodeId]) -> Vec<NodeId> {
    match run.active_process().and_then(NodeView::loader) {
        Some(loader) if !loader.is_catching_up && run.registered_brokers().is_empty() => {
            let is_excluded = |id| run.world().machine(id).is_some() || except.contains(&id);
            let ids = broker_ids(loader.image);
            ids.filter(|id| !is_excluded(*id)).collect()
        }
        _ => Vec::new(),
    }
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
