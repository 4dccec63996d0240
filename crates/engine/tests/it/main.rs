//! The integration tests. They share one binary to save link time.
#![allow(
    clippy::disallowed_methods,
    reason = "these tests read the internals of modelled nodes"
)]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod environment;
mod fetch_snapshot;
mod history;
mod worlds;
