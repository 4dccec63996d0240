//! The roles that a process can have.

/// A value of `process.roles`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProcessRole {
    /// The process stores partitions.
    Broker,
    /// The process can be a voter of the quorum.
    Controller,
}
