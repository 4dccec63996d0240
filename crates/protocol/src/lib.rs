//! The RPCs between the nodes of a KRaft cluster and its clients: typed messages, versions, codecs and frames. It does no I/O.
//!
//! Reading order: [`message`] (the messages of Raft), [`controller`] (requests to the active controller and their results) with
//! [`wire::controller_rpc`] (their wire schemas), [`wire`] (bytes, versions, headers and frames), [`payload`] (typed
//! messages between processes), [`transit`] (conversion between payloads and frames).

pub mod api_error;
pub mod controller;
pub mod delivery;
mod endpoints;
pub mod message;
mod message_digest;
pub mod payload;
pub mod transit;
pub mod wire;

pub use endpoints::{Address, Endpoints, ListenerName, SupportedVersionRange};
