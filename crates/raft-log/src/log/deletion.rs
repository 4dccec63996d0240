//! Delayed deletion of files: a file is first renamed to `.deleted`, and removed later.

use disk::{Disk, DiskError, path};

use crate::file::remove_if_exists;

pub(super) const DELETED_SUFFIX: &str = ".deleted";

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Deletions {
    files: Vec<PendingDeletion>,
}

#[derive(Clone, Debug, PartialEq, Eq)]
struct PendingDeletion {
    due_ms: i64,
    path: String,
}

impl Deletions {
    /// Like [`Self::schedule`], but a missing file is not an error.
    pub(super) fn schedule_if_exists(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        names: (&str, &str),
        due_ms: i64,
    ) -> Result<(), DiskError> {
        match self.schedule(disk, dir, names, due_ms) {
            Err(DiskError::NotFound { .. }) => Ok(()),
            result => result,
        }
    }

    /// Renames `name` in `dir` to `deleted_name`, and schedules its removal for `due_ms`.
    pub(super) fn schedule(
        &mut self,
        disk: &mut dyn Disk,
        dir: &str,
        (name, deleted_name): (&str, &str),
        due_ms: i64,
    ) -> Result<(), DiskError> {
        let to = path::join(dir, deleted_name);
        disk.rename(&path::join(dir, name), &to)?;
        self.files.push(PendingDeletion { due_ms, path: to });
        Ok(())
    }

    pub(super) fn shift_deadlines(&mut self, by_ms: i64) {
        for file in &mut self.files {
            file.due_ms = file.due_ms.saturating_add(by_ms);
        }
    }

    pub(super) fn next_deadline_ms(&self) -> Option<i64> {
        self.files.iter().map(|file| file.due_ms).min()
    }

    pub(super) fn remove_due(&mut self, disk: &mut dyn Disk, now_ms: i64) -> Result<(), DiskError> {
        let is_due = |file: &mut PendingDeletion| file.due_ms <= now_ms;
        let due_files: Vec<_> = self.files.extract_if(.., is_due).collect();
        due_files
            .iter()
            .try_for_each(|file| remove_if_exists(disk, &file.path))
    }
}
