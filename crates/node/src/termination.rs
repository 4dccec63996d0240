use std::fmt;

use crate::Thread;

/// Why a process has terminated.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Termination {
    /// The process halted itself after a fatal fault.
    Fault { thread: Thread, reason: String },
    /// A thread entered an infinite loop, in which real Kafka would hang. The simulated process
    /// terminates, and other nodes lose their connections to it.
    Hangs { thread: Thread, reason: String },
    /// An injected crash killed the process during a disk operation.
    CrashedAtDisk,
    /// The process stopped cleanly, on request.
    Stopped,
}

impl fmt::Display for Termination {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Termination::Fault { thread, reason } => {
                write!(f, "fatal fault in the {} thread: {reason}", thread.name())
            }
            Termination::Hangs { thread, reason } => {
                write!(f, "endless loop in the {} thread: {reason}", thread.name())
            }
            Termination::CrashedAtDisk => f.write_str("crashed at a disk operation"),
            Termination::Stopped => f.write_str("stopped"),
        }
    }
}
