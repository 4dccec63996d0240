//! [`CrashOverlaps`]: injected crashes that coincide with commands that need a running process, such as `stop`.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use records::NodeId;
use world::Machine;

use super::Edit;

/// Records when a crash injected at a disk operation overlaps a scenario's commands, so that a search over crash points can allow for it.
#[derive(Clone, Debug, Default)]
pub struct CrashOverlaps {
    /// The processes that are shutting down, as node id and start count.
    stopping: BTreeSet<(NodeId, u32)>,
    /// The number of steps (events and actions) that have ended.
    completed_steps: u64,
    /// The step in which each process crashed, by node id and start count.
    crash_steps: BTreeMap<(NodeId, u32), u64>,
    /// The node and the time of each crash during a clean shutdown.
    pub in_shutdown: BTreeSet<(NodeId, Time)>,
    /// The node and the time of each command that needed a running process after that process had crashed, with the step of the crash.
    pub blocked_commands: BTreeMap<(NodeId, Time), u64>,
    /// The commands that interfere with planned faults; `None` unless the caller asks for them with [`Self::with_edits`].
    pub edits: Option<Vec<Edit>>,
}

impl CrashOverlaps {
    /// A value that also collects [`Self::edits`]. The journal then lacks the disk operations that are listed there.
    pub fn with_edits() -> Self {
        CrashOverlaps {
            edits: Some(Vec::new()),
            ..CrashOverlaps::default()
        }
    }

    pub(super) fn current_step(&self) -> u64 {
        self.completed_steps + 1
    }

    /// If the machine's process has crashed at a disk operation, records the step in which that was first seen, and returns it.
    fn record_crash(&mut self, machine: &Machine) -> Option<u64> {
        machine
            .down_reason()
            .filter(|reason| reason.crashed_at_disk())?;
        let current_step = self.current_step();
        let step = self.crash_steps.entry((machine.id(), machine.starts()));
        Some(*step.or_insert(current_step))
    }

    pub(crate) fn on_step_end(&mut self, steps: u64) {
        self.completed_steps = steps;
    }

    pub(super) fn on_command(&mut self, machine: &Machine, now: Time) {
        if let Some(step) = self.record_crash(machine) {
            self.blocked_commands.insert((machine.id(), now), step);
        }
    }

    pub(super) fn on_stop(&mut self, machine: &Machine) {
        self.stopping.insert((machine.id(), machine.starts()));
    }

    pub(super) fn on_event(&mut self, machine: &Machine, now: Time) {
        let has_crashed = self.record_crash(machine).is_some();
        if has_crashed && self.stopping.remove(&(machine.id(), machine.starts())) {
            self.in_shutdown.insert((machine.id(), now));
        }
    }
}
