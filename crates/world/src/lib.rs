//! The simulated world: machines, their network, and the order of events.
//!
//! Reading order: [`World`], [`Machine`] (a disk, a clock, a process), `process` (starting and ending processes), `clock` (wrong
//! clocks),
//! `administrator` (requests from outside), `schedule` (the order of events), `sending` (the receivers of messages),
//! `admission` (authentication and authorization),
//! `by_hand` (a world that its caller schedules), `letter` (an undelivered message: [`Letter`]), `wire` (encoded
//! messages), `event` (the events of the scheduler), `alarms` (the times at which threads have work), `in_flight` (requests that wait for a response), `slab` (the
//! memory for messages), `sight` (recorded messages and disk operations).

mod administrator;
mod admission;
mod alarms;
mod asking;
mod by_hand;
mod clock;
mod disk;
mod event;
mod in_flight;
mod letter;
mod lost_request;
mod machine;
mod network;
mod network_client;
mod process;
mod schedule;
mod sending;
mod sight;
mod slab;
mod wire;
#[expect(
    clippy::module_inception,
    reason = "the main type's file bears its name"
)]
mod world;

pub use self::disk::{DiskFault, DiskState, FaultEffect, FileSight, NamePattern, SimDisk};
pub use administrator::{ADMINISTRATOR, AdministratorAnswer, Question};
pub use letter::Letter;
pub use machine::{Down, EPOCH_MS, Machine};
pub use network::{Direction, Fate, LinkState, MessageFate, MessageRule, Network, Resolved};
pub use process::STOP_LIMIT;
pub use schedule::SCOPE_TARGET;
pub use sight::{Detail, Sight};
pub use wire::Wire;
pub use world::World;
