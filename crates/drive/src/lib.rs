//! Controls replicas and controllers step by step. Commands advance the clock and deliver the messages.
//!
//! This module takes the same commands as the driver of Kafka's own classes, and gives the same answers
//! (`oracle/README.md`, "Schedules"). It also contains the arbitrary choices of that driver, so that the other
//! components do not need them. A controller handles all its events between two polls of its replica. Random numbers
//! come from `java.util.Random` with the driver's seeds. The directory ids are fixed. Each replica has only a
//! controller, and neither a metadata loader nor a registration.
//!
//! The processes, disks and connections belong to a [world by hand](world::World::manual) with an
//! [observer](engine::observer::Observer).
//!
//! Reading order: [`Setup`] (the nodes), [`DriveCommand`] (the commands), [`CommandAnswer`] (the answers, with
//! [`NodeState`] and [`Call`]), [`Drive`] (the driver), `driver_node` (the driver's data about one node), `lives` (starts
//! and ends of processes), `turns` (one step of a node), `watching` (the calls between a replica and its controller),
//! `afterlife` (a controller after the end of its process), `flight` and `network` (undelivered messages), `run` (the
//! simple scheduler), `directories` (formatting).

mod afterlife;
mod answer;
mod call;
mod command;
mod directories;
mod drive;
mod driver_node;
mod flight;
mod lives;
mod network;
mod refusal;
mod run;
#[cfg(feature = "schedule")]
pub mod schedule;
mod setup;
mod state;
mod turns;
mod watching;

pub use answer::{AnswerDetail, CommandAnswer, Sent};
pub use call::{Call, ReadBatch};
pub use command::{
    Ask, ControllerOperation, DriveCommand, DropCommand, LogBytes, MessageSide, Remainder, RunPlan,
    Until,
};
pub use drive::Drive;
pub use flight::{Brief, FlightPayload};
pub use refusal::CommandRefusal;
pub use scenario::action::QuorumKind;
pub use setup::{ListenerKind, Setup, StartKind, Trace};
pub use state::{ControllerState, NodeState, OperationOutcome, Purpose, ReplicaStanding};
