//! Detects whether a broker shut down cleanly. After an unclean shutdown, the controller takes it out of the eligible leader replicas.

use disk::path;
use raft_log::offset_checkpoint::{CLEAN_SHUTDOWN_FILE, HIGH_WATERMARKS, clean_shutdown_epoch};
use world::SimDisk;

use crate::plan::PlannedNode;
use crate::stored::folders_in;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Shutdown {
    Clean,
    /// A directory was added after a clean shutdown. The others are up to date, but Kafka wants the marker in every directory.
    BeforeNewDirectory,
    /// The broker was still running or was killed.
    Unclean,
    /// A directory has the marker of an earlier process than the one that registered last.
    Earlier,
    /// The copied directories may omit the clean shutdown marker. The value is the broker epoch that the marker would contain.
    Unknown(i64),
}

impl Shutdown {
    /// Reads the shutdown markers. `epoch` is the last registered broker epoch, and `is_complete` means that the copy omits no file.
    pub(super) fn of(node: &PlannedNode, epoch: i64, is_complete: bool) -> Self {
        if has_clean_shutdown_marker(&node.disk, &node.server().log_dirs, epoch) {
            return Shutdown::Clean;
        }
        let dirs = || node.server().log_dirs.iter();
        let has_file = |dir: &str, name| node.disk.has_entry(&path::join(dir, name));
        // A checkpoint shows that the broker has run, and a missing `.lock` is consistent with a clean shutdown, which deletes it.
        let may_omit_marker = |dir: &String| {
            has_file(dir, HIGH_WATERMARKS)
                && !has_file(dir, ".lock")
                && !has_file(dir, CLEAN_SHUTDOWN_FILE)
        };
        let is_used = |dir: &&String| {
            let mut folders = folders_in(&node.disk, dir).into_iter();
            has_file(dir, HIGH_WATERMARKS)
                || has_file(dir, CLEAN_SHUTDOWN_FILE)
                || folders.any(|name| !world::is_metadata_log(&name))
        };
        let used: Vec<String> = dirs().filter(is_used).cloned().collect();
        if !used.is_empty() && has_clean_shutdown_marker(&node.disk, &used, epoch) {
            Shutdown::BeforeNewDirectory
        } else if dirs().any(|dir| {
            epoch_in_marker(&node.disk, dir).is_some_and(|old| (0..epoch).contains(&old))
        }) {
            Shutdown::Earlier
        } else if !is_complete && dirs().all(may_omit_marker) {
            Shutdown::Unknown(epoch)
        } else {
            Shutdown::Unclean
        }
    }

    /// Whether the markers show that nothing was written to the replicas later.
    pub(super) fn is_final(self) -> bool {
        matches!(self, Shutdown::Clean | Shutdown::BeforeNewDirectory)
    }

    /// Whether the broker would register as after an unclean shutdown.
    pub(super) fn is_unclean(self) -> bool {
        !matches!(self, Shutdown::Clean | Shutdown::Unknown(_))
    }

    pub(super) fn is_unknown(self) -> bool {
        matches!(self, Shutdown::Unknown(_))
    }
}

/// Whether all `dirs` show that the process with this broker epoch was shut down cleanly.
pub(crate) fn has_clean_shutdown_marker(disk: &SimDisk, dirs: &[String], epoch: i64) -> bool {
    dirs.iter()
        .all(|dir| epoch_in_marker(disk, dir) == Some(epoch))
}

fn epoch_in_marker(disk: &SimDisk, dir: &str) -> Option<i64> {
    clean_shutdown_epoch(&disk.peek(&path::join(dir, CLEAN_SHUTDOWN_FILE))?)
}
