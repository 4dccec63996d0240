use std::fmt;

use determinism::Time;

/// The fault mode of a simulated disk. A mode stays in effect until another one is set.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub enum DiskState {
    /// Healthy (`works` in scenario files).
    #[default]
    Healthy,
    /// `full`: creating files and appending fail. A failed append still writes its first half. Emptying a file makes room.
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
            DiskState::Slow(latency) => write!(f, "slow {}", latency.format_with_unit()),
            DiskState::Healthy => f.write_str("works"),
        }
    }
}
