//! What a broker verifies in a log directory at its next start (`4.4:storage/…/log/LogLoader.java`, `recoverLog`).

use std::collections::BTreeMap;
use std::path::Path;

use disk::regular::{self, MAX_FILE_BYTES};
use files::inspect::in_use::is_locked;
use raft_log::offset_checkpoint::{self, CLEAN_SHUTDOWN_FILE, RECOVERY_POINTS};

/// The state in which a broker has left a log directory.
pub(super) enum LogRecovery {
    /// After a clean shutdown, Kafka verifies nothing.
    None,
    /// The broker is running, and verifying its recent segments would compete with it for the disk.
    Running,
    /// Kafka verifies each partition from the segment with its recovery point on.
    From {
        recovery_points: BTreeMap<String, i64>,
        /// Without a `.lock`, the copy may just lack the shutdown marker.
        has_lock_file: bool,
    },
}

impl LogRecovery {
    pub(super) fn of(dir: &str, is_running: bool) -> Self {
        let file = |name| Path::new(dir).join(name);
        if file(CLEAN_SHUTDOWN_FILE).exists() {
            return Self::None;
        }
        if is_running || is_locked(&file(".lock")) {
            return Self::Running;
        }
        let content = regular::read(&file(RECOVERY_POINTS), MAX_FILE_BYTES).unwrap_or_default();
        let entries = offset_checkpoint::parse(RECOVERY_POINTS, &content).unwrap_or_default();
        Self::From {
            recovery_points: entries.into_iter().collect(),
            has_lock_file: file(".lock").exists(),
        }
    }

    /// The offset from which every batch of a partition is to be read; `None` if the end of each segment suffices.
    pub(super) fn verifies_from(&self, partition: &str) -> Option<i64> {
        match self {
            Self::From {
                recovery_points, ..
            } => Some(recovery_points.get(partition).copied().unwrap_or(0)),
            Self::None | Self::Running => None,
        }
    }

    /// Whether Kafka will rely on the last offset index. Until a clean shutdown trims it, it keeps the entries of truncated batches
    /// (`4.4:storage/…/log/AbstractIndex.java`, `truncateToEntries0`).
    pub(super) fn trusts_index(&self) -> bool {
        match self {
            Self::None => true,
            Self::Running => false,
            Self::From { has_lock_file, .. } => !has_lock_file,
        }
    }
}
