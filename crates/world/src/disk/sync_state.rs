//! What a disk keeps about the changes that are not durable yet.

use std::collections::BTreeMap;
use std::sync::Arc;

use determinism::Time;
use imbl::OrdMap;

use super::file::{File, FileId};
use super::names::DirEntry;

/// Since when the kernel has seen unsynced changes, and when it looks again.
#[derive(Clone, Debug, Default, Hash)]
pub(super) struct WriteBack {
    pub(super) files: BTreeMap<FileId, Time>,
    pub(super) entries: Option<Time>,
    pub(super) next_at: Time,
}

/// One atomic change of directory entries. `None` removes an entry.
pub(super) type EntryChange = Vec<(Arc<str>, Option<DirEntry>)>;

#[derive(Clone, Debug, Default)]
pub(super) struct UnfinishedSyncs {
    /// Whether a thread of a process is running an event.
    pub(super) is_in_event: bool,
    /// In the order in which they end, because the disk performs one after the other.
    pub(super) syncs: Vec<UnfinishedSync>,
}

#[derive(Clone, Debug)]
pub(super) struct UnfinishedSync {
    /// How many syncs its event has made before.
    pub(super) position: u32,
    /// `Time::MAX` until its event ends.
    pub(super) ends_at: Time,
    /// For the usual sync, which only keeps appended bytes: the file, and its durable size before.
    pub(super) file: Option<(FileId, u64)>,
    /// The state before any other sync, or else before the next operation that is neither an append nor a sync.
    pub(super) state: Option<Box<State>>,
}

#[derive(Clone, Debug)]
pub(super) struct State {
    pub(super) names: OrdMap<Arc<str>, DirEntry>,
    pub(super) durable_names: OrdMap<Arc<str>, DirEntry>,
    pub(super) files: OrdMap<FileId, File>,
    pub(super) unlinked: Vec<FileId>,
    pub(super) unsynced_entries: Vec<EntryChange>,
    pub(super) changed_paths: Vec<Arc<str>>,
    pub(super) truncated: Vec<FileId>,
    pub(super) write_back: WriteBack,
}

impl UnfinishedSyncs {
    /// What tells two of these apart, given equal disks.
    pub(super) fn summary(&self) -> Vec<(Time, Option<u64>)> {
        let syncs = self.syncs.iter();
        syncs
            .map(|sync| (sync.ends_at, sync.file.map(|(_, size)| size)))
            .collect()
    }
}
