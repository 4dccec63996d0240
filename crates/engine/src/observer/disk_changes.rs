//! Tracks the changes that commands make to disks. Damage can justify a process exit, so only changed bytes count as damage.

use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use config::{ProcessRole, meta_properties};
use invariants::inspection::Damage;
use raft_log::quorum_state;
use records::NodeId;
use records::metadata::VersionedRecord;
use world::SimDisk;

use super::activation::{bootstrap_files, data_records, legacy_path};
use super::format_commands::FormatCommands;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum DiskChange {
    /// Files were written or removed.
    Edited,
    /// A whole directory replaced the disk's content.
    Imported,
    Formatted,
    /// The storage tool refused to format the disk, so it still has no `meta.properties`.
    LeftUnformatted,
}

#[derive(Clone, Debug, Default)]
pub(super) struct DiskChanges {
    damage: BTreeMap<NodeId, BTreeSet<Damage>>,
    /// The original content and damage of each disk that changed since its last process ran. A later command can undo the change.
    originals: BTreeMap<NodeId, (SimDisk, BTreeSet<Damage>)>,
    /// The stopped nodes whose disks a command touched, even if no byte changed, and whose observed state has not been reset since.
    pub(super) touched_nodes: BTreeSet<NodeId>,
    /// The stopped nodes whose disks have changed.
    pub(super) changed_nodes: BTreeSet<NodeId>,
    /// The nodes that may overwrite their changed files once they are part of the quorum again.
    pub(super) recovering_nodes: BTreeSet<NodeId>,
    pub(super) cluster_ids: BTreeMap<NodeId, String>,
    /// The releases whose storage tools have formatted each node.
    pub(super) formatters: BTreeMap<NodeId, BTreeSet<releases::Release>>,
    /// Whether a command has edited files on any disk. From then on, an imported disk may be a copy of an edited one.
    has_edits: bool,
    /// The state of each node's files when a process first caught up after they were changed.
    first_states: BTreeMap<NodeId, FileState>,
    /// The nodes with changed files besides segments and snapshots, which Kafka never replaces.
    other_files: BTreeSet<NodeId>,
    /// Each node's bootstrap files as commands have left them, even if the server has deleted one since.
    pub(super) bootstrap_files: BTreeMap<NodeId, [Bytes; 2]>,
    /// The controllers whose disks were last changed by the storage tool.
    formatted_controllers: BTreeSet<NodeId>,
    pub(super) formats: FormatCommands,
}

/// The highest epoch and the end offset that changed files can have affected.
#[derive(Clone, Copy, Debug)]
pub(super) struct FileState {
    pub(super) epoch: i32,
    pub(super) log_end: i64,
}

/// The kinds of damage that the differences between two disks amount to; empty if all files are equal.
pub(super) fn damage_between(old: &SimDisk, new: &SimDisk) -> BTreeSet<Damage> {
    changed_files(old, new).map(damage_to).collect()
}

fn damage_to(file: &str) -> Damage {
    match file.rsplit('/').next() {
        Some(meta_properties::FILE_NAME) => Damage::Identity,
        Some(quorum_state::FILE_NAME) => Damage::Election,
        _ => Damage::Content,
    }
}

/// Whether a file is a segment, an index or a snapshot of the metadata log, whose names begin with an offset.
fn is_log_file(file: &str, machine: &world::Machine) -> bool {
    let name = file
        .strip_prefix(machine.partition_dir())
        .and_then(|name| name.strip_prefix('/'));
    name.is_some_and(|name| name.starts_with(|first: char| first.is_ascii_digit()))
}

/// The paths of the files that differ between two disks.
pub(crate) fn changed_files<'a>(
    old: &'a SimDisk,
    new: &'a SimDisk,
) -> impl Iterator<Item = &'a str> {
    let names: BTreeSet<&str> = old
        .files_in("")
        .chain(new.files_in(""))
        .map(|file| file.name)
        .collect();
    let differs = |name: &&str| match (old.peek(name), new.peek(name)) {
        // Loaded files can be large and share their buffer, so compare the pointers first.
        (Some(old), Some(new)) => !std::ptr::eq(&raw const *old, &raw const *new) && old != new,
        _ => true,
    };
    names.into_iter().filter(differs)
}

impl DiskChanges {
    /// Records a command's change to the disk of `machine`. `before` is the disk before the command.
    pub(super) fn record(&mut self, machine: &world::Machine, before: SimDisk, change: DiskChange) {
        let (node, disk) = (machine.id(), machine.disk());
        self.record_bootstrap_files(machine, &before, change);
        let damage = self.damage.entry(node).or_default();
        let (original, earlier_damage) = self
            .originals
            .entry(node)
            .or_insert_with(|| (before, damage.clone()));
        let new_damage = damage_between(original, disk);
        self.first_states.remove(&node);
        if change == DiskChange::Formatted {
            self.other_files.remove(&node);
        } else if changed_files(original, disk)
            .any(|file| damage_to(file) == Damage::Content && !is_log_file(file, machine))
        {
            self.other_files.insert(node);
        }
        match change {
            DiskChange::Formatted => damage.clear(),
            DiskChange::LeftUnformatted => _ = damage.insert(Damage::Identity),
            DiskChange::Imported if !new_damage.is_empty() && !self.has_edits => {
                *damage = [Damage::Imported].into();
                damage.extend((machine.starts() > 0).then_some(Damage::Rewound));
            }
            DiskChange::Imported | DiskChange::Edited => *damage = &*earlier_damage | &new_damage,
        }
        self.has_edits |= change == DiskChange::Edited
            && !new_damage.is_empty()
            && disk.files_in("").next().is_some();
        if change == DiskChange::Formatted
            || (change == DiskChange::Imported && machine.starts() == 0)
        {
            self.originals.remove(&node);
        }
    }

    fn record_bootstrap_files(
        &mut self,
        machine: &world::Machine,
        before: &SimDisk,
        change: DiskChange,
    ) {
        let (node, disk) = (machine.id(), machine.disk());
        let mut files = bootstrap_files(machine);
        let legacy_path = legacy_path(machine);
        let is_empty = disk.files_in("").next().is_none();
        let has_same_legacy_file = before.peek(&legacy_path) == disk.peek(&legacy_path);
        if is_empty || matches!(change, DiskChange::Imported | DiskChange::Formatted) {
            self.formats.forget(node);
        } else if !has_same_legacy_file
            || changed_files(before, disk).any(|file| is_log_file(file, machine))
        {
            self.formats.on_edit(node);
        }
        let has_only_edited_other_files =
            change == DiskChange::Edited && !is_empty && has_same_legacy_file;
        if has_only_edited_other_files && let Some([_, legacy]) = self.bootstrap_files.remove(&node)
        {
            files[1] = legacy;
        }
        self.bootstrap_files.insert(node, files);
        if change == DiskChange::Formatted && machine.has_role(ProcessRole::Controller) {
            self.formatted_controllers.insert(node);
        } else if change != DiskChange::LeftUnformatted {
            self.formatted_controllers.remove(&node);
        }
    }

    /// The bootstrap records of the other controllers whose disks were last changed by the storage tool.
    pub(super) fn formatted_records_except(&self, node: NodeId) -> Vec<VersionedRecord> {
        let others = self.formatted_controllers.iter().filter(|id| **id != node);
        let files = others.filter_map(|id| self.bootstrap_files.get(id));
        files.flatten().flat_map(data_records).collect()
    }

    /// Records an unspecified change, which may have damaged any file.
    pub(super) fn record_unknown(&mut self, node: NodeId) {
        self.originals.remove(&node);
        self.bootstrap_files.remove(&node);
        self.formats.forget(node);
        self.first_states.remove(&node);
        self.other_files.insert(node);
        self.damage.insert(
            node,
            [Damage::Identity, Damage::Election, Damage::Content].into(),
        );
    }

    pub(super) fn on_start(&mut self, node: NodeId) {
        self.formats.on_start(node);
        self.originals.remove(&node);
        self.touched_nodes.remove(&node);
        self.changed_nodes.remove(&node);
    }

    pub(super) fn has_damage(&self, node: NodeId) -> bool {
        self.damage
            .get(&node)
            .is_some_and(|damage| !damage.is_empty())
    }

    /// Forgets the damage that Kafka has overwritten: the election state once the node follows or leads a later epoch, and the log once it
    /// starts after its former end. `current` describes the running process, whose log starts at `log_start`.
    pub(super) fn forget_overwritten(&mut self, node: NodeId, current: FileState, log_start: i64) {
        let first = *self.first_states.entry(node).or_insert(current);
        let is_log_new = log_start > first.log_end && !self.other_files.contains(&node);
        self.damage
            .entry(node)
            .or_default()
            .retain(|damage| match damage {
                Damage::Election => current.epoch <= first.epoch,
                Damage::Content => !is_log_new,
                Damage::Rewound => current.epoch <= first.epoch || current.log_end <= first.log_end,
                _ => true,
            });
    }

    /// Whether the log or a snapshot may differ from what Kafka writes.
    pub(super) fn has_edited_content(&self, node: NodeId) -> bool {
        self.damage
            .get(&node)
            .is_some_and(|damage| damage.contains(&Damage::Content))
    }

    /// Whether another cluster id is at least as common as the node's.
    pub(super) fn has_foreign_cluster_id(&self, node: NodeId) -> bool {
        let ids = || self.cluster_ids.values();
        let count = |id: &String| ids().filter(|other| *other == id).count();
        let cluster_id = self.cluster_ids.get(&node);
        cluster_id.is_some_and(|cluster_id| {
            ids().any(|other| other != cluster_id && count(other) >= count(cluster_id))
        })
    }

    pub(super) fn damage_of(&self, node: NodeId) -> BTreeSet<Damage> {
        let mut damage = self.damage.get(&node).cloned().unwrap_or_default();
        damage.extend(
            self.has_foreign_cluster_id(node)
                .then_some(Damage::OtherCluster),
        );
        damage
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn damage_lasts_until_kafka_has_overwritten_it() {
        let (node, mut changes) = (NodeId(1), DiskChanges::default());
        changes
            .damage
            .insert(node, [Damage::Election, Damage::Content].into());
        let mut damage_at = |epoch, log_start, log_end| {
            changes.forget_overwritten(node, FileState { epoch, log_end }, log_start);
            Vec::from_iter(changes.damage_of(node))
        };
        assert_eq!(damage_at(2, 0, 10), [Damage::Election, Damage::Content]);
        assert_eq!(damage_at(3, 10, 20), [Damage::Content]);
        assert_eq!(damage_at(3, 11, 20), []);
    }
}
