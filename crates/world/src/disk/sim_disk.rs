use std::sync::Arc;

use bytes::Bytes;
use determinism::{Rng, Time};
use disk::{DiskError, DiskState, Operation, Result, SharedFiles, path as paths};
use imbl::OrdMap;

use super::changes::Changes;
use super::content::FileContent;
use super::fault::{DiskFault, FaultEffect};
use super::file::{File, FileId, Mode};
use super::names::{DirEntry, descendants, is_root, is_shareable, normalize, prefix_of};
use super::sync_state::{EntryChange, UnfinishedSyncs, WriteBack};

/// The disk of a machine, in memory.
///
/// There are two kinds of crashes. If only the *process* ends, its writes stay, because they are in the page cache.
/// If the *machine* loses power ([`Self::power_loss`]), only synced data stays, and file names are those at the last
/// `sync_dir` of their directory. A truncation is durable after the next sync of any kind, along with all directory changes.
/// A new directory is durable at once. Kafka never syncs a parent of its log directories, so a power loss would otherwise remove them.
///
/// A fault ([`Self::arm`]) fires at a chosen operation. After [`super::FaultEffect::Crash`], every operation fails with
/// [`DiskError::Crash`] until [`Self::recover`], so that the process unwinds.
#[derive(Clone, Debug, Default)]
pub struct SimDisk {
    /// The directory tree, by full path. Persistent maps keep clones cheap even with a directory for each partition.
    pub(super) names: OrdMap<Arc<str>, DirEntry>,
    pub(super) durable_names: OrdMap<Arc<str>, DirEntry>,
    pub(super) files: OrdMap<FileId, File>,
    /// The unlinked files that a power loss may restore.
    pub(super) unlinked: Vec<FileId>,
    pub(super) shared: SharedFiles,
    /// The directory entry changes that no `sync_dir` has made durable yet, in order.
    pub(super) unsynced_entries: Vec<EntryChange>,
    /// The paths whose durable entry may differ from the current one.
    pub(super) changed_paths: Vec<Arc<str>>,
    pub(super) next_file: FileId,
    pub(super) faults: Vec<DiskFault>,
    pub(super) fired_faults: Vec<(&'static str, Operation)>,
    pub(super) errors: u64,
    pub(super) degraded_operations: u64,
    pub(super) ineffective_flips: u64,
    pub(super) operations: u64,
    pub(super) changes: Changes,
    /// The files that were truncated since the last sync of any file or directory.
    pub(super) truncated: Vec<FileId>,
    /// The operations since the last call of `take_recorded_operations`; `None` unless recording is enabled.
    pub(super) operation_log: Option<Vec<(Operation, Arc<str>)>>,
    pub(super) crash_state: CrashState,
    /// Whether an injected fault turns the sync in progress into a no-op.
    pub(super) ignores_sync: bool,
    /// The bit that an injected fault flips in the result of the read in progress.
    pub(super) pending_flip: Option<u64>,
    pub(super) disk_state: DiskState,
    /// The bytes that emptied files have freed on a full disk, and that no append has used yet.
    pub(super) freed_bytes: u64,
    /// The I/O latency accumulated since the last call of `take_latency`.
    pub(super) disk_latency: Time,
    /// The number of syncs since the last call of `take_sync_count`.
    pub(super) sync_count: u32,
    /// Whether a sync blocks its thread. The world sets this before each event.
    pub(crate) syncs_take_time: bool,
    /// Whether the machine has lost power since the last [`Self::recover`].
    pub(super) has_lost_power: bool,
    pub(super) write_back: WriteBack,
    pub(super) unfinished: UnfinishedSyncs,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum CrashState {
    #[default]
    Up,
    Crashed,
}

impl SimDisk {
    pub fn new() -> Self {
        SimDisk::default()
    }

    /// Arms a fault. Several faults can be armed at the same time.
    pub fn arm(&mut self, fault: DiskFault) {
        self.faults.push(fault);
    }

    /// The faults that have not fired yet, in the order of [`Self::arm`].
    pub fn armed_faults(&self) -> &[DiskFault] {
        &self.faults
    }

    /// Returns and resets the number of injected bit flips that had no effect because they hit a read of at most one byte.
    pub fn take_ineffective_flips(&mut self) -> u64 {
        std::mem::take(&mut self.ineffective_flips)
    }

    /// The number of operations that were delayed or failed because the disk was slow, full or read-only.
    pub fn degraded_operations(&self) -> u64 {
        self.degraded_operations
    }

    /// The kinds of faults that have changed the result of an operation, each paired with the kind of operation.
    pub fn fired_faults(&self) -> &[(&'static str, Operation)] {
        &self.fired_faults
    }

    /// The number of operations that failed or returned a wrong result. Crashes do not count.
    pub fn errors(&self) -> u64 {
        self.errors
    }

    /// Whether a fault has fired whose effect is of this kind.
    pub fn has_fired(&self, effect: &FaultEffect) -> bool {
        self.fired_faults
            .iter()
            .any(|(kind, _)| *kind == effect.name())
    }

    pub(super) fn record_fault(&mut self, kind: &'static str, operation: Operation) {
        if !self.fired_faults.contains(&(kind, operation)) {
            self.fired_faults.push((kind, operation));
        }
    }

    /// Makes the disk healthy, full, read-only or slow.
    pub fn set_disk_state(&mut self, disk_state: DiskState) {
        (self.disk_state, self.freed_bytes) = (disk_state, 0);
    }

    pub fn disk_state(&self) -> DiskState {
        self.disk_state
    }

    /// Returns and resets the accumulated I/O latency, which is zero unless the disk is slow.
    pub fn take_latency(&mut self) -> Time {
        std::mem::take(&mut self.disk_latency)
    }

    pub(crate) fn take_sync_count(&mut self) -> u32 {
        std::mem::take(&mut self.sync_count)
    }

    /// Whether the power has failed since the last [`Self::recover`].
    pub fn has_lost_power(&self) -> bool {
        self.has_lost_power
    }

    pub fn disarm(&mut self) {
        self.faults.clear();
    }

    /// Number of operations so far that changed the disk or tried to.
    pub fn operations(&self) -> u64 {
        self.operations
    }

    /// Records all operations from now on, for [`Self::take_recorded_operations`].
    pub fn record_operations(&mut self) {
        self.operation_log.get_or_insert_default();
    }

    /// The recorded operations since the last call, with their paths.
    pub fn take_recorded_operations(&mut self) -> Vec<(Operation, Arc<str>)> {
        self.operation_log.as_mut().map_or_default(std::mem::take)
    }

    /// Allows operations again after a crash.
    pub fn recover(&mut self) {
        self.crash_state = CrashState::Up;
        self.has_lost_power = false;
    }

    /// Simulates a power loss: only durable data stays.
    pub fn power_loss(&mut self) {
        self.lose_unsynced(None);
    }

    /// Like [`Self::power_loss`]. A seed selects what survives: a prefix of the bytes appended to each file,
    /// and a prefix of the directory changes.
    pub(crate) fn lose_unsynced(&mut self, torn_write_seed: Option<u64>) {
        let mut rng = torn_write_seed.map(Rng::from_seed);
        self.has_lost_power = true;
        self.finish_syncs();
        self.changes.invalidate(self.operations);
        let changes = std::mem::take(&mut self.unsynced_entries);
        let mut dir_changes_survive = changes.is_empty();
        if let Some(rng) = &mut rng {
            let surviving = rng.below(changes.len() as u64 + 1) as usize;
            dir_changes_survive = surviving == changes.len();
            self.persist_entries(changes.into_iter().take(surviving));
        }
        self.names = self.durable_names.clone();
        self.changed_paths.clear();
        self.unlinked = self.file_ids();
        self.drop_unnamed_files();
        for id in self.file_ids() {
            self.file_mut(id)
                .lose_unsynced(rng.as_mut(), dir_changes_survive);
        }
    }

    pub(super) fn record_entry_change(&mut self, change: EntryChange) {
        for (path, _) in &change {
            self.changes.record(path, self.operations, false);
        }
        self.changed_paths
            .extend(change.iter().map(|(path, _)| path.clone()));
        self.unsynced_entries.push(change);
    }

    pub(super) fn sync_entries(&mut self, dir: &str) {
        for path in self
            .changed_paths
            .extract_if(.., |path| paths::parent(path) == dir)
        {
            self.changes.record(&path, self.operations, false);
            if let Some(entry) = self.names.get(&path) {
                self.durable_names.insert(path, *entry);
            } else if self.durable_names.remove(&path) == Some(DirEntry::Directory) {
                // Removing a directory also removes its contents.
                for (descendant, _) in descendants(&self.durable_names.clone(), &prefix_of(&path)) {
                    self.durable_names.remove(descendant);
                }
            }
        }
        for change in &mut self.unsynced_entries {
            change.retain(|(path, _)| paths::parent(path) != dir);
        }
        self.unsynced_entries.retain(|change| !change.is_empty());
    }

    /// Makes pending truncations durable after any sync. A journaling file system writes metadata in order, so pending
    /// directory changes become durable with them.
    pub(super) fn sync_truncations(&mut self) {
        let mut pending = std::mem::take(&mut self.truncated);
        pending.retain(|id| self.files.get(id).is_some_and(File::is_truncated));
        if !pending.is_empty() {
            self.changes.invalidate(self.operations);
            let changes = std::mem::take(&mut self.unsynced_entries);
            self.persist_entries(changes);
            for id in pending {
                self.file_mut(id).sync_truncation();
            }
        }
    }

    fn persist_entries(&mut self, changes: impl IntoIterator<Item = EntryChange>) {
        for (path, entry) in changes.into_iter().flatten() {
            // The parent directory may have been removed and created again, and only the removal is among the changes.
            let dir = paths::parent(&path);
            if entry.is_some() && !is_root(dir) && !self.durable_names.contains_key(dir) {
                self.durable_names.insert(dir.into(), DirEntry::Directory);
            }
            match entry {
                Some(entry) => self.durable_names.insert(path, entry),
                None => self.durable_names.remove(&path),
            };
        }
    }

    pub(super) fn sync_all_entries(&mut self) {
        self.changes.invalidate(self.operations);
        self.durable_names = self.names.clone();
        self.unsynced_entries.clear();
        self.changed_paths.clear();
        self.drop_unnamed_files();
    }

    /// Makes all written data durable. This is used after loading files from outside.
    pub fn sync_all(&mut self) {
        self.finish_syncs();
        self.sync_all_entries();
        let unsynced = self
            .files
            .iter()
            .filter(|(_, file)| file.is_truncated() || !file.is_durable());
        let unsynced: Vec<FileId> = unsynced.map(|(id, _)| *id).collect();
        for id in unsynced {
            self.file_mut(id).sync();
        }
    }

    /// Creates a durable file with its directories. This is for preparing a simulation, not for processes. A segment or a
    /// checkpoint becomes a [shared file](SharedFiles): it is validated and decoded once for all clones of the disk.
    pub fn put(&mut self, path: &str, bytes: Bytes) {
        self.changes.invalidate(self.operations);
        let path = &*normalize(path);
        self.make_directories(paths::parent(path));
        if is_shareable(path) {
            self.shared.insert(&bytes);
        }
        let id = self.new_file(File::new_durable(bytes));
        let path: Arc<str> = path.into();
        self.link(&path, id);
        self.durable_names.insert(path, DirEntry::File(id));
        self.drop_unnamed_files();
    }

    /// All files below `dir` with their relative paths and contents, sorted by path.
    pub fn files_below(&mut self, dir: &str) -> Vec<(String, Bytes)> {
        let prefix = prefix_of(&normalize(dir));
        let files: Vec<(String, FileId)> = descendants(&self.names, &prefix)
            .filter_map(|(path, entry)| match entry {
                DirEntry::File(id) => Some((path[prefix.len()..].to_owned(), *id)),
                DirEntry::Directory => None,
            })
            .collect();
        files
            .into_iter()
            .map(|(path, id)| (path, self.read_file(id)))
            .collect()
    }

    pub(super) fn new_file(&mut self, file: File) -> FileId {
        let id = self.next_file;
        self.next_file += 1;
        self.files.insert(id, file);
        id
    }

    pub(super) fn file_mut(&mut self, id: FileId) -> &mut File {
        self.files
            .get_mut(&id)
            .expect("every name of a file has its content")
    }

    pub(super) fn content_mut(&mut self, id: FileId) -> (&mut FileContent, &SharedFiles) {
        let file = self
            .files
            .get_mut(&id)
            .expect("every name of a file has its content");
        (&mut file.written, &self.shared)
    }

    pub(super) fn read_file(&mut self, id: FileId) -> Bytes {
        let (content, shared) = self.content_mut(id);
        content.read(shared)
    }

    fn file_ids(&self) -> Vec<FileId> {
        self.files.keys().copied().collect()
    }

    /// Replaces any file that is already at `path`.
    pub(super) fn link(&mut self, path: &Arc<str>, id: FileId) {
        self.file_mut(id).paths.push(path.clone());
        if let Some(DirEntry::File(replaced)) = self.names.insert(path.clone(), DirEntry::File(id))
        {
            self.unlinked.push(replaced);
        }
    }

    pub(super) fn unlink(&mut self, path: &str) {
        if let Some(DirEntry::File(id)) = self.names.remove(path) {
            self.unlinked.push(id);
        }
    }

    pub(super) fn drop_unnamed_files(&mut self) {
        self.drop_unnamed_files_from(0);
    }

    /// Looks only at `unlinked[first..]`. The earlier files keep their durable names until a sync or a power loss.
    pub(super) fn drop_unnamed_files_from(&mut self, first: usize) {
        for id in self.unlinked.split_off(first) {
            let file_entry = Some(DirEntry::File(id));
            let paths = self.files.get(&id).map_or(&[][..], |file| &file.paths);
            let is_in = |names: &OrdMap<Arc<str>, DirEntry>| {
                paths
                    .iter()
                    .any(|path| names.get(path).copied() == file_entry)
            };
            if is_in(&self.names) {
                continue;
            }
            let mut unsynced = self.unsynced_entries.iter().flatten();
            if is_in(&self.durable_names) || unsynced.any(|(_, entry)| *entry == file_entry) {
                self.unlinked.push(id);
            } else {
                self.files.remove(&id);
            }
        }
    }

    pub(super) fn truncate_file(&mut self, id: FileId, size: u64) {
        self.truncated.push(id);
        self.file_mut(id).truncate(size);
        self.content_changed(id, false);
    }

    pub(super) fn content_changed(&mut self, id: FileId, is_append: bool) {
        // Record the change under every former path too, because a power loss can undo a rename.
        for path in self.files.get(&id).iter().flat_map(|file| &file.paths) {
            self.changes.record(path, self.operations, is_append);
        }
    }

    pub(super) fn make_directories(&mut self, dir: &str) {
        let mut ancestor = dir;
        while !is_root(ancestor) && !self.names.contains_key(ancestor) {
            self.names.insert(ancestor.into(), DirEntry::Directory);
            self.durable_names
                .insert(ancestor.into(), DirEntry::Directory);
            ancestor = paths::parent(ancestor);
        }
    }

    pub(super) fn existing_file(&mut self, operation: Operation, path: &str) -> Result<FileId> {
        match self.names.get(path) {
            Some(DirEntry::File(id)) => Ok(*id),
            Some(DirEntry::Directory) => Err(DiskError::failed(operation, path, "is a directory")),
            None if is_root(path) => Err(DiskError::failed(operation, path, "is a directory")),
            None => Err(DiskError::not_found(operation, path)),
        }
    }

    pub(super) fn writable_file(&mut self, operation: Operation, path: &str) -> Result<FileId> {
        let id = self.existing_file(operation, path)?;
        match self.file_mut(id).mode {
            Mode::Writable => Ok(id),
            Mode::ReadOnly => Err(DiskError::failed(operation, path, "permission denied")),
        }
    }

    pub(super) fn require_directory(&self, operation: Operation, path: &str) -> Result<()> {
        match self.names.get(path) {
            Some(DirEntry::Directory) => Ok(()),
            Some(DirEntry::File(_)) => Err(DiskError::failed(operation, path, "not a directory")),
            None if is_root(path) => Ok(()),
            None => Err(DiskError::not_found(operation, path)),
        }
    }
}
