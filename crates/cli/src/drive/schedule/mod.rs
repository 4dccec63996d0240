//! A schedule is a list of commands for [`Drive`](crate::drive::Drive), one JSON object per line. Our Java harness, which runs real
//! Kafka classes, reads the same format.
//!
//! [`ScheduleSession`] executes a command and returns its response. `setup` and `commands` parse the commands, using `operations`,
//! `admin_requests`, `client_requests` and `json_records`; their errors are in `exceptions`. `responses` and `states` serialize the
//! responses, using `results` (controller results), `calls` (calls between a replica and its listener) and `bodies` (Raft messages).

mod admin_requests;
mod bodies;
mod calls;
mod client_requests;
mod commands;
mod context;
mod exceptions;
mod fields;
mod json_records;
mod limits;
mod lines;
mod operations;
mod responses;
mod results;
mod session;
mod setup;
mod states;

pub use limits::MAX_LINE_BYTES;
pub use lines::{ScheduleLine, ScheduleLines};
pub use session::ScheduleSession;
