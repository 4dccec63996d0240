//! Deprecated aliases, kept for compatibility with earlier releases.

use determinism::Time;

use crate::limits;

#[deprecated = "use `MAX_NODES`"]
pub const MOST_NODES: usize = limits::MAX_NODES;
#[deprecated = "use `MAX_LINE_BYTES`"]
pub const MOST_LINE_BYTES: usize = limits::MAX_LINE_BYTES;
#[deprecated = "use `MAX_DEPTH`"]
pub const MOST_DEPTH: usize = limits::MAX_DEPTH;
#[deprecated = "use `MAX_COMMANDS`"]
pub const MOST_COMMANDS: u64 = limits::MAX_COMMANDS;
#[deprecated = "use `MAX_WAITING`"]
pub const MOST_WAITING: usize = limits::MAX_WAITING;
#[deprecated = "use `MAX_TIME`"]
pub const MOST_TIME: Time = limits::MAX_TIME;
#[deprecated = "use `MAX_EVENTS`"]
pub const MOST_EVENTS: u64 = limits::MAX_EVENTS;
#[deprecated = "use `MAX_TRACE_EVENTS`"]
pub const MOST_SIGHTS: u64 = limits::MAX_TRACE_EVENTS;
#[deprecated = "use `MAX_PRINTED_BYTES`"]
pub const MOST_PRINTED_BYTES: usize = limits::MAX_PRINTED_BYTES;
