//! Tells the observer that an event has changed a machine, or that a command has changed its disk.

use config::ProcessRole;
use determinism::Time;
use invariants::Observed;
use records::{NodeId, Uuid};
use world::{Machine, SimDisk};

use super::disk_changes::{DiskChange, damage_between};
use super::event_data::EventData;
use super::journal::JournalEvent;
use super::machine_observer::MachineObserver;
use super::machine_state::MachineState;
use super::observer::Observer;

impl Observer {
    /// Examines a machine after an event.
    pub fn observe(&mut self, now: Time, machine: &Machine) {
        self.observe_after(now, machine, None);
    }

    /// Like [`Self::observe`]. `only_thread` is the only thread that has run, if that is known.
    pub(crate) fn observe_after(
        &mut self,
        now: Time,
        machine: &Machine,
        only_thread: Option<node::Thread>,
    ) {
        let id = machine.id();
        // The states are taken out, so that one of them and the rest of the observer can be borrowed together.
        let mut machines = std::mem::take(&mut self.machines);
        let state = machines.entry(id).or_default();
        self.new_snapshots.clear();
        let mut observer = MachineObserver {
            observer: self,
            now,
            machine,
            id,
            only_thread,
        };
        let is_without_power = machine.process().is_none() && machine.disk().has_lost_power();
        let power_loss_after = is_without_power.then(|| machine.starts());
        if is_without_power && state.power_loss_after != power_loss_after {
            observer.on_power_loss(state);
        }
        observer.observe_process(state);
        state.power_loss_after = power_loss_after;
        self.machines = machines;
        self.record_new_violations();
    }

    /// Records that the disk of a machine was modified externally.
    pub fn disk_replaced(&mut self, now: Time, node: NodeId) {
        self.disks.record_unknown(node);
        self.record(now, Some(node), JournalEvent::DiskChanged);
        self.reset_disk_state(now, node);
    }

    /// Records a command that may have changed the disk of `machine`. `before` is the disk before the command.
    pub(crate) fn disk_changed(
        &mut self,
        now: Time,
        machine: &Machine,
        before: SimDisk,
        change: DiskChange,
    ) {
        let node = machine.id();
        let is_unchanged = damage_between(&before, machine.disk()).is_empty();
        self.disks.record(machine, before, change);
        self.faults.entry(node).or_default().earlier_errors = machine.disk().errors();
        let is_formatted = change == DiskChange::Formatted;
        self.reformatted
            .extend((is_formatted && machine.starts() > 0).then_some(node));
        if is_formatted {
            self.invariants.on_format(node);
        }
        if is_formatted
            && machine.has_role(ProcessRole::Controller)
            && !self.disks.has_foreign_cluster_id(node)
        {
            self.disks.recovering_nodes.remove(&node);
        } else if !is_unchanged {
            self.disks.recovering_nodes.insert(node);
        }
        let data = match change {
            DiskChange::Formatted => EventData::Format,
            _ => EventData::None,
        };
        self.record_with_data(now, Some(node), JournalEvent::DiskChanged, data);
        // Once any stopped node's disk has changed, all touched disks count as replaced: restoring backups starts a new history.
        self.disks.touched_nodes.insert(node);
        self.disks
            .changed_nodes
            .extend((!is_unchanged).then_some(node));
        if !self.disks.changed_nodes.is_empty() {
            for node in std::mem::take(&mut self.disks.touched_nodes) {
                self.reset_disk_state(now, node);
            }
        }
    }

    /// Records that the tool has formatted another log directory. The node keeps its history, so every check of it goes on.
    pub(crate) fn directory_added(&mut self, now: Time, node: NodeId) {
        let (event, data) = (JournalEvent::DiskChanged, EventData::AddedDirectory);
        self.record_with_data(now, Some(node), event, data);
    }

    pub(crate) fn record_formatter(&mut self, node: NodeId, release: releases::Release) {
        self.disks
            .formatters
            .entry(node)
            .or_default()
            .insert(release);
    }

    pub(crate) fn record_cluster_id(&mut self, node: NodeId, id: &str) {
        self.disks.cluster_ids.insert(node, id.to_owned());
    }

    fn reset_disk_state(&mut self, now: Time, node: NodeId) {
        // Keep the start count, or the next observation would report a new process.
        let state = self.machines.entry(node).or_default();
        *state = MachineState {
            starts: state.starts,
            ..MachineState::default()
        };
        self.directories.insert(node, Uuid::ZERO);
        self.check(now, node, Observed::DiskReplaced);
    }
}
