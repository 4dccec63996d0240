//! A schedule is a list of commands for `Drive`, one JSON object per line. Our Java harness, which runs real
//! Kafka classes, reads the same format.
//!
//! [`ScheduleSession`] executes a command and returns its response. `setup` and `commands` parse the commands, using `operations`,
//! `admin_requests`, `client_requests` and `json_records`.

mod admin_requests;

mod client_requests;
mod commands;

mod fields;
mod json_records;
mod limits;
mod lines;
mod operations;

mod session;
mod setup;

pub use limits::MAX_LINE_BYTES;
pub use lines::{ScheduleLine, read_lines};
pub use session::ScheduleSession;
