//! The integration tests. They are one program, because each further one costs a link.
#![allow(
    clippy::disallowed_methods,
    reason = "these tests read the internals of modelled nodes"
)]
#![allow(clippy::unwrap_used, reason = "a test fails by panicking")]

mod fetch_snapshot;
mod history;
mod world;
