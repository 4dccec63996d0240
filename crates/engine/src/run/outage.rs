//! Detects when the quorum is unavailable to a broker. A failed registration is not a violation during such an outage.

use config::ProcessRole;
use determinism::Time;
use records::NodeId;
use world::{Direction, Machine};

use super::Run;

/// The longest time for which the syncs of one event block a thread on a healthy disk.
const ORDINARY_DISK_TIME: Time = Time::from_millis(50);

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

    /// Whether a start, a pause or a slow disk holds up a machine. An ordinary sync does not count.
    fn is_stalled(&self, machine: &Machine) -> bool {
        let now = self.world.now();
        let ordinary = if self.world.environment().is_ideal() {
            Time::ZERO
        } else {
            ORDINARY_DISK_TIME
        };
        machine.is_paused()
            || machine.is_starting(now)
            || machine.threads_paused_until() > now
            || machine.is_busy(now + ordinary)
    }

    /// Whether an active controller can exchange messages with this broker, and with a majority of its voters.
    fn is_available_to(&self, broker: NodeId) -> bool {
        let Some(active) = self.active_process() else {
            return false;
        };
        let (network, leader) = (self.world.network(), active.id());
        // Rules that drop or delay messages, and DNS faults, are not visible in the state of a link, so assume that they affect all links.
        let ids = || self.world.machines().map(Machine::id);
        let has_message_fault = !network.is_healthy()
            && (network.rules_used().contains(&true)
                || !ids().any(|from| ids().any(|to| network.is_impaired(Direction { from, to }))));
        let is_faulty = |direction| has_message_fault || network.is_impaired(direction);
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
