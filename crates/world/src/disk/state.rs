use std::fmt;

use determinism::Time;
use disk::Operation;

/// A state of the whole disk. It lasts until somebody changes it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DiskState {
    /// `works`: the disk has none of the other states.
    #[default]
    Works,
    /// `full`: nothing more fits: new files, and appended bytes. Of an append, the first half is still written.
    Full,
    /// `read-only`: the file system is mounted read-only, as Linux does after an error.
    ReadOnly,
    /// `slow 20ms`: every operation takes so long. The thread that waits for it does nothing else.
    Slow(Time),
}

impl DiskState {
    /// Why the disk refuses an operation; `None` if it does not. An append to a full disk is refused by [`crate::SimDisk`]
    /// itself, after a part of it.
    pub(super) fn refuses(self, operation: Operation) -> Option<&'static str> {
        match (self, operation) {
            // The directories of a controller exist after its first start.
            (_, Operation::CreateDirectory) => None,
            (DiskState::Full, Operation::Create) => Some(NO_SPACE),
            (DiskState::ReadOnly, changes) if changes.changes_disk() => {
                Some("read-only file system")
            }
            _ => None,
        }
    }
}

pub(super) const NO_SPACE: &str = "no space left on device";

impl fmt::Display for DiskState {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            DiskState::Full => f.write_str("full"),
            DiskState::ReadOnly => f.write_str("read-only"),
            DiskState::Slow(by) => write!(f, "slow {}", by.with_unit()),
            DiskState::Works => f.write_str("works"),
        }
    }
}
