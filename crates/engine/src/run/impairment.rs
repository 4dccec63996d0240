//! [`Impairment`]: how far the faults in force, and a slow environment, excuse a cluster.

use determinism::Time;
use world::{Direction, DiskState, Machine};

use super::Run;

/// A cluster must work with links and syncs that take this long, and with this packet loss in parts per million.
const LONGEST_USUAL_DELAY: Time = Time::from_millis(100);
const HIGHEST_USUAL_LOSS: u32 = 10_000;
/// The first flush after a start syncs every segment, which blocks a node for seconds if it has hundreds.
const LONGEST_USUAL_FLUSH: Time = Time::from_secs(1);

/// What is wrong with a link or a machine, from the least to the worst.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Impairment {
    /// Nothing that switches a check off.
    None,
    /// It works, but is slower or loses more packets than a cluster must tolerate.
    Slow,
    Fault,
}

impl Impairment {
    fn slow_if(is_slow: bool) -> Self {
        if is_slow { Self::Slow } else { Self::None }
    }
}

impl Run {
    pub(super) fn impairment_of_link(&self, link: Direction) -> Impairment {
        let network = self.world.network();
        if network.has_message_fault() || !network.is_open(link) {
            return Impairment::Fault;
        }
        let delay = (network.shortest_delay(link)).max(self.world.environment().link().1);
        Impairment::slow_if(
            delay > LONGEST_USUAL_DELAY || network.loss_of(link) > HIGHEST_USUAL_LOSS,
        )
    }

    pub(super) fn impairment_of_machine(&self, machine: &Machine) -> Impairment {
        let now = self.world.now();
        let sync = match machine.disk().disk_state() {
            DiskState::Healthy => self.world.environment().sync().1,
            DiskState::Slow(time) => time.max(self.world.environment().sync().1),
            DiskState::Full | DiskState::ReadOnly => return Impairment::Fault,
        };
        if machine.has_pause(now)
            || machine.clock_behind_until() > now
            || !machine.wall_clock().is_drift_free()
        {
            return Impairment::Fault;
        }
        Impairment::slow_if(
            sync > LONGEST_USUAL_DELAY || machine.is_busy(now + LONGEST_USUAL_FLUSH),
        )
    }

    /// The worst impairment of any machine, and of any link between two controllers.
    pub(super) fn impairment_of_quorum(&self) -> Impairment {
        let ids = || self.controller_machines().map(Machine::id);
        let links = ids().flat_map(|from| ids().map(move |to| Direction { from, to }));
        let links = links.map(|link| self.impairment_of_link(link));
        let machines = self
            .machines()
            .map(|machine| self.impairment_of_machine(machine));
        links.chain(machines).max().unwrap_or(Impairment::None)
    }
}
