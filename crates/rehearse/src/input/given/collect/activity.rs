//! Detects whether a running server uses a node's log directories, without ever acquiring the server's file lock.

use std::fs;
use std::path::Path;
use std::time::{Duration, SystemTime};

use files::inspect::in_use::is_locked;
use raft_log::log::METADATA_LOG_DIR_NAME;

/// How long to wait for a log write: three times the default `metadata.max.idle.interval.ms`.
const MAX_WAIT: Duration = Duration::from_millis(1500);

/// The evidence, at one moment, that a server is running.
pub(super) struct Activity {
    /// A server creates `.lock` at startup, and removes it at a clean shutdown.
    pub(super) has_lock_file: bool,
    is_locked: bool,
    last_write: Option<SystemTime>,
}

impl Activity {
    pub(super) fn sample(dirs: &[String]) -> Self {
        let locks = || dirs.iter().map(|dir| Path::new(dir).join(".lock"));
        let logs = dirs
            .iter()
            .flat_map(|dir| fs::read_dir(Path::new(dir).join(METADATA_LOG_DIR_NAME)));
        Activity {
            has_lock_file: locks().any(|lock| lock.exists()),
            is_locked: locks().any(|lock| is_locked(&lock)),
            last_write: logs
                .flatten()
                .filter_map(|file| file.ok()?.metadata().ok()?.modified().ok())
                .max(),
        }
    }

    /// Whether a server has run since this sample. Log writes count too, because locks held in another container are not visible.
    /// If there is a `.lock` file but no other evidence, blocks for up to `MAX_WAIT` to give the server time to write.
    pub(super) fn has_run_since(&self, dirs: &[String]) -> bool {
        let has_run = || {
            let now = Activity::sample(dirs);
            self.is_locked || now.is_locked || now.last_write != self.last_write
        };
        if let Some(last_write) = self.last_write.filter(|_| self.has_lock_file && !has_run()) {
            std::thread::sleep(MAX_WAIT.saturating_sub(last_write.elapsed().unwrap_or_default()));
        }
        has_run()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_log_write_counts_as_activity_without_a_visible_lock() {
        let temp = tempfile::tempdir().unwrap();
        let dirs = [temp.path().display().to_string()];
        let log = temp.path().join(METADATA_LOG_DIR_NAME);
        fs::create_dir(&log).unwrap();
        fs::write(temp.path().join(".lock"), "").unwrap();
        fs::File::create(log.join("0.log"))
            .unwrap()
            .set_modified(SystemTime::UNIX_EPOCH)
            .unwrap();
        let before = Activity::sample(&dirs);
        assert!(!before.has_run_since(&dirs));
        fs::write(log.join("0.log"), "batch").unwrap();
        assert!(before.has_run_since(&dirs));
    }
}
