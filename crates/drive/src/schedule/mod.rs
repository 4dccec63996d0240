//! A schedule is a list of commands for [`Drive`](crate::Drive), one JSON object per line. Our Java test driver, which runs real
//! Kafka classes, reads the same format.
//!
//! Reading order: [`ScheduleSession`] (takes a line and returns a line), `setup` and `commands` (read the lines, with `operations`,
//! `admin_requests`, `client_requests`, `json_records`), `exceptions` (errors), `responses` and `states` (write
//! the responses), `results` (results of controllers), `calls` (calls between replica and listener), `bodies` (messages in the format
//! of Kafka's own JSON converters).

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

#[doc(hidden)]
pub use crate::compat::{DrivenSchedule, LINE_BYTES};
