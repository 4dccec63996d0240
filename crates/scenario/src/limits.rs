//! The maximum size of a scenario. If a limit is exceeded, the error names it.

use determinism::Time;

pub const MAX_NODES: usize = 64;
pub const MAX_LINE_BYTES: usize = 64 << 10;
/// Maximum depth of nested commands: `repeat` in `repeat`, and a command after `at` or `when`.
pub const MAX_DEPTH: usize = 16;
/// Maximum number of executed commands. The commands in a `repeat` count once for each repetition.
pub const MAX_COMMANDS: u64 = 100_000;
/// Maximum number of `at`, `when` and `never` commands that are waiting for their time or condition at once.
pub const MAX_WAITING: usize = 10_000;
/// Maximum simulated time: 14 days, twice the default retention time of Kafka's metadata log.
pub const MAX_TIME: Time = Time::from_secs(14 * 24 * 3600);
/// Maximum number of simulation events in one scenario. Three idle controllers produce about 50 million in 14 days.
pub const MAX_EVENTS: u64 = 60_000_000;
/// Maximum number of messages and disk operations in a trace.
pub const MAX_TRACE_EVENTS: u64 = 2_000_000;
/// Maximum output of all commands together, in bytes: 64 MiB.
pub const MAX_PRINTED_BYTES: usize = 64 << 20;

/// Maximum number of combinations of the values of parameters.
pub const MAX_COMBINATIONS: usize = 1_000;

/// The version of the language.
pub const VERSION: u32 = 6;
