//! Waits for a recovery. If it does not come in time, a liveness property is violated.

use determinism::Time;
use scenario::Condition;
use scenario::condition::Fact;

use crate::workload::Cluster;

/// The invariant that is violated if the cluster does not recover in time.
pub const CLUSTER_RECOVERS: &str = "LIVE-1";

/// The time limit for a recovery. Five nodes that time out together back off for up to a second in each election, and a process
/// that exited is restarted after one second. Most recoveries take less than ten seconds.
pub const LIVENESS_BOUND: Time = Time::from_secs(60);

impl Cluster {
    /// [`Self::wait`] for at most [`LIVENESS_BOUND`].
    pub fn eventually(&mut self, goal: impl Into<Condition>, invariant: &str) -> Option<Time> {
        self.wait(goal, LIVENESS_BOUND, Some(invariant))
    }

    pub fn await_controller(&mut self) -> Option<Time> {
        self.eventually(Fact::Ready, CLUSTER_RECOVERS)
    }
}
