//! [`CrashOverlaps`]: records for a search where a scenario's commands, such as `stop` and `wipe`, interfere with injected faults.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use determinism::Time;
use disk::Operation;
use records::NodeId;
use scenario::Span;
use scenario::action::{Action, DiskAction, Format, NetworkAction, ProcessAction, ReformatPolicy};
use world::{DownReason, Machine};

use super::Run;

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

    fn current_step(&self) -> u64 {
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

    fn on_statement_end(&mut self, machine: &Machine, statement: &Span, at: Time) {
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

impl Run {
    pub(crate) fn record_statement_end(&mut self, statement: &Span) {
        let overlaps = &mut self.effects.overlaps;
        for machine in self.world.machines() {
            overlaps.on_statement_end(machine, statement, self.world.now());
        }
    }

    /// Performs an action with `perform`, and lists it among the edits if they are wanted.
    pub(super) fn record_edits<T>(
        &mut self,
        action: &Action,
        perform: impl FnOnce(&mut Self) -> T,
    ) -> T {
        if self.effects.overlaps.edits.is_none() {
            return perform(self);
        }
        let (journal_position, at) = (self.observer.journal().len(), self.now());
        let resets = self.reset_disks(action).into_iter();
        let mut kinds: Vec<EditKind> = resets.map(EditKind::ResetsDisk).collect();
        if *action == Action::Network(NetworkAction::Heal) {
            kinds.push(EditKind::ResetsNetwork);
        }
        let mut stopped = self.spec.nodes();
        stopped.retain(|id| matches!(action, Action::Disk(_)) && !self.is_up(*id));
        for id in &stopped {
            if let Some(disk) = self.world.disk_mut(*id) {
                disk.record_operations();
            }
        }
        let result = perform(self);
        for node in stopped {
            let disk = self.world.disk_mut(node);
            let operations = disk.map_or_default(world::SimDisk::take_recorded_operations);
            let format = match action {
                Action::Disk(DiskAction::Format(format)) => Some(Box::new(format.clone())),
                _ => None,
            };
            kinds.push(EditKind::UsesDisk {
                node,
                operations,
                format,
            });
        }
        let overlaps = &mut self.effects.overlaps;
        let step = overlaps.current_step();
        let edits = kinds.into_iter().map(|kind| Edit {
            step,
            journal_position,
            at,
            kind,
        });
        overlaps.edits.get_or_insert_default().extend(edits);
        result
    }

    fn reset_disks(&self, action: &Action) -> Vec<NodeId> {
        match action {
            Action::Process(ProcessAction::Disarm(nodes))
            | Action::Disk(DiskAction::Wipe(nodes)) => self.select_all(nodes),
            Action::Disk(DiskAction::Format(format))
                if format.formatted == Some(ReformatPolicy::Again) =>
            {
                self.select_all(&format.nodes)
            }
            Action::Disk(DiskAction::Load { node, .. } | DiskAction::Restore { node, .. }) => {
                vec![node.value]
            }
            Action::Disk(DiskAction::Swap(a, b) | DiskAction::Clone { from: a, to: b }) => {
                vec![a.value, b.value]
            }
            _ => Vec::new(),
        }
    }
}
