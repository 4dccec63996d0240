//! [`Edit`]: a command that would cancel, copy or trigger a fault that was planned before it.

use std::sync::Arc;

use disk::Operation;
use records::NodeId;
use scenario::action::{Action, DiskAction, Format, NetworkAction, ProcessAction, ReformatPolicy};

use super::Run;

/// A command of a scenario that a search has to allow for when it plans a fault at the N-th disk operation or message.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Edit {
    /// The step of the command, as `after step` counts it.
    pub step: u64,
    /// The number of journal entries before the command.
    pub journal_position: usize,
    pub at: determinism::Time,
    pub kind: EditKind,
}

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

impl Run {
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
        let resets = self
            .reset_disks(action)
            .into_iter()
            .map(EditKind::ResetsDisk);
        let mut kinds: Vec<EditKind> = resets.collect();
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
            let operations = disk
                .map(world::SimDisk::take_recorded_operations)
                .unwrap_or_default();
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
        let step = self.effects.overlaps.current_step();
        let edits = kinds.into_iter().map(|kind| Edit {
            step,
            journal_position,
            at,
            kind,
        });
        self.effects
            .overlaps
            .edits
            .get_or_insert_default()
            .extend(edits);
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
