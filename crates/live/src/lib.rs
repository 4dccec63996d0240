//! Runs a controller node on tokio, with real sockets, the real disk and the real clock. It is not for production.
//!
//! This crate only moves bytes and keeps time. The protocol is in [`server`], and the node is the one that the simulator runs.
//!
//! Reading order: [`Options`], [`LiveNode`] (the start and the loop), `sockets`, `network` (which addresses are allowed),
//! `directory` (locking, and detecting a log that Kafka wrote), `properties` (the supported settings), [`recording`].

mod directory;
mod driver;
mod error;
pub mod limits;
mod network;
mod properties;
pub mod recording;
mod sockets;

pub use driver::{LiveNode, Options};
pub use error::LiveError;
pub use properties::IgnoredProperties;
