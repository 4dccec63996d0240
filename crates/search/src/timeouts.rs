//! Upper bounds on the time that a cluster takes to detect a fault.

use config::ProcessRole;
use determinism::Time;
use engine::run::Run;

/// An upper bound on the default raft timeouts and the default broker session timeout.
pub(crate) const ALL_TIMEOUTS: Time = Time::from_secs(20);

/// Extra time for an election, or for the controller's periodic check for expired sessions.
const MARGIN: Time = Time::from_secs(5);

/// The time after which a stalled controller has fallen behind, or a stalled broker has been fenced.
pub(crate) fn detection_time(run: &Run) -> Time {
    let machines = run.world().machines();
    let session_timeouts_ms = machines
        .filter(|machine| {
            machine.has_role(ProcessRole::Controller) && !run.spec().brokers.is_empty()
        })
        .map(|machine| machine.config().server().quorum.broker_session_timeout_ms);
    Time::from_millis(session_timeouts_ms.max().unwrap_or(0).unsigned_abs().into()) + MARGIN
}
