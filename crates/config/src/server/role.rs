//! The values of `process.roles`.

/// A role of a process in the cluster.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ProcessRole {
    /// The process stores partitions.
    Broker,
    /// The process can be a voter of the quorum.
    Controller,
}
