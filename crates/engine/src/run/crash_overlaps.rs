//! [`CrashOverlaps`]: injected crashes that coincide with commands that stop processes.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;
use world::{Down, Machine};

/// Lets a search keep its added crash and restart from interfering with the scenario's own commands.
#[derive(Clone, Debug, Default)]
pub struct CrashOverlaps {
    /// The processes that were told to shut down, each as its node and the number of its start.
    stopping: BTreeSet<(NodeId, u32)>,
    /// The crashes during a shutdown.
    pub in_shutdown: BTreeSet<(NodeId, Time)>,
    /// The moments at which a command for running processes found a node crashed.
    pub missed: BTreeSet<(NodeId, Time)>,
}

fn has_crashed(machine: &Machine) -> bool {
    machine.down().is_some_and(Down::crashed_at_disk)
}

impl CrashOverlaps {
    pub(super) fn note_command(&mut self, machine: &Machine, now: Time) {
        if has_crashed(machine) {
            self.missed.insert((machine.id(), now));
        }
    }

    pub(super) fn note_stop(&mut self, machine: &Machine) {
        self.stopping.insert((machine.id(), machine.starts()));
    }

    pub(super) fn note_event(&mut self, machine: &Machine, now: Time) {
        if has_crashed(machine) && self.stopping.remove(&(machine.id(), machine.starts())) {
            self.in_shutdown.insert((machine.id(), now));
        }
    }
}
