//! Records the ends of statements, and the commands that interfere with planned faults, for a search.

use records::NodeId;
use scenario::Span;
use scenario::action::{Action, DiskAction, NetworkAction, ProcessAction, ReformatPolicy};

use super::Run;
use super::crash_overlaps::{Edit, EditKind};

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
                self.select(node.value)
            }
            Action::Disk(DiskAction::Swap(a, b) | DiskAction::Clone { from: a, to: b }) => {
                [self.select(a.value), self.select(b.value)].concat()
            }
            _ => Vec::new(),
        }
    }
}
