//! When a cluster has come to rest.

use determinism::{Digest, Time};
use node::{Broker, RegistrationState};
use records::NodeId;

use engine::run::Run;
use world::Machine;

/// The controllers count as quiet when nothing of note changed for this long.
const QUIET: Time = Time::from_millis(1_500);

/// Waits until the live controllers are active, registered and quiet, or no process lives.
#[derive(Clone, Debug, Default)]
pub(super) struct Quiet {
    last: Standing,
    since: Time,
}

impl Quiet {
    /// When something of note changed last.
    pub(super) fn since(&self) -> Time {
        self.since
    }

    /// Looks again, after an event.
    pub(super) fn is_reached(&mut self, run: &Run) -> bool {
        let standing = Standing::of(run);
        if standing != self.last {
            self.last = standing;
            self.since = run.now();
        }
        self.last.ended || (self.last.settled && run.now().since(self.since) >= QUIET)
    }
}

/// What has to stay the same for the controllers to be quiet; no-op records, fetches and timers do not show in it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct Standing {
    digest: u64,
    /// A node is active, and all live ones are registered and done.
    settled: bool,
    /// No process lives, or will.
    ended: bool,
}

impl Standing {
    fn of(run: &Run) -> Self {
        let mut digest = Digest::new();
        let mut live = 0_u64;
        let mut settled = false;
        let nodes = || run.world().machines().filter_map(Machine::node);
        for node in nodes() {
            live += 1;
            settled |= node.is_active();
            node.standing(&mut digest);
        }
        // A process that was killed is about to be started again, and so is one that never ran.
        let has_ended = |machine: &Machine| {
            let down = machine.down();
            down.is_some_and(|down| down.by_itself() || down.hangs())
        };
        settled &= nodes().all(|node| {
            node.registration_state() != RegistrationState::Pending && !node.waits_to_join()
        });
        settled &= run.brokers().all(Broker::is_settled);
        digest.write_u64(live);
        Standing {
            digest: digest.value(),
            settled,
            ended: run.world().machines().all(has_ended),
        }
    }
}

/// The brokers that only the metadata name, until they are started.
pub(super) fn brokers_to_start(run: &Run, except: &[NodeId]) -> Vec<NodeId> {
    let active = run
        .active_node()
        .filter(|_| run.registered_brokers().is_empty());
    let loaded = active
        .and_then(node::Node::loader)
        .filter(|loader| !loader.is_catching_up());
    let ids = loaded
        .into_iter()
        .flat_map(|loader| loader.image().cluster().brokers())
        .map(|broker| NodeId(broker.broker_id));
    let is_given = |id: NodeId| run.world().machine(id).is_some() || except.contains(&id);
    ids.filter(|id| !is_given(*id)).collect()
}

/// How much longer than a phase a broker may need: it cannot register while the session of its last process lasts.
pub(super) fn time_to_register(run: &Run) -> Option<Time> {
    let settings = &run.active_node()?.config().server().quorum;
    let [session, interval] = [
        settings.broker_session_timeout_ms,
        settings.broker_heartbeat_interval_ms,
    ]
    .map(|ms| u64::from(ms.unsigned_abs()));
    run.brokers()
        .next()
        .map(|_| Time::from_millis(session + 5 * interval))
}
