//! [`CrashOverlaps`]: injected crashes that coincide with commands that stop processes.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;
use world::{DownReason, Machine};

/// Records when injected crashes overlap a scenario's commands, so that a crash search can avoid interfering with them.
#[derive(Clone, Debug, Default)]
pub struct CrashOverlaps {
    /// The processes that are shutting down, as node id and start count.
    stopping: BTreeSet<(NodeId, u32)>,
    /// The crashes during a shutdown.
    pub in_shutdown: BTreeSet<(NodeId, Time)>,
    /// Each node and time at which a command needed a running process, but the process had crashed.
    pub missed: BTreeSet<(NodeId, Time)>,
}

fn has_crashed(machine: &Machine) -> bool {
    machine
        .down_reason()
        .is_some_and(DownReason::crashed_at_disk)
}

impl CrashOverlaps {
    pub(super) fn on_command(&mut self, machine: &Machine, now: Time) {
        if has_crashed(machine) {
            self.missed.insert((machine.id(), now));
        }
    }

    pub(super) fn on_stop(&mut self, machine: &Machine) {
        self.stopping.insert((machine.id(), machine.starts()));
    }

    pub(super) fn on_event(&mut self, machine: &Machine, now: Time) {
        if has_crashed(machine) && self.stopping.remove(&(machine.id(), machine.starts())) {
            self.in_shutdown.insert((machine.id(), now));
        }
    }
}
