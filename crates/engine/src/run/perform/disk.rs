//! Performs `load`, `copy`, `put`, `remove`, `truncate`, `corrupt`, `wipe`, `swap`, `clone`, `back-up` and `restore`.

use std::collections::BTreeSet;

use bytes::Bytes;
use config::meta_properties::{self, MetaProperties};
use disk::path;
use invariants::one_line::joined;
use raft_log::batch::{Batch, BatchBuilder, read_batches};
use raft_log::log::METADATA_LOG_DIR_NAME;
use records::NodeId;
use scenario::action::{DiskAction, FileRef, TruncateTo};
use scenario::{Problem, Spanned, nearest};
use world::{DiskState, Machine, SimDisk};

use crate::observer::{DiskChange, log_reader};
use crate::run::Run;
use crate::run::setting::DIRECTORY;

impl Run {
    pub(in crate::run) fn change_disks(&mut self, action: &DiskAction) -> Result<(), Problem> {
        let skips_comparison = matches!(
            action,
            DiskAction::Format(_) | DiskAction::Copy { .. } | DiskAction::BackUp { .. }
        );
        let before = self.disks_for_comparison().filter(|_| !skips_comparison);
        self.perform_disk(action)?;
        self.report_if_unchanged(before, "no file changes");
        Ok(())
    }

    /// Copies of all disks, for [`Self::report_if_unchanged`]; `None` if the run does not track whether commands have an effect.
    pub(super) fn disks_for_comparison(&self) -> Option<Vec<SimDisk>> {
        let disks = self.machines().map(|machine| machine.disk().clone());
        self.effects.is_tracked.then(|| disks.collect())
    }

    pub(super) fn report_if_unchanged(&mut self, before: Option<Vec<SimDisk>>, why: &str) {
        let is_same = |(machine, old): (&Machine, SimDisk)| {
            let [new_files, old_files] = [machine.disk(), &old].map(|disk| {
                disk.files_in("")
                    .map(move |file| (file.name, disk.peek(file.name)))
            });
            new_files.eq(old_files)
        };
        if before.is_some_and(|before| self.machines().zip(before).all(is_same)) {
            self.effects.no_effect(why);
        }
    }

    fn perform_disk(&mut self, action: &DiskAction) -> Result<(), Problem> {
        match action {
            DiskAction::Format(format) => self.format(format),
            DiskAction::Load { node, path, into } => {
                self.load(self.fixed_node(node)?, path, into.as_deref())
            }
            DiskAction::Copy { file, name } => {
                let content = self.read_file(file)?;
                self.stored.copies.insert(name.value.clone(), content);
                Ok(())
            }
            DiskAction::Put { name, file } => {
                let content = self.stored.copies.get(&name.value).cloned();
                self.put(file, content.unwrap_or_default())
            }
            DiskAction::Remove(file) => self.remove(file),
            DiskAction::Truncate { file, keep } => {
                let content = self.read_file(file)?;
                self.put(file, truncate(&content, *keep, file)?)
            }
            DiskAction::Corrupt { file, byte } => {
                let mut content = self.read_file(file)?.to_vec();
                let size = content.len();
                let at = usize::try_from(*byte).ok();
                let Some(target) = at.and_then(|at| content.get_mut(at)) else {
                    let message = format!("{} has {size} bytes, counted from 0", file.value);
                    return Err(Problem::new(file.span.clone(), message));
                };
                *target ^= 0xff;
                self.put(file, content.into())
            }
            DiskAction::Wipe(nodes) => {
                for id in self.select_or_warn(nodes) {
                    self.replace_disk(id, SimDisk::new())?;
                }
                Ok(())
            }
            DiskAction::Swap(a, b) | DiskAction::Clone { from: a, to: b }
                if self.select(a.value) == self.select(b.value) =>
            {
                self.ensure_down(self.fixed_node(a)?)?;
                self.effects
                    .no_effect(format!("both are the disk of node {a}: nothing changes"));
                Ok(())
            }
            DiskAction::Swap(a, b) => {
                let (a, b) = (self.fixed_node(a)?, self.fixed_node(b)?);
                let (disk_a, disk_b) = (self.disk_of(a), self.disk_of(b));
                self.replace_disk(a, disk_b)?;
                self.replace_disk(b, disk_a)
            }
            DiskAction::BackUp {
                node,
                name,
                is_synced_only,
            } => {
                let disk = self.back_up(self.fixed_node(node)?, *is_synced_only);
                self.stored.backups.insert(name.value.clone(), disk);
                Ok(())
            }
            DiskAction::Restore { name, node } => {
                let disk = self.stored.backups.get(&name.value).cloned();
                self.replace_disk(self.fixed_node(node)?, disk.unwrap_or_default())
            }
            DiskAction::Clone { from, to } => {
                let disk = self.disk_of(self.fixed_node(from)?);
                self.replace_disk(self.fixed_node(to)?, disk)
            }
        }
    }

    fn back_up(&self, id: NodeId, is_synced_only: bool) -> SimDisk {
        let mut disk = self.disk_of(id);
        let was_killed = is_synced_only
            && self
                .down_reason(id)
                .is_some_and(|down| down.was_killed() || down.is_error_exit());
        if self.is_up(id) || was_killed {
            disk.undo_unfinished_syncs(self.now());
            disk.power_loss();
        } else {
            disk.sync_all();
        }
        disk.disarm();
        disk.set_disk_state(DiskState::Healthy);
        disk.recover();
        disk
    }

    fn disk_of(&self, id: NodeId) -> SimDisk {
        self.machine(id)
            .map_or_default(|machine| machine.disk().clone())
    }

    pub(super) fn replace_disk(&mut self, id: NodeId, disk: SimDisk) -> Result<(), Problem> {
        self.ensure_down(id)?;
        self.check_pending_disk_faults(id);
        self.check_pending_disk_state(id);
        let before = self.disk_of(id);
        let change = if disk.files_in("").next().is_some() {
            DiskChange::Imported
        } else {
            DiskChange::Edited
        };
        if let Some(slot) = self.world.disk_mut(id) {
            *slot = disk;
        }
        self.observer.bootstraps.forget(id);
        self.report_disk_change(id, before, change);
        Ok(())
    }

    pub(super) fn ensure_down(&self, id: NodeId) -> Result<(), Problem> {
        if self.is_up(id) {
            return Err(self
                .effects
                .problem(format!("node {id} is running on this disk"))
                .with_suggestion(format!("add `stop {id}` or `crash {id}` before this line")));
        }
        Ok(())
    }

    pub(super) fn report_disk_change(&mut self, id: NodeId, before: SimDisk, change: DiskChange) {
        let now = self.now();
        self.register_ids(id);
        if let Some(machine) = self.world.machine(id) {
            self.observer.disk_changed(now, machine, before, change);
        }
        if self.observer.bootstrap_outcome().source.is_some() {
            let logs = self.world.machines().map(log_reader::batches);
            self.observer.bootstraps.disk_changed(logs);
        }
    }

    /// Reads the ids from a node's `meta.properties`, so that the output can replace them by placeholders.
    pub(super) fn register_ids(&mut self, id: NodeId) {
        let Some(meta) = self.machine(id).and_then(meta_properties_of) else {
            return;
        };
        if let Some(cluster) = &meta.cluster_id {
            self.placeholders.add_cluster_id(cluster);
            self.observer.record_cluster_id(id, cluster);
        }
        if let Some(directory) = meta.directory_id {
            self.placeholders.add_directory_id(id, directory);
        }
    }

    fn node_of_file(&self, file: &Spanned<FileRef>) -> Result<NodeId, Problem> {
        let selector = file.value.node;
        let first = self.select(selector).first().copied();
        first.ok_or_else(|| Problem::new(file.span.clone(), format!("no node is `{selector}` now")))
    }

    fn path_of(&self, id: NodeId, file: &Spanned<FileRef>) -> String {
        let machine = self.machine(id);
        let dir = machine.map_or(DIRECTORY, Machine::metadata_dir);
        path::join(dir, &file.value.path)
    }

    fn read_file(&self, file: &Spanned<FileRef>) -> Result<Bytes, Problem> {
        let id = self.node_of_file(file)?;
        let machine = self.machine(id);
        let content = machine.and_then(|machine| machine.disk().peek(&self.path_of(id, file)));
        content.ok_or_else(|| {
            let existing = machine.into_iter();
            let existing =
                existing.flat_map(|machine| machine.disk().files_in(machine.metadata_dir()));
            let problem = Problem::new(file.span.clone(), format!("{} does not exist", file.value));
            match nearest(&file.value.path, existing.map(|file| file.name)) {
                Some(similar_name) => problem.with_suggestion(format!(
                    "did you mean `{}:{similar_name}`?",
                    file.value.node
                )),
                None => problem,
            }
        })
    }

    fn put(&mut self, file: &Spanned<FileRef>, content: Bytes) -> Result<(), Problem> {
        let id = self.node_of_file(file)?;
        self.ensure_down(id)?;
        let (path, before) = (self.path_of(id, file), self.disk_of(id));
        if let Some(disk) = self.world.disk_mut(id) {
            disk.put(&path, content);
        }
        self.report_disk_change(id, before, DiskChange::Edited);
        Ok(())
    }

    fn remove(&mut self, file: &Spanned<FileRef>) -> Result<(), Problem> {
        let id = self.node_of_file(file)?;
        self.ensure_down(id)?;
        let (path, before) = (self.path_of(id, file), self.disk_of(id));
        let Some(disk) = self.world.disk_mut(id) else {
            return Ok(());
        };
        let has_no_children = disk.files_in(&path).next().is_none();
        if disk.peek(&path).is_none() && has_no_children {
            self.effects
                .no_effect(format!("{} does not exist", file.value));
            return Ok(());
        }
        // After an injected crash, the disk fails every operation until `recover`.
        disk.recover();
        let result = if has_no_children {
            disk::Disk::remove(disk, &path)
        } else {
            disk::Disk::remove_dir(disk, &path)
        };
        result.map_err(|error| self.effects.problem(error.to_string()))?;
        disk.sync_all();
        self.report_disk_change(id, before, DiskChange::Edited);
        Ok(())
    }

    fn load(
        &mut self,
        id: NodeId,
        path: &Spanned<String>,
        into: Option<&str>,
    ) -> Result<(), Problem> {
        self.ensure_down(id)?;
        let files = self.stored.inputs.get(&path.value);
        let files = files.cloned().unwrap_or_default();
        let machine = self.machine(id);
        let (mut disk, dir, prefix) = if let Some(directory) = into {
            (self.disk_of(id), directory.to_owned(), String::new())
        } else {
            let dir = machine.map_or(DIRECTORY, Machine::metadata_dir);
            let prefix = find_metadata_directory(&files, path)?;
            (SimDisk::new(), dir.to_owned(), prefix)
        };
        disk.add_shared_files(&self.shared_files);
        let mut count = 0;
        for (name, content) in &files {
            if let Some(relative_path) = name.strip_prefix(prefix.as_str()) {
                disk.put(&path::join(&dir, relative_path), content.clone());
                count += 1;
            }
        }
        self.shared_files.extend(&disk::Disk::shared_files(&disk));
        self.replace_disk(id, disk)?;
        self.output.push(format!("node {id}: {count} files"));
        Ok(())
    }
}

pub(super) fn meta_properties_of(machine: &Machine) -> Option<MetaProperties> {
    let path = path::join(machine.metadata_dir(), meta_properties::FILE_NAME);
    let file = machine.disk().peek(&path)?;
    MetaProperties::parse(meta_properties::FILE_NAME, &file).ok()
}

/// The path prefix of the directory with `meta.properties` or the metadata log; empty if there is none. Fails if there are several.
fn find_metadata_directory(
    files: &[(String, Bytes)],
    path: &Spanned<String>,
) -> Result<String, Problem> {
    let mut candidates = BTreeSet::new();
    for (name, _) in files {
        let mut start = 0;
        for part in name.split_inclusive('/') {
            if [meta_properties::FILE_NAME, METADATA_LOG_DIR_NAME]
                .contains(&part.trim_end_matches('/'))
            {
                candidates.insert(name[..start].to_owned());
                break;
            }
            start += part.len();
        }
    }
    if candidates.len() > 1 {
        let names = joined(candidates.iter().map(|dir| match dir.as_str() {
            "" => "`.`".to_owned(),
            dir => format!("`{}`", dir.trim_end_matches('/')),
        }));
        let message = format!("{path} contains several log directories: {names}");
        return Err(
            Problem::new(path.span.clone(), message).with_suggestion("name the one to load")
        );
    }
    Ok(candidates.pop_first().unwrap_or_default())
}

fn truncate(content: &Bytes, keep: TruncateTo, file: &Spanned<FileRef>) -> Result<Bytes, Problem> {
    let too_short =
        |size: String| Problem::new(file.span.clone(), format!("{} has only {size}", file.value));
    if let TruncateTo::Bytes(bytes) = keep {
        let bytes = usize::try_from(bytes)
            .ok()
            .filter(|bytes| *bytes <= content.len());
        let bytes = bytes.ok_or_else(|| too_short(format!("{} bytes", content.len())))?;
        return Ok(content.slice(..bytes));
    }
    let batches: Vec<Batch> = read_batches("", content, 0).map_while(Result::ok).collect();
    let (count, records) = match keep {
        TruncateTo::Batches(batches) => (batches as usize, 0),
        TruncateTo::Records { batches, records } => (batches as usize, records),
        TruncateTo::Bytes(_) | TruncateTo::ControlBatches => {
            let control = batches.iter().filter(|batch| batch.is_control());
            return Ok(control.flat_map(|batch| batch.bytes().to_vec()).collect());
        }
    };
    if batches.len() < count {
        return Err(too_short(format!("{} batches", batches.len())));
    }
    let mut out: Vec<u8> = batches[..count]
        .iter()
        .flat_map(|batch| batch.bytes().to_vec())
        .collect();
    if records > 0 {
        let next = batches
            .get(count)
            .ok_or_else(|| too_short(format!("{count} batches")))?;
        if i64::from(next.count()) < i64::from(records) {
            return Err(too_short(format!("{} records in that batch", next.count())));
        }
        out.extend_from_slice(first_records(next, records as usize).bytes());
    }
    Ok(out.into())
}

fn first_records(batch: &Batch, records: usize) -> Batch {
    let (offset, epoch) = (batch.base_offset(), batch.leader_epoch());
    let mut builder = if batch.is_control() {
        BatchBuilder::control(offset, epoch, batch.base_timestamp())
    } else {
        BatchBuilder::data(offset, epoch, batch.base_timestamp())
    };
    for record in batch.records().map_while(Result::ok).take(records) {
        builder.append(record.key.as_deref(), record.value.as_deref());
    }
    builder.finish()
}

#[cfg(test)]
mod tests;
