//! Detects when the quorum is unavailable to a broker. A failed registration is not a violation during such an outage.

use config::ProcessRole;
use records::NodeId;
use world::{Direction, Machine};

use super::Run;
use super::impairment::Impairment;

impl Run {
    /// Records the brokers that cannot reach a quorum now. Called before each command, which may end an outage, and at each process exit.
    pub(super) fn record_outages(&mut self) {
        let machines = self
            .machines()
            .filter(|machine| machine.has_role(ProcessRole::Broker) && machine.starts() > 0);
        let brokers = machines
            .map(Machine::id)
            .chain(self.machineless_brokers.all.keys().copied());
        let affected: Vec<NodeId> = brokers.filter(|id| !self.is_available_to(*id)).collect();
        for broker in affected {
            self.observer.record_outage(self.world.now(), broker);
        }
    }

    /// Whether a start, a fault or a slow disk holds up a machine.
    fn is_stalled(&self, machine: &Machine) -> bool {
        machine.is_starting(self.world.now())
            || self.impairment_of_machine(machine) != Impairment::None
    }

    /// Whether an active controller can exchange messages with this broker, and with a majority of its voters.
    fn is_available_to(&self, broker: NodeId) -> bool {
        let Some(active) = self.active_process() else {
            return false;
        };
        let leader = active.id();
        let is_faulty = |direction| self.impairment_of_link(direction) != Impairment::None;
        let is_reachable = |id: NodeId| {
            let directions = [(id, leader), (leader, id)].map(|(from, to)| Direction { from, to });
            let is_stalled = |machine| self.is_stalled(machine);
            !self.machine(id).is_some_and(is_stalled) && !directions.into_iter().any(is_faulty)
        };
        let voters = active.voters();
        let reachable_voters = voters
            .voter_keys()
            .filter(|key| self.is_up(key.id) && is_reachable(key.id));
        is_reachable(broker)
            && is_reachable(leader)
            && reachable_voters.count() > voters.voter_keys().count() / 2
    }
}
