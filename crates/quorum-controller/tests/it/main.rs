//! The integration tests, in a single binary to save link time.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod activation;
mod admin;
mod bootstrap_source;
mod events;
#[path = "../../../image/tests/it/fake_raft.rs"]
mod fake_raft;
mod features;
mod golden;
mod registration;
mod revert;
mod support;
