//! Executes a scenario on a simulated cluster.
//!
//! This module does no file I/O. The caller provides a function that reads the files for `load`.
//!
//! Reading order: [`run_until`], of which [`run`](fn@run) is the usual case, and `executor` (the statements),
//! `scenario_agent` (the output, the deferred commands, and the `never` assertions), `timing`, `operations` and `write`
//! (commands that take time), `inspection`, `show` and `table` (printed output), [`ScenarioOutcome`]; `saver` and [`History`]
//! (stepping back through a run); `recorder` (files and metadata for HTML reports); [`Session`] (a scenario that is built as it runs).

mod abridgement;
mod commands;
pub(crate) mod continued;
pub(crate) mod convert;
#[cfg(test)]
mod effect_tests;
mod exact_counts;
mod executor;
mod expected;
mod external;
mod finish;
mod history;
mod idle_declarations;
mod inspection;
#[cfg(test)]
mod limit_tests;
mod make_leader;
mod moved_roles;
mod never;
pub mod old;
#[cfg(test)]
mod operation_tests;
mod operations;
#[cfg(test)]
mod oracle;
mod outcome;
pub(crate) mod paused;
#[cfg(test)]
mod pitfall_tests;
mod pitfalls;
mod real_output;
mod real_timing;
mod recorder;
mod requirements;
mod saver;
mod scenario_agent;
mod session;
mod set_up;
mod show;
pub(crate) mod supervisor;
mod table;
#[cfg(test)]
mod tests;
mod timed_run;
mod timing;
mod trial;
pub(crate) mod violation_filter;
mod write;

pub use abridgement::MAX_DETAILED_EVENTS;
pub use convert::{Refusals, convert_scenario};
pub use executor::{LoadFiles, Options, States, no_files};
pub use external::ExternalRun;
pub use history::History;
pub use inspection::inspect;
pub use outcome::{FinalNodeState, Mismatch, ScenarioOutcome};
pub use recorder::{MAX_RECORDED_BYTES, StateChange, StateDelta};
pub use requirements::IneffectiveCommand;
pub use saver::Stop;
pub use session::Session;
pub use set_up::{SetUpRefusal, set_up_refusal};
pub use trial::{StopRule, Trial, run, run_until};

pub use crate::run::Files;

/// The files at each path that a scenario's `load` commands refer to.
pub type InputFiles = std::collections::BTreeMap<String, Files>;
