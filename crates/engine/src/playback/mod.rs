//! Executes a scenario on a simulated cluster.
//!
//! This module does no file I/O. The caller provides a function that reads the files for `load`.
//!
//! Reading order: [`Sim`] (the interpreter), [`run_until`], of which [`run`](fn@run) is the usual case, `scenario_agent` (the output,
//! the deferred commands, and the `never` assertions), `timing`, `operations` and `write` (commands that take time), `inspection`,
//! `show` and `table` (printed output), `finish` and [`ScenarioOutcome`]. The other uses of a `Sim` are in `interactive` (a scenario
//! that is built as it runs), `injection` and `hand_over` (searches), and `rewind` (the debugger); `recorder` serves HTML reports.

mod abridgement;
mod commands;
pub(crate) mod convert;
#[cfg(test)]
mod effect_tests;
mod exact_counts;
mod expected;
mod external;
mod finish;
mod hand_over;
mod idle_declarations;
mod injection;
mod inspection;
mod interactive;
#[cfg(test)]
mod limit_tests;
mod make_leader;
mod moved_roles;
mod never;
pub mod old;
#[cfg(test)]
mod operation_tests;
mod operations;
mod options;
#[cfg(test)]
mod oracle;
mod outcome;
#[cfg(test)]
mod pitfall_tests;
mod pitfalls;
mod play;
mod real_output;
mod real_timing;
mod recorder;
mod requirements;
mod rewind;
mod saver;
mod scenario_agent;
mod set_up;
mod show;
mod sim;
pub(crate) mod supervisor;
mod table;
#[cfg(test)]
mod tests;
mod timed_run;
mod timing;
pub(crate) mod violation_filter;
mod write;

pub use abridgement::MAX_DETAILED_EVENTS;
pub use convert::{Refusals, convert_scenario};
pub use external::ExternalRun;
pub use inspection::inspect;
pub use options::{LoadFiles, Options, States, no_files};
pub use outcome::{FinalNodeState, Mismatch, ScenarioOutcome};
pub use play::{StopRule, run, run_until};
pub use recorder::{MAX_RECORDED_BYTES, StateChange, StateDelta};
pub use requirements::IneffectiveCommand;
pub use saver::Stop;
pub use set_up::{SetUpRefusal, set_up_refusal};
pub use sim::Sim;

pub use crate::run::Files;

/// The files at each path that a scenario's `load` commands refer to.
pub type InputFiles = std::collections::BTreeMap<String, Files>;
