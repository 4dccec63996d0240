use std::sync::Arc;

use bytes::Bytes;
use determinism::Rng;

use super::content::FileContent;

pub(super) type FileId = u32;

/// One file: its current content, and the content that survives a power loss.
#[derive(Clone, Debug, Default)]
pub(super) struct File {
    pub(super) written: FileContent,
    pub(super) durable: DurableContent,
    pub(super) mode: Mode,
    /// Every name that the file has had.
    pub(super) paths: Vec<Arc<str>>,
}

/// The content of a file that survives a power loss.
#[derive(Clone, Debug)]
pub(super) enum DurableContent {
    /// This many leading bytes of the current content, because data was only appended since the last sync.
    Prefix(u64),
    /// The content at the last sync. `min_size` is the smallest size to which the file has been truncated since then.
    Truncated {
        old_content: FileContent,
        min_size: u64,
    },
}

impl Default for DurableContent {
    fn default() -> Self {
        DurableContent::Prefix(0)
    }
}

impl File {
    pub(super) fn new_durable(bytes: Bytes) -> Self {
        let durable = DurableContent::Prefix(bytes.len() as u64);
        File {
            written: FileContent::new(bytes),
            durable,
            mode: Mode::Writable,
            paths: Vec::new(),
        }
    }

    pub(super) fn truncate(&mut self, size: u64) {
        if let DurableContent::Prefix(synced) = self.durable
            && size < synced
        {
            let mut old_content = self.written.clone();
            old_content.truncate(synced);
            self.durable = DurableContent::Truncated {
                old_content,
                min_size: size,
            };
        } else if let DurableContent::Truncated { min_size, .. } = &mut self.durable {
            *min_size = size.min(*min_size);
        }
        self.written.truncate(size);
    }

    /// Whether synced bytes were truncated, and the truncation is not durable yet.
    pub(super) fn is_truncated(&self) -> bool {
        matches!(self.durable, DurableContent::Truncated { .. })
    }

    pub(super) fn sync_truncation(&mut self) {
        if let DurableContent::Truncated { min_size, .. } = self.durable {
            self.durable = DurableContent::Prefix(min_size);
        }
    }

    pub(super) fn sync(&mut self) {
        self.durable = DurableContent::Prefix(self.written.size());
    }

    /// The content after a power loss.
    pub(super) fn durable(&self) -> Bytes {
        match &self.durable {
            DurableContent::Prefix(synced) => self.written.read_at(0, *synced),
            DurableContent::Truncated { old_content, .. } => old_content.read_at(0, u64::MAX),
        }
    }

    /// Whether the whole current content would survive a power loss.
    pub(super) fn is_durable(&self) -> bool {
        match &self.durable {
            DurableContent::Prefix(synced) => *synced == self.written.size(),
            DurableContent::Truncated { old_content, .. } => old_content.starts_with(&self.written),
        }
    }

    /// Discards unsynced data. With `rng` (a torn write), a random part survives: a prefix of the appended bytes, or a truncation and all
    /// later appends. File system metadata is written in order, so a truncation survives only if all directory changes do.
    pub(super) fn lose_unsynced(&mut self, rng: Option<&mut Rng>, dir_changes_survive: bool) {
        match (std::mem::take(&mut self.durable), rng) {
            (DurableContent::Prefix(synced), None) => self.written.truncate(synced),
            (DurableContent::Prefix(synced), Some(rng)) => {
                let appended = self.written.size() - synced;
                self.written.truncate(synced + rng.below(appended + 1));
            }
            (DurableContent::Truncated { old_content, .. }, rng) => {
                let truncation_survives =
                    dir_changes_survive && rng.is_some_and(|rng| rng.chance(1, 2));
                if !truncation_survives {
                    self.written = old_content;
                }
            }
        }
        self.sync();
    }
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum Mode {
    #[default]
    Writable,
    ReadOnly,
}
