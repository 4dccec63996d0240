//! Notices after each event whether the quorum is out of service. The time of a failover does not count.

use determinism::Time;
use engine::run::Run;
use node::Thread;
use world::Machine;

/// How the quorum is out of service, from the mildest way to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, thiserror::Error)]
#[non_exhaustive]
pub enum QuorumOutage {
    #[error("no write can commit for longer than a failover takes")]
    NoCommit,
    #[error(
        "there is no quorum for a time: a majority of the voters is down, paused, cut off or unable to write"
    )]
    NoMajority,
    #[error(
        "the active controller is still paused at the end of the step, and no other can take over"
    )]
    PausedAtEnd,
}

#[derive(Clone, Debug, Default)]
pub(crate) struct QuorumMonitor {
    /// The outage after the latest event, and when it began.
    current: Option<(QuorumOutage, Time)>,
    /// The worst outage that has taken time in this phase.
    worst: Option<QuorumOutage>,
    /// Whether `current` is a problem of an earlier phase already.
    is_reported: bool,
}

impl QuorumMonitor {
    /// `failover` is the longest time without writes that does not count while a majority of the voters works.
    pub(crate) fn observe(&mut self, run: &Run, failover: Time) {
        if self.has_lasted(run) && !self.is_reported {
            self.worst = self.worst.max(self.current.map(|(outage, _)| outage));
        }
        let since = self.current.map_or(run.now(), |(_, since)| since);
        self.current = outage(run, failover).map(|outage| (outage, since));
        self.is_reported &= self.current.is_some();
    }

    /// A fault of length zero is no outage.
    fn has_lasted(&self, run: &Run) -> bool {
        self.current.is_some_and(|(_, since)| since < run.now())
    }

    pub(crate) fn is_in_service(&self) -> bool {
        self.current.is_none()
    }

    /// The outage of the phase that ends now.
    pub(crate) fn end_phase(&mut self, run: &Run) -> Option<QuorumOutage> {
        self.is_reported = self.has_lasted(run);
        let active = run.active().and_then(|id| run.world().machine(id));
        let is_paused = self.is_reported && active.is_some_and(Machine::is_paused);
        let worst = self.worst.take();
        worst.max(is_paused.then_some(QuorumOutage::PausedAtEnd))
    }
}

fn outage(run: &Run, failover: Time) -> Option<QuorumOutage> {
    let length = run.time_unwritable()?;
    if run.has_working_majority() {
        (length > failover || keeps_stalled_controller(run)).then_some(QuorumOutage::NoCommit)
    } else {
        Some(QuorumOutage::NoMajority)
    }
}

/// Raft goes on while the controller's thread stands still, so no other node takes over after the fetch timeout.
fn keeps_stalled_controller(run: &Run) -> bool {
    let leader = run.leader().and_then(|id| run.world().machine(id));
    leader.is_some_and(|machine| {
        let timeout_ms = machine.started_config().server().quorum.fetch_timeout_ms;
        let timeout = Time::from_millis(timeout_ms.unsigned_abs().into());
        machine.thread_paused_until(Thread::Controller) > run.now() + timeout
    })
}
