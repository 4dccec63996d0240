//! The integration tests, in a single binary to save link time.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod brokers;
mod fake_raft;
mod image;
mod loader;
mod snapshot_generator;
