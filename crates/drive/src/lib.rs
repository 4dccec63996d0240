//! Controls replicas and controllers step by step. Commands advance the clock and deliver the messages.
//!
//! This module takes the same commands as our Java test driver, which runs real Kafka classes, and gives the same responses
//! (`oracle/README.md`, "Schedules"). It also contains the conventions of that driver, so that the other
//! components do not need them. A controller handles all its events between two polls of its replica. Random numbers
//! come from `java.util.Random` with the driver's seeds. The directory ids are fixed. Each replica has only a
//! controller, and neither a metadata loader nor a registration.
//!
//! The processes, disks and connections belong to a [manually driven world](world::World::manual) with an
//! [observer](engine::observer::Observer).
//!
//! Reading order: [`Setup`] (the nodes), [`DriveCommand`] (the commands), [`CommandResponse`] (the responses, with [`NodeState`] and
//! [`Call`]), [`Drive`] (the driver), `driver_node` (the driver's data about one node), `lifecycle` (starts and crashes of processes),
//! `polling` (one step of a node), `call_recorder` (the calls between a replica and its controller), `after_crash` (a controller after
//! its process has crashed), `flight` and `network` (undelivered messages), `run` (the simple scheduler), `directories` (formatting).

mod after_crash;
mod answer;
mod call;
mod call_recorder;
mod command;
mod compat;
mod directories;
mod drive;
mod driver_node;
mod flight;
mod lifecycle;
mod network;
mod polling;
mod refusal;
mod run;
#[cfg(feature = "schedule")]
pub mod schedule;
mod setup;
mod state;

pub use answer::{CommandResponse, CommandResult, Sent};
pub use call::{Call, ReadBatch};
pub use command::{
    ClientRequest, ControllerOperation, DriveCommand, DropCommand, LogBytes, MessageSide,
    RestartDirectory, RunPlan, Until,
};
pub use drive::Drive;
pub use flight::{FlightPayload, MessageSummary};
pub use refusal::CommandRefusal;
pub use scenario::action::QuorumKind;
pub use setup::{ListenerKind, Setup, StartKind, Trace};
pub use state::{ControllerState, NodeState, OperationOutcome, Purpose, ReplicaState};

#[doc(hidden)]
pub use crate::compat::{AnswerDetail, Ask, Brief, CommandAnswer, Remainder, ReplicaStanding};
