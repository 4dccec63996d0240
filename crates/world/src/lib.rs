//! The simulated world: machines with their disks, clocks and processes, the network, and the order of events.
//!
//! This is a discrete-event simulation. Nothing runs concurrently, and time jumps from one event to the next: a message arrives, or
//! a thread of a process takes its turn. [`World::step`] runs the earliest event, and breaks ties by the seed. A search
//! can clone the world to try another fault.
//!
//! A fault changes what surrounds a process, never its code. A link loses or delays messages, a clock drifts, and a disk fails an
//! operation. A crash drops the process and keeps what it has written, while a power loss can also take what it has not synced. The
//! world judges nothing: the crate `engine` observes it.
//!
//! Reading order: [`World`], [`Environment`], [`Machine`], [`SimDisk`] (written data, durable data and faults), [`Network`] (delays, partitions,
//! loss), `process` (starts and exits), `scheduler` (seeded or manual), `schedule` (handles an event),
//! `sending` and `admission` (finds the receiver, which may reject the sender), `tcp` and `syncs`
//! (connections and the page cache), `admin_client` (admin requests), [`TraceEvent`] (recorded messages and disk operations).

mod activity;
mod admin_client;
mod administrator;
mod admission;
mod alarms;
mod busy_loop;
mod clients;
mod clock;
mod controller_traffic;
mod direction;
mod disk;
mod environment;
mod event;
mod fingerprint;
mod in_flight;
mod last_error;
mod lost_request;
mod machine;
mod machines;
mod manual;
mod message_rule;
mod message_summary;
mod network;
mod pending_message;
mod process;
mod reconnects;
mod replication;
mod schedule;
mod scheduler;
mod segment;
mod sending;
mod sent_requests;
mod slab;
mod socket;
mod syncs;
mod tcp;
mod timeouts;
mod trace;
#[doc(hidden)]
pub mod unloaded_copies;
mod world;

pub use administrator::{ADMINISTRATOR, AdminRequest, AdminResponse};
#[doc(hidden)]
pub use controller_traffic::ControllerMessage;
pub use direction::Direction;
pub use environment::Environment;
pub use last_error::LastError;
pub use machine::{DownReason, EPOCH_MS, Machine};
pub use message_rule::MessageRule;
pub use message_summary::{MessageSummary, controller_error};
pub use network::{DnsResult, LinkState, Network, SendOutcome, Traffic};
pub use pending_message::PendingMessage;
pub use process::STOP_TIMEOUT;
pub use protocol::delivery::{MessageFault, Wire};
pub use schedule::SCOPE_TARGET;
pub use sent_requests::SentRequests;
pub use socket::Disconnection;
pub use trace::{TraceEvent, TraceOptions};
pub use unloaded_copies::is_metadata_log;
pub use world::World;

pub use self::disk::{DiskFault, DiskState, FaultEffect, FileView, NamePattern, SimDisk};
