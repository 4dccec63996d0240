//! Delayed deletion of files: a file is first renamed to `.deleted`, and removed later.

use disk::{Disk, DiskError, path};

use crate::file::remove_if_exists;

/// Suffix of a file that will be removed.
pub(super) const DELETED_SUFFIX: &str = ".deleted";

/// The files that will be removed, with the time for each of them.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Deletions {
    waiting: Vec<Waiting>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct Waiting {
    due_ms: i64,
    path: String,
}

impl Deletions {
    /// Like [`Self::mark`], but a missing file is not an error.
    pub(super) fn mark_if_exists(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        names: (&str, &str),
        due_ms: i64,
    ) -> Result<(), DiskError> {
        match self.mark(disk, dir, names, due_ms) {
            Err(DiskError::NotFound { .. }) => Ok(()),
            outcome => outcome,
        }
    }

    /// Renames `name` in `dir` to `deleted_name`, and removes it at `due_ms`.
    pub(super) fn mark(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        (name, deleted_name): (&str, &str),
        due_ms: i64,
    ) -> Result<(), DiskError> {
        let to = path::join(dir, deleted_name);
        disk.rename(&path::join(dir, name), &to)?;
        self.waiting.push(Waiting { due_ms, path: to });
        Ok(())
    }

    /// Shifts all deletion deadlines, after a jump of the wall clock.
    pub(super) fn move_by(&mut self, ms: i64) {
        for waiting in &mut self.waiting {
            waiting.due_ms = waiting.due_ms.saturating_add(ms);
        }
    }

    /// The time at which the next file must be removed.
    pub(super) fn next_ms(&self) -> Option<i64> {
        self.waiting.iter().map(|waiting| waiting.due_ms).min()
    }

    /// Removes all files that are due.
    pub(super) fn run(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), DiskError> {
        if self.next_ms().is_none_or(|next_ms| next_ms > now_ms) {
            return Ok(());
        }
        let (due, later) = std::mem::take(&mut self.waiting)
            .into_iter()
            .partition(|w| w.due_ms <= now_ms);
        self.waiting = later;
        let due: Vec<Waiting> = due;
        due.iter()
            .try_for_each(|waiting| remove_if_exists(disk, &waiting.path))
    }
}
