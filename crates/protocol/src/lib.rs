//! The RPCs between the nodes of a KRaft cluster and its clients: typed messages, versions, codecs and frames. It does no I/O.
//!
//! Kafka's protocol consists of requests and responses over TCP. A *frame* is a length, a header and a body. The header of a
//! request names the API and its version, which together decide the fields of the body. Each side supports a range of versions,
//! which a client learns from `ApiVersions`, so that different releases can work together during an upgrade. Each message is
//! described once, with the versions of its fields, and its codec is generated from that.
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
