//! The integration tests. They are one program, because each further one costs a link.
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod activation;
mod admin;
mod bootstrap_source;
mod events;
mod features;
mod golden;
mod registration;
mod revert;
mod support;
