//! The interface between raft and its clients: the events that a client receives, and the calls that it can make.
//!
//! In Kafka, the controller and the metadata loader each register a `RaftClient.Listener`. Raft gives each of them the committed
//! batches in order, a snapshot where the log no longer reaches back far enough, and the changes of the leader. A listener learns
//! that its own node leads only after it has received all records of earlier epochs. That is why a controller can become active at
//! that event without missing a record.
//!
//! This crate does not know how raft elects and replicates, or what a controller does with its events. It defines the
//! interface between both, and checks that both follow its contract.
//!
//! Reading order: [`Event`] (the callbacks), [`LeaderAndEpoch`], [`Dispatcher`] (queues the events of one listener), [`Contract`] (checks a
//! sequence of events against the contract), [`RaftClient`] (the calls that a listener can make).
//!
//! ```
//! use listener::{Dispatcher, Event, LeaderAndEpoch};
//! use records::NodeId;
//!
//! let mut dispatcher = Dispatcher::new(NodeId(1));
//! dispatcher.leader_changed(LeaderAndEpoch::new(Some(NodeId(2)), 7));
//! assert_eq!(dispatcher.poll(), Some(Event::LeaderChange(LeaderAndEpoch::new(Some(NodeId(2)), 7))));
//! // The same leader is not announced twice.
//! dispatcher.leader_changed(LeaderAndEpoch::new(Some(NodeId(2)), 7));
//! assert_eq!(dispatcher.poll(), None);
//! ```

mod contract;
mod dispatcher;
mod event;
mod leader_and_epoch;
mod raft_client;

pub use contract::{Contract, ContractViolation, Sequence};
pub use dispatcher::{Dispatcher, ReadMode};
pub use event::{CommitSource, CommittedBatches, Event, ListenerId, SnapshotReader};
pub use leader_and_epoch::LeaderAndEpoch;
pub use raft_client::{AppendError, RaftClient, ResignError, UpgradeError, UpgradeMode};
