//! [`CrashOverlaps`]: injected crashes that coincide with commands that need a running process, such as `stop`.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;
use world::{DownReason, Machine};

/// Records when a crash injected at a disk operation overlaps a scenario's commands, so that a search over crash points can allow for it.
#[derive(Clone, Debug, Default)]
pub struct CrashOverlaps {
    /// The processes that are shutting down, as node id and start count.
    stopping: BTreeSet<(NodeId, u32)>,
    /// The node and the time of each crash during a clean shutdown.
    pub in_shutdown: BTreeSet<(NodeId, Time)>,
    /// The node and the time of each command that needed a running process after that process had crashed.
    pub blocked_commands: BTreeSet<(NodeId, Time)>,
}

fn crashed_in_disk_io(machine: &Machine) -> bool {
    machine
        .down_reason()
        .is_some_and(DownReason::crashed_at_disk)
}

impl CrashOverlaps {
    pub(super) fn on_command(&mut self, machine: &Machine, now: Time) {
        if crashed_in_disk_io(machine) {
            self.blocked_commands.insert((machine.id(), now));
        }
    }

    pub(super) fn on_stop(&mut self, machine: &Machine) {
        self.stopping.insert((machine.id(), machine.starts()));
    }

    pub(super) fn on_event(&mut self, machine: &Machine, now: Time) {
        if crashed_in_disk_io(machine) && self.stopping.remove(&(machine.id(), machine.starts())) {
            self.in_shutdown.insert((machine.id(), now));
        }
    }
}
