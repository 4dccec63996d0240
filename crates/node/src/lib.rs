//! One server process: a controller, a broker or both. It consists of the disk, raft, the metadata loader, the quorum controller,
//! the controller registration and the [`Broker`], and starts them in Kafka's order.
//!
//! A Kafka server first checks its directories, and then opens the metadata log. Its parts run on separate threads: raft replicates
//! the log, the loader turns committed records into images, the controller handles requests, and other threads register the node
//! and write snapshots. Here an *event* is the work of one thread between two waits. The caller decides which thread runs next, so
//! every interleaving that it chooses can be repeated.
//!
//! This crate does not depend on the network or the simulation. It receives time, disk and random numbers as
//! arguments, and returns messages as values.
//!
//! Start with [`AnyNode`], through which a caller drives a process. [`Node::start`] creates a simulated process from a
//! [`NodeConfig`]. The process runs one event of a [`Thread`] at a time, exchanges [`Payload`]s, and exits with a [`Termination`].
//! [`NodeView`] and [`RaftObserver`] expose its state and its raft calls. The `external` module runs real Kafka classes instead.
//!
//! A single controller, from its formatted directory to its activation:
//!
//! ```
//! use std::sync::Arc;
//!
//! use bytes::Bytes;
//! use determinism::{Rng, Time};
//! use disk::{Disk, MemDisk};
//! use node::{Components, Node, NodeRng, NodeConfig, NodeStart, RaftEvent, Thread};
//! use raft::WallClock;
//! use config::ServerConfig;
//! use records::NodeId;
//! use releases::Release;
//!
//! let mut disk = MemDisk::new();
//! disk.create_dir_all("/kafka")?;
//! let properties = Bytes::from_static(b"version=1\ncluster.id=example\nnode.id=1\n");
//! disk.create("/kafka/meta.properties")?;
//! disk.append("/kafka/meta.properties", &properties)?;
//! let config = NodeConfig::new(ServerConfig::parse(&Release::V4_4_0.rules(), [
//!     ("process.roles", "controller"),
//!     ("node.id", "1"),
//!     ("controller.quorum.voters", "1@localhost:9093"),
//!     ("controller.listener.names", "CONTROLLER"),
//!     ("listeners", "CONTROLLER://localhost:9093"),
//!     ("log.dirs", "/kafka"),
//! ])?);
//! let start = NodeStart {
//!     config: Arc::new(config),
//!     rules: Arc::new(Release::V4_4_0.rules()),
//!     components: Components::Server,
//!     rng: NodeRng::from_rng(Rng::from_seed(1)),
//!     wall_clock: WallClock::starting_at(1_700_000_000_000),
//! };
//! let mut node = Node::start(start, Time::ZERO, &mut disk).expect("the directory is formatted");
//! while node.activations().is_empty() {
//!     let due = Thread::ALL.into_iter().min_by_key(|thread| node.next_at(*thread));
//!     let thread = due.expect("a process has threads");
//!     node.run(thread, RaftEvent::BetweenWaits, node.next_at(thread), &mut disk, &mut ()).expect("no fault is injected");
//! }
//! assert!(node.is_active());
//! assert_eq!(node.activations()[0].epoch, 1);
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod any_node;
mod broker;
mod callback;
mod channel;
mod components;
mod config;
mod controller_channel;
mod directories;
#[cfg(test)]
mod directories_tests;
mod exception;
mod exit_reason;
#[doc(hidden)]
pub mod external;
mod handled_request;
mod inputs;
mod legacy_file;
mod metadata;
mod node;
mod node_view;
mod raft_observer;
mod registrar;
mod requester;
mod rng;
mod running_state;
mod snapshots;
mod start;
mod termination;
mod thread;
mod view;

#[doc(hidden)]
pub use any_node::AnyNode;
pub use broker::{Broker, BrokerFault, BrokerState, IsrExpansions};
pub use callback::{Callback, Listener};
pub use channel::Channel;
pub use components::Components;
pub use config::{AddressMatch, AdvertisedRouting, NodeConfig};
pub use directories::DirectoryRefusal;
pub use exit_reason::ExitReason;
pub use handled_request::HandledRequest;
pub use node::{Lifecycle, Node, RaftEvent};
pub use node_view::{LoaderView, NodeView};
pub use protocol::payload::{
    Connection, Destination, FinalizedFeatures, Payload, RequestId, Sender, Versions, error_code,
};
pub use quorum_controller::{ProcessedRequest, advertised_features as broker_features};
pub use raft_observer::{RaftCall, RaftObserver};
pub use registrar::RegistrationState;
pub use rng::NodeRng;
pub use running_state::RunningState;
pub use start::{
    NodeStart, StartError, StartRefusal, bootstrap_metadata, controller_config, raft_config,
};
pub use termination::Termination;
pub use thread::Thread;
