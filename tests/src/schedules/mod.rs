//! Compares `kraftsim drive` with the driver of real Kafka classes: the same schedules must give the same answers.
//!
//! Reading order: [`compare`] (the comparison of answers), [`Recording`] (recorded answers of real Kafka), [`ours`]
//! (runs a schedule with kraftsim), [`Kafka`] (runs a schedule with real Kafka), [`Generator`] (makes schedules from
//! seeds: `profile` and `settings` choose the cluster and the kinds of commands; `processes`, `appends`, `features`,
//! `brokers`, `admin`, `late` and `odd_commands` make the commands, with `crafted` requests and `made_records`), [`shrink`]
//! (removes commands while the difference remains).

mod admin;
mod appends;
mod brokers;
pub mod compare;
mod crafted;
mod features;
mod generator;
mod kafka;
mod late;
mod made_records;
mod odd_commands;
mod processes;
mod profile;
mod recording;
mod settings;
mod shrink;
mod view;

pub use compare::{Difference, first_difference};
pub use generator::Generator;
pub use kafka::{End, Kafka, KafkaError, Responses, is_endless};
use kraftsim::drive::DrivenSchedule;
pub use profile::{Family, Pace, Profile, Setting};
pub use recording::Recording;
use releases::Release;
use serde_json::Value;
pub use shrink::shrink;

/// The answers of kraftsim to a schedule.
pub fn ours(release: Release, schedule: &[Value]) -> Vec<Value> {
    let mut session = DrivenSchedule::new(release.rules());
    schedule
        .iter()
        .map(|command| session.execute(command))
        .collect()
}

/// Whether an answer says that the model does not support the command.
pub fn is_unavailable(answer: &Value) -> bool {
    answer["error"]
        .as_str()
        .is_some_and(|error| error.starts_with("not available yet"))
}
