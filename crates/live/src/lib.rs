//! Runs a controller node on tokio, with real sockets, the real disk and the real clock. It is not for production.
//!
//! The driver provides only I/O and timers. The protocol is in [`server`], and the node is the one that the simulator runs.
//!
//! Reading order: [`Options`], [`LiveNode`] (startup and the event loop), `sockets`, `network` (which addresses are allowed),
//! `directory` (locking, and detecting a log that Kafka wrote), `properties` (the supported settings), [`recording`].
#![allow(
    clippy::disallowed_types,
    clippy::disallowed_methods,
    reason = "the driver has real files, sockets and clocks"
)]

mod directory;
mod driver;
mod error;
pub mod limits;
mod network;
mod properties;
pub mod recording;
#[deny(clippy::disallowed_types, clippy::disallowed_methods)]
pub mod server;
mod sockets;

pub use driver::{LiveNode, Options};
pub use error::LiveError;
pub use properties::IgnoredProperties;
