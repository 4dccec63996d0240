//! Kafka's controller quorum (KRaft) in one deterministic process: as a library, and as the program `kraftsim`.
//!
//! For Rust code there are five things:
//!
//! * [`Cluster`]: controllers that are formatted, started, killed, rolled to other releases and asked, while simulated time passes.
//! * [`upgrade::Path`]: a whole upgrade as a value. [`upgrade`] draws such paths and judges how they end: ten lines make a property.
//! * [`Invariants`]: what must hold after every event; an [`Invariant`] of your own is added with [`Cluster::must_hold`].
//! * [`Scenario`]: a text file that says what happens and carries its own expected output; [`play`] runs one.
//! * [`Release`]: what runs. Its [`Rules`] are data: [`Cluster::propose`] changes them, as a KIP would.
//!
//! Everything else stands in the crates below, which [`simulator`] names in reading order. `examples/` holds a program for each of the last four.
//!
//! ```
//! use kraftsim::upgrade::{Ending, Path, Scope, run};
//!
//! let path = Path::drawn(2, Scope::Supported);
//! let outcome = run(&path, 7);
//! assert_eq!(outcome.ending, Ending::AsAsked, "{outcome}");
//! ```
//!
//! # Features
//!
//! * `cli` (on unless you say `default-features = false`): the program, and [`run`], which is one command line of it. Without it the library needs no
//!   crate for terminals, archives or JSON.
//! * `proptest` (on as well): the strategies of [`upgrade`].
//!
//! # The program
//!
//! Only this crate knows clap, terminals and JSON. It contains no behaviour of Kafka. It converts arguments to calls
//! of the crates below, and their results to text, JSON, tables and an exit status.
//!
//! Modules in reading order: `cli` (the command line), `command_line` (from arguments to exit status), `command` (one module for each subcommand), `console`
//! (output streams and their style), `diagnosis` (the format of errors), `exit` (the exit status), `guard` (the
//! layer between commands and streams), `json` (records, batches and files as JSON), `archive` (archives),
//! `limits` (the maximum size of input), `new_folder` (the only module that writes files with external names),
//! `recorded` (records from recordings of real Kafka), `inspect` (the content of files), `drive` (schedules as
//! JSON lines), `release_args` (the release and its quirks), `output_args` and `trace_args` (options for
//! printing), `config_file` (`server.properties`), `given` (the nodes of a command), `system_draws` (random
//! numbers and the clock of the real machine).
#![allow(
    clippy::float_arithmetic,
    reason = "rates and progress are printed, and are no part of a run"
)]

mod cluster;
mod scenario;
mod shell;
pub mod upgrade;

#[cfg(feature = "cli")]
pub mod archive;
#[cfg(feature = "cli")]
pub mod cli;
#[cfg(feature = "cli")]
pub mod command;
#[cfg(feature = "cli")]
mod command_line;
#[cfg(feature = "cli")]
pub mod config_file;
#[cfg(feature = "cli")]
pub mod console;
#[cfg(feature = "cli")]
pub mod diagnosis;
#[cfg(feature = "cli")]
pub mod drive;
#[cfg(feature = "cli")]
pub mod exit;
#[cfg(feature = "cli")]
mod format_version;
#[cfg(feature = "cli")]
pub mod given;
#[cfg(feature = "cli")]
pub mod guard;
#[cfg(feature = "cli")]
pub mod inspect;
#[cfg(feature = "cli")]
mod jobs;
#[cfg(feature = "cli")]
pub mod json;
#[cfg(feature = "cli")]
pub mod limits;
#[cfg(feature = "cli")]
pub mod log_args;
#[cfg(feature = "cli")]
pub mod new_folder;
#[cfg(feature = "cli")]
pub mod output_args;
#[cfg(feature = "cli")]
pub mod recorded;
#[cfg(feature = "cli")]
pub mod release_args;
#[cfg(feature = "cli")]
mod runs_hash;
#[cfg(feature = "cli")]
pub mod system_draws;
#[cfg(feature = "cli")]
mod text_file;
#[cfg(feature = "cli")]
mod topic_data;
#[cfg(feature = "cli")]
pub mod trace_args;

pub use cluster::{Action, Cluster, Error, Request, Response, State, Target};
pub use scenario::{play, verify};
pub use upgrade::Path;

pub use records::NodeId;
pub use releases::{Release, Rules};
pub use simulator::invariants::{
    Breach, Invariant, Invariants, Observation, Observed, Symptom, Violation, logs::Logs,
};
pub use simulator::observer::{EventData, ResponseCode};
pub use simulator::run::action::QuorumKind;
pub use simulator::scenario::run::ScenarioOutcome;
pub use simulator::scenario::{Problem, Scenario};
pub use {releases, simulator};

#[cfg(feature = "cli")]
pub use {
    command_line::run,
    console::{Console, Style},
    diagnosis::{CommandError, Diagnosis},
    exit::Exit,
};
