use super::file::FileId;

/// The latest operations that only appended to one file, or synced it. Operations have the numbers of
/// [`SimDisk::operations`](crate::SimDisk::operations).
#[derive(Clone, Debug, Default)]
pub(super) struct Appends {
    file: FileId,
    from: u64,
    end: u64,
}

impl Appends {
    /// The last of this many operations appended to this file, or synced it.
    pub(super) fn note(&mut self, file: FileId, operations: u64) {
        if (file, operations) != (self.file, self.end + 1) {
            (self.file, self.from) = (file, self.from.max(operations - 1));
        }
        self.end = operations;
    }

    /// Something else changed after this many operations, without an operation of its own.
    pub(super) fn interrupt(&mut self, operations: u64) {
        self.from = operations + 1;
    }

    /// The file, if nothing else changed between these two numbers of operations.
    pub(super) fn file_between(&self, since: u64, now: u64) -> Option<FileId> {
        (self.from <= since && self.end == now).then_some(self.file)
    }
}
