//! Runs Raft replicas and quorum controllers step by step. Commands advance the clock and deliver the messages.
//!
//! This module takes the same commands and gives the same responses as the Java harness, which runs real Kafka classes
//! (`oracle/README.md`, "Schedules"). It follows the conventions of the Java harness: a controller handles all its events between two
//! polls of its replica, random numbers come from `java.util.Random`, directory ids are fixed, and a node has neither a metadata loader
//! nor a registration manager.
//!
//! Create a [`Drive`] from a [`Setup`], and execute [`DriveCommand`]s to get [`CommandResponse`]s. The nodes run in a
//! [manually driven world](world::World::manual), in which an [observer](engine::observer::Observer) checks the invariants.

mod after_crash;
mod call;
mod call_recorder;
mod command;
mod directories;
mod driver_node;
mod in_flight;
mod lifecycle;
mod network;
mod polling;
mod refusal;
mod response;
mod run;
pub mod schedule;
mod setup;
mod state;
mod state_machine;

pub use call::{Call, ReadBatch};
pub use command::{
    ClientRequest, ControllerOperation, DriveCommand, DropFilter, LogBytes, MessageSide,
    RestartDirectory, RunPlan, StopCondition,
};
pub use in_flight::{MessagePayload, MessageSummary};
pub use refusal::CommandRefusal;
pub use response::{CommandResponse, CommandResult, SentMessage};
pub use scenario::action::QuorumKind;
pub use setup::{ListenerKind, Setup, StartKind, Trace};
pub use state::{ControllerState, NodeState, OperationOutcome, RandomPurpose, ReplicaState};
pub use state_machine::Drive;
