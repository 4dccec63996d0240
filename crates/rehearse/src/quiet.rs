//! Detects when a cluster is quiet (quiescent): a controller is active, and the state of the nodes has stopped changing.

use determinism::{Digest, Time};
use engine::run::Run;
use node::{Broker, RegistrationState};
use records::NodeId;
use world::Machine;

const QUIET_PERIOD: Time = Time::from_millis(1_500);

/// Detects that a controller is active and the state has been unchanged for [`QUIET_PERIOD`], or that every process has exited.
#[derive(Clone, Debug, Default)]
pub(super) struct QuiescenceDetector {
    last: ClusterState,
    since: Time,
}

impl QuiescenceDetector {
    pub(super) fn since(&self) -> Time {
        self.since
    }

    /// Observes the run after an event, and returns whether the cluster is quiet.
    pub(super) fn observe_and_check_quiet(&mut self, run: &Run) -> bool {
        let state = ClusterState::of(run);
        if state != self.last {
            self.last = state;
            self.since = run.now();
        }
        self.last.all_exited || (self.last.settled && run.now().since(self.since) >= QUIET_PERIOD)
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
        // Only error exits and hangs count: a process that was killed or never ran is about to be started.
        let has_exited = |machine: &Machine| {
            let down = machine.down_reason();
            down.is_some_and(|down| down.is_error_exit() || down.hangs())
        };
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
pub(super) fn brokers_to_start(run: &Run, except: &[NodeId]) -> Vec<NodeId> {
    let active = run
        .active_process()
        .filter(|_| run.registered_brokers().is_empty());
    let loaded = active
        .and_then(node::NodeView::loader)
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
