//! What names one connection, what it carries besides messages, and how it ends.

use crate::Direction;

/// One connection of a network client.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Socket {
    pub(crate) client: u32,
    /// It counts the client's connections.
    pub(crate) number: u32,
    /// From the client to the server.
    pub(crate) direction: Direction,
    /// The process that has accepted it, by the number of its start.
    pub(crate) server: u32,
}

/// What a connection carries besides the messages of processes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Signal {
    Accepted,
    /// The network client's own `ApiVersions` request. Only a process that runs can answer it.
    VersionsRequest,
    VersionsResponse,
    /// The server has closed the connection, does not know it, or does not listen.
    Reset,
}

/// Why a connection has ended, or has not come about.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Disconnection {
    /// Its address leads to no host.
    Unresolved,
    /// Nothing listens on its port.
    Refused,
    Reset,
    /// Its handshake or its request has timed out.
    TimedOut,
}
