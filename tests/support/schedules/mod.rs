//! Compares `kraftsim drive` with the driver of real Kafka classes: the same schedule (a list of JSON commands) must give
//! the same responses.
//!
//! Reading order: [`compare`] (the comparison of responses), [`Recording`] (recorded responses of real Kafka), [`simulate_schedule`]
//! (runs a schedule with kraftsim), [`Kafka`] (runs a schedule with real Kafka), [`Generator`] (generates schedules from
//! seeds: `profile` and `settings` choose the cluster and the kinds of commands; `processes`, `appends`, `features`,
//! `brokers`, `admin`, `late` (delayed messages) and `rare_commands` generate the commands, with `request_builder` and
//! `random_records`), [`shrink`] (removes commands while the difference remains).

mod admin;
mod appends;
mod brokers;
pub mod compare;
mod features;
mod generator;
mod kafka;
mod late;
mod processes;
mod profile;
mod random_records;
mod rare_commands;
mod recording;
mod request_builder;
mod settings;
mod shrink;
mod view;

use cli::drive::schedule::ScheduleSession;
pub use compare::{Difference, first_difference};
pub use generator::Generator;
pub use kafka::{Kafka, KafkaError, ScheduleOutput, Termination, reports_infinite_loop};
pub use profile::{ConfigKind, EventKind, Profile, StepMode};
pub use recording::Recording;
pub(crate) use recording::read_json_lines;
use releases::Release;
use serde_json::Value;
pub use shrink::shrink;

/// The responses of kraftsim to a schedule.
pub fn simulate_schedule(release: Release, schedule: &[Value]) -> Vec<Value> {
    let mut session = ScheduleSession::new(release.rules());
    schedule
        .iter()
        .map(|command| session.execute(command))
        .collect()
}

/// Whether a response reports that kraftsim does not support the command.
pub fn is_unsupported_command(response: &Value) -> bool {
    response["error"]
        .as_str()
        .is_some_and(|error| error.starts_with("not available yet"))
}
