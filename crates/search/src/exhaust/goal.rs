//! [`Goal`]: the state in which a path ends. It depends on the faults that the scenario leaves in force.

use config::ProcessRole;
use engine::run::Run;
use records::NodeId;
use scenario::Condition;
use scenario::action::{ClientAction, Nodes};
use scenario::condition::Fact;
use world::Machine;

use crate::sweep::is_cut;

/// The first broker id that [`probe`] tries to register.
const FIRST_PROBE_BROKER: i32 = 1_000;

#[derive(Clone, Debug)]
pub(super) struct Goal {
    /// The condition for a settled cluster.
    settled: Condition,
    /// What takes its place once a process has exited, if a known bug may excuse that.
    settled_after_exit: Option<Condition>,
    /// The nodes that stay paused, or that have a link that stays cut.
    pub(super) impaired: Vec<NodeId>,
    paused: Vec<NodeId>,
}

impl Goal {
    /// The goal for a search that begins in this state.
    pub(super) fn of(run: &Run) -> Self {
        let machines = run.world().machines();
        let stays_paused =
            |machine: &&Machine| machine.is_paused() && !run.world().will_resume(machine.id());
        let paused: Vec<NodeId> = machines.filter(stays_paused).map(Machine::id).collect();
        let ids = || run.world().machines().map(Machine::id);
        let is_impaired =
            |id: &NodeId| paused.contains(id) || ids().any(|other| is_cut(run, *id, other));
        let impaired: Vec<NodeId> = ids().filter(is_impaired).collect();
        // `caught-up` alone is not enough: it holds for a node that does not know that it lags.
        let mut facts = vec![
            Fact::Ready,
            Fact::CaughtUp(Nodes::all()),
            Fact::RequestsCompleted,
            Fact::Quiescent,
        ];
        if !impaired.is_empty() {
            // `stable` leaves out the nodes that cannot reach the leader, and also those that are down.
            let all_run = Fact::Running(Nodes::all());
            facts = vec![all_run, Fact::Stable, Fact::RequestsCompleted];
        } else if run.holds(&Condition::all(facts.clone())) && !run.holds(&Fact::Writable.into()) {
            // The scenario has just taken the majority away, and the leader has not noticed yet.
            facts.push(Fact::Writable);
        }
        Goal {
            settled: Condition::all(facts),
            settled_after_exit: None,
            impaired,
            paused,
        }
    }

    /// Lets paths go on without the processes that have exited.
    pub(super) fn allow_exits(&mut self) {
        self.settled_after_exit = Some(Condition::all([Fact::Stable, Fact::RequestsCompleted]));
    }

    /// The condition for a settled cluster in this state.
    pub(super) fn settled(&self, run: &Run) -> &Condition {
        match &self.settled_after_exit {
            Some(condition) if has_exit(run) => condition,
            _ => &self.settled,
        }
    }

    pub(super) fn is_reached(&self, run: &Run) -> bool {
        run.holds(self.settled(run))
    }

    /// Whether the cuts and pauses leave some voter connected to a majority. Otherwise, no implementation could elect a leader.
    pub(super) fn is_reachable(&self, run: &Run) -> bool {
        let voters: Vec<NodeId> = match run.leading_process() {
            Some(leader) => leader.voters().voter_ids().collect(),
            None => run.spec().controllers.clone(),
        };
        let has_majority = |id: &NodeId| {
            let is_connected = |other: &&NodeId| self.is_connected(run, *id, **other);
            voters.iter().filter(is_connected).count() > voters.len() / 2
        };
        self.impaired.is_empty() || voters.iter().any(has_majority)
    }

    fn is_connected(&self, run: &Run, a: NodeId, b: NodeId) -> bool {
        !self.paused.contains(&a) && !self.paused.contains(&b) && !is_cut(run, a, b)
    }

    /// The brokers that can reach the leader, and must therefore be unfenced.
    pub(super) fn reachable_brokers(&self, run: &Run) -> Vec<NodeId> {
        let mut brokers = run.spec().brokers.clone();
        if let Some(leader) = run.leader().filter(|_| !self.impaired.is_empty()) {
            brokers.retain(|id| {
                run.has_role(*id, ProcessRole::Broker) && self.is_connected(run, *id, leader)
            });
        }
        if self.settled_after_exit.is_some() && has_exit(run) {
            brokers.retain(|id| run.is_up(*id));
        }
        brokers
    }
}

/// Whether a process is down because it has exited with an error.
pub(super) fn has_exit(run: &Run) -> bool {
    let mut machines = run.world().machines();
    machines.any(|machine| machine.exit_reason().is_some())
}

/// A request that registers a new broker, and the end of the log before it. That appends a record on every release, and a stuck node
/// only falls behind once the log grows.
pub(super) fn probe(run: &Run) -> (Option<ClientAction>, i64) {
    let active = run.active_process();
    let brokers = active.map(|node| node.image().cluster());
    let is_free = |id: &NodeId| {
        brokers.is_none_or(|all| all.broker(*id).is_none()) && run.world().machine(*id).is_none()
    };
    let id = (FIRST_PROBE_BROKER..i32::MAX).map(NodeId).find(is_free);
    let log_end = active.map_or(0, node::NodeView::log_end_offset);
    (id.map(ClientAction::BrokerHeartbeat), log_end)
}
