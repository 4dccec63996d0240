//! One replica of the metadata log as a pure state machine. It decides which replica leads and which records are
//! committed.
//!
//! # How KRaft works
//!
//! Time is divided into *epochs*, each with at most one leader. A *voter* that loses contact with its leader stands for election in
//! the next epoch, and since 4.0 first asks for pre-votes. A voter grants one vote per epoch, and only to a candidate whose log is
//! at least as recent as its own. The winner of a majority announces itself with `BeginQuorumEpoch`, and appends a leader change
//! record.
//!
//! Unlike in the Raft paper, followers pull. A `Fetch` names the follower's end offset and last epoch, and so also acknowledges
//! what it has. The leader responds with new batches, with the point at which the logs diverge, or with a snapshot to fetch. The
//! *high watermark* is the offset below which a majority has the log, and the records below it are *committed*. A new leader
//! advances it only once a majority has a record of its own epoch. *Observers*, such as brokers, fetch but do not vote.
//!
//! A *static* quorum has its voters in the configuration. A *dynamic* one (KIP-853, `kraft.version` 1) has them in the log, and
//! changes them one at a time.
//!
//! # This crate
//!
//! [`Replica`] follows Kafka's `KafkaRaftClient` step by step. One call of [`Replica::poll`] does one iteration of
//! Kafka's raft thread, and every random number is generated at the same point as in Kafka. [`releases::RaftRules`]
//! contains the differences between releases.
//!
//! This crate does not access a clock, the network or threads. It treats metadata records only as bytes, and does not
//! know what a controller does with the events of its listeners.
//!
//! Reading order: [`RaftConfig`], [`Endpoints`] and [`VoterSet`]; [`message`]; `role` (the state of each role, with
//! one file for each); `election` and `quorum` (votes and majorities); `history` and `partition_state` (the voters
//! and kraft.version in the log); `accumulator`, `buffer_pool`, `purgatory` and `request_manager` (pending appends,
//! responses and requests); `transition` (changes of the role) and `stored_election` (the part of a role that is
//! stored on disk); [`Replica`] (the reaction to messages and time). [`Draws`] provides random numbers, and [`wire`]
//! encodes messages.
//!
//! The only voter of a static quorum elects itself, and its appends are committed immediately:
//!
//! ```
//! use determinism::{Rng, Time};
//! use disk::MemDisk;
//! use listener::RaftClient;
//! use raft::{Address, Draws, RaftConfig, Replica, Role};
//! use records::metadata::{MetadataRecord, NoOpRecord, VersionedRecord};
//! use records::{NodeId, Uuid};
//! use releases::Release;
//!
//! let mut disk = MemDisk::new();
//! let config = RaftConfig {
//!     static_voters: [(NodeId(1), Address::new("localhost", 9093))].into(),
//!     ..RaftConfig::defaults(NodeId(1), Uuid::from_bytes([7; 16]), "/kafka/__cluster_metadata-0")
//! };
//! let draws = Draws::from_rng(Rng::from_seed(1));
//! let mut replica = Replica::open(config, &Release::V4_4_0.rules(), Time::ZERO, draws, &mut disk)?;
//! assert_eq!((replica.role(), replica.epoch()), (Role::Leader, 1));
//!
//! let record = VersionedRecord::new(0, MetadataRecord::NoOp(NoOpRecord::default()));
//! let last_offset = replica.prepare_append(Time::ZERO, 1, &[record])?;
//! replica.schedule_prepared_append(Time::ZERO)?;
//! while replica.high_watermark() <= Some(last_offset) {
//!     let now = replica.next_poll();
//!     replica.poll(now, &mut disk, None)?;
//! }
//! // Offset 0 holds the leader change record.
//! assert_eq!((last_offset, replica.log_end_offset()), (1, 2));
//! # Ok::<(), Box<dyn std::error::Error>>(())
//! ```

mod accumulator;
mod buffer_pool;
mod config;
mod control_batch;
mod election;
mod fault;
mod history;
mod message_queue;
mod partition_state;
mod purgatory;
mod quorum;
mod replica;
mod request_manager;
mod role;
mod shutdown;
mod stored_election;
mod timer;
mod transition;
mod voter_set;

pub use config::{AutoJoinSetting, RaftConfig, SharedBatches, VoterAbility, WallClock};
pub use determinism::{Draw, Draws};
pub use fault::{Assertion, RaftFault};
pub use message_queue::MessageQueue;
pub use protocol::{Address, Endpoints, ListenerName, SupportedVersionRange, message, wire};
pub use replica::{CreateSnapshotError, Replica, WaitState};
pub use role::Role;
pub use voter_set::{VoterNode, VoterSet};
