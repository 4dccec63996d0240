//! [`CrashOverlaps`]: records for a search where a scenario's commands, such as `stop` and `wipe`, interfere with injected faults.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use determinism::Time;
use disk::Operation;
use records::NodeId;
use scenario::Span;
use scenario::action::Format;
use world::{DownReason, Machine};

/// Records when a crash injected at a disk operation overlaps a scenario's commands, so that a search over crash points can allow for it.
#[derive(Clone, Debug, Default)]
pub struct CrashOverlaps {
    /// The processes that are shutting down, as node id and start count.
    stopping: BTreeSet<(NodeId, u32)>,
    /// The number of steps (events and actions) that have ended.
    pub(crate) completed_steps: u64,
    /// The step in which each process crashed, by node id and start count.
    crash_steps: BTreeMap<(NodeId, u32), u64>,
    /// The node and the time of each crash during a clean shutdown.
    pub in_shutdown: BTreeSet<(NodeId, Time)>,
    /// The node and the time of each command that needed a running process after that process had crashed, with the step of the crash.
    pub blocked_commands: BTreeMap<(NodeId, Time), u64>,
    /// The processes that are down after each statement; `None` unless the caller asks for them with [`Self::with_outages`].
    pub outages: Option<Vec<DownAfterStatement>>,
    /// The commands that interfere with planned faults; `None` unless the caller asks for them with [`Self::with_edits`].
    pub edits: Option<Vec<Edit>>,
}

/// A process that was stopped or killed, and is down at the end of a statement.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct DownAfterStatement {
    pub statement: Span,
    pub node: NodeId,
    pub at: Time,
    /// The last step of the statement.
    pub step: u64,
    /// The step in which the process crashed, if it did so at a disk operation.
    pub crash_step: Option<u64>,
}

/// A command of a scenario that a search has to allow for when it plans a fault at the N-th disk operation or message.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Edit {
    /// The step of the command, as `after step` counts it.
    pub step: u64,
    /// The number of journal entries before the command.
    pub journal_position: usize,
    pub at: Time,
    pub kind: EditKind,
}

/// How a command interferes with planned faults.
#[derive(Clone, Debug)]
pub enum EditKind {
    /// The faults that are planned for messages are removed.
    ResetsNetwork,
    /// The faults that are planned on this node's disk are removed, or passed on to another node.
    ResetsDisk(NodeId),
    /// The command itself, and no process, performs these disk operations.
    UsesDisk {
        node: NodeId,
        operations: Vec<(Operation, Arc<str>)>,
        format: Option<Box<Format>>,
    },
}

impl super::Run {
    /// Where injected crashes have overlapped commands so far. A search replaces the value to ask for more.
    pub fn overlaps_mut(&mut self) -> &mut CrashOverlaps {
        &mut self.effects.overlaps
    }
}

impl CrashOverlaps {
    /// A value that also collects [`Self::outages`].
    pub fn with_outages() -> Self {
        CrashOverlaps {
            outages: Some(Vec::new()),
            ..CrashOverlaps::default()
        }
    }

    /// Like [`Self::with_outages`], but also collects [`Self::edits`]. The journal then lacks the disk operations that are listed there.
    pub fn with_edits() -> Self {
        CrashOverlaps {
            edits: Some(Vec::new()),
            ..CrashOverlaps::with_outages()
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

    pub(super) fn on_statement_end(&mut self, machine: &Machine, statement: &Span, at: Time) {
        if self.outages.is_none()
            || machine.starts() == 0
            || machine.down_reason().is_none_or(DownReason::is_error_exit)
        {
            return;
        }
        let outage = DownAfterStatement {
            statement: statement.clone(),
            node: machine.id(),
            at,
            step: self.completed_steps,
            crash_step: self.record_crash(machine),
        };
        self.outages.get_or_insert_default().push(outage);
    }

    pub(super) fn on_command(&mut self, machine: &Machine, now: Time) {
        if let Some(step) = self.record_crash(machine) {
            self.blocked_commands.insert((machine.id(), now), step);
        }
    }

    pub(super) fn on_stop(&mut self, machine: &Machine) {
        self.stopping.insert((machine.id(), machine.starts()));
    }

    /// Whether the process with this start count, which has just been killed, was shutting down.
    pub(crate) fn was_stopping(&self, node: NodeId, process: u32, now: Time) -> bool {
        self.stopping.contains(&(node, process)) || self.in_shutdown.contains(&(node, now))
    }

    pub(super) fn on_event(&mut self, machine: &Machine, now: Time) {
        let has_crashed = self.record_crash(machine).is_some();
        if has_crashed && self.stopping.remove(&(machine.id(), machine.starts())) {
            self.in_shutdown.insert((machine.id(), now));
        }
    }
}
