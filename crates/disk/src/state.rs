use std::fmt;

use determinism::Time;

/// A state of the whole disk. It lasts until somebody changes it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum DiskState {
    /// `works`: the disk has none of the other states.
    #[default]
    Works,
    /// `full`: creating files and appending fail. A failed append still writes its first half.
    Full,
    /// `read-only`: the file system is mounted read-only, as Linux does after an error.
    ReadOnly,
    /// `slow 20ms`: every operation blocks its thread for this duration.
    Slow(Time),
}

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
