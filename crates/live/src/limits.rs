//! The limits of a live node. `docs/limits.md` lists them.

use std::time::Duration;

/// The size of one request, without its size field. A larger one closes its connection.
pub const MAX_REQUEST_BYTES: usize = 4 << 20;
/// The size of one response from another node, which may hold the largest batch or a part of a snapshot.
pub const MAX_RESPONSE_BYTES: usize = 100 << 20;
/// The number of incoming connections. Further connections are closed at once.
pub const MAX_CONNECTIONS: usize = 256;
/// The time for receiving one request and sending its response, as Kafka's `connections.max.idle.ms`.
pub const MAX_IDLE: Duration = Duration::from_mins(10);
/// The total size of the files that are copied into a recording at startup.
pub const MAX_RECORDED_FILE_BYTES: u64 = 256 << 20;
