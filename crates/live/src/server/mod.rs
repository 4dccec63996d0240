//! A controller [`node::Node`] behind Kafka's wire protocol. It does what Kafka's `ControllerApis` and `NetworkClient` do around
//! raft and the quorum controller, and no I/O: a driver passes in frames and the time, and gets frames back.
//!
//! Reading order: [`Input`] and [`Output`], [`Server`], `apis` (supported versions), `requests` (incoming requests),
//! `lenient` and `checks` (request normalization and validation), `cluster` (`DescribeCluster`),
//! `envelope` (requests that a broker forwards), `client` (outgoing requests).

mod apis;
mod checks;
mod client;
mod cluster;
mod envelope;
mod io;
mod lenient;
mod requests;
mod state;

pub use apis::served_apis;
pub use io::{Input, Output, Rejection, Step, Traffic};
pub use state::Server;
