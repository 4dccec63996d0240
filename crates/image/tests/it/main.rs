//! The integration tests. They are one program, because each further one costs a link.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod brokers;
mod image;
mod loader;
mod snapshot_generator;
mod support;
