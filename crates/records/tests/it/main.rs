//! The integration tests, in a single binary to save link time.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod common;
mod feature_tables;
mod golden_bytes;
mod record_tables;
mod recorded;
mod round_trips;
mod visiting;
