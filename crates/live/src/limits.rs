//! The resource limits of `kraftsim live`.

use std::time::Duration;

/// Maximum size of a request, without its size field. A larger request closes its connection.
pub const MAX_REQUEST_BYTES: usize = 4 << 20;
/// Maximum size of a response from another node, which may hold the largest batch or a part of a snapshot.
pub const MAX_RESPONSE_BYTES: usize = 100 << 20;
/// Maximum number of incoming connections. Further connections are closed at once.
pub const MAX_CONNECTIONS: usize = 256;
/// Maximum time to receive one request and send its response, like Kafka's `connections.max.idle.ms`.
pub const MAX_IDLE: Duration = Duration::from_mins(10);
/// Maximum total size of the files that are copied into a recording at startup.
pub const MAX_RECORDED_FILE_BYTES: u64 = 256 << 20;
