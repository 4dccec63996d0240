use crate::Thread;

/// Why a process has terminated.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum Termination {
    /// The process halted itself after a fatal fault.
    #[error("fatal fault in the {} thread: {reason}", thread.name())]
    Fault { thread: Thread, reason: String },
    /// A thread entered an infinite loop, in which real Kafka would hang. The simulated process
    /// terminates, and other nodes lose their connections to it.
    #[error("endless loop in the {} thread: {reason}", thread.name())]
    Hangs { thread: Thread, reason: String },
    /// An injected crash killed the process during a disk operation.
    #[error("crashed at a disk operation")]
    CrashedAtDisk,
    /// The process stopped cleanly, on request.
    #[error("stopped")]
    Stopped,
}
