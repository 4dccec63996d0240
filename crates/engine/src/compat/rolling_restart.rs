//! [`RollingRestart`]: lets programs roll a cluster themselves. kraftsim does that with [`crate::operator`].

use config::ProcessRole;
use records::NodeId;
use scenario::condition::{Condition, Fact};

use crate::operator::{self, RollOrder};
use crate::run::Run;

/// Restarts nodes one at a time, and waits for each to recover.
#[derive(Clone, Debug)]
pub struct RollingRestart {
    order: Vec<NodeId>,
}

impl RollingRestart {
    /// Restarts the nodes in exactly this order, regardless of which node leads.
    pub fn in_order(order: Vec<NodeId>) -> Self {
        RollingRestart { order }
    }

    /// Restarts the nodes in `order`, but the leader last, so that one election is enough.
    pub fn leader_last(run: &Run, mut order: Vec<NodeId>) -> Self {
        RollOrder::LeaderLast.sort(&mut order, run.leader(), |_| true);
        RollingRestart { order }
    }

    /// Moves the nodes that are only brokers to the end.
    #[must_use]
    pub fn controllers_first(mut self, run: &Run) -> Self {
        let is_controller = |id| run.has_role(id, ProcessRole::Controller);
        RollOrder::ControllersFirst.sort(&mut self.order, None, is_controller);
        self
    }

    /// What must hold for a restarted broker to count as recovered; empty if `id` is not a broker. Other brokers are ignored, because
    /// one that stays down would block the restart.
    pub fn broker_recovery_facts(run: &Run, id: NodeId) -> Vec<Fact> {
        operator::broker_recovery_facts(run, id)
    }

    /// The condition to await before stopping `next`: the other running brokers are in their ISRs. `None` if the condition already holds,
    /// or if no broker runs on `next`.
    pub fn pending_isr_condition(run: &Run, next: NodeId) -> Option<Condition> {
        operator::pending_isr_condition(run, next)
    }

    /// Runs the rolling restart. `restart` returns whether the node was restarted, and `wait` whether it recovered. Returns the first node
    /// for which either returned false, or `None` on success.
    ///
    /// # Errors
    ///
    /// Returns the first error of either function.
    pub fn run<C, E>(
        self,
        cluster: &mut C,
        mut restart: impl FnMut(&mut C, NodeId) -> Result<bool, E>,
        mut wait: impl FnMut(&mut C, NodeId) -> Result<bool, E>,
    ) -> Result<Option<NodeId>, E> {
        for id in self.order {
            if !(restart(cluster, id)? && wait(cluster, id)?) {
                return Ok(Some(id));
            }
        }
        Ok(None)
    }
}
