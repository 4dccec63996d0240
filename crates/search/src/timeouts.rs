//! Upper bounds on the time that a cluster takes to detect a fault.

use config::ProcessRole;
use determinism::Time;
use engine::run::Run;

/// Longer than the default timeouts of raft and of a broker's session.
pub(crate) const ALL_TIMEOUTS: Time = Time::from_secs(20);

/// Longer than an election, and than the interval of the controller's check for expired sessions.
const MARGIN: Time = Time::from_secs(5);

/// The time after which a node that a fault has stalled is behind, or fenced if it is a broker.
pub(crate) fn detection_time(run: &Run) -> Time {
    let machines = run.world().machines();
    let sessions = machines
        .filter(|machine| {
            machine.has_role(ProcessRole::Controller) && !run.setting().brokers.is_empty()
        })
        .map(|machine| machine.config().server().quorum.broker_session_timeout_ms);
    Time::from_millis(sessions.max().unwrap_or(0).unsigned_abs().into()) + MARGIN
}
