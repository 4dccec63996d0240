//! Finds failures with many simulated runs, shrinks the failing scenarios, and attributes the failures to known Kafka bugs.
//!
//! Everything here rests on runs being repeatable. A *random run* derives a cluster, its requests and its faults from a seed. A
//! *sweep* repeats one scenario with a fault at each point in turn, and an *exhaustive search* tries the orders of events within
//! bounds. *Shrinking* removes commands for as long as the same failure remains. *Attribution* reruns a failure with a known bug
//! fixed, to see whether that bug is the cause.
//!
//! [`explore`] generates the random runs that fail in the first place.
//!
//! This crate starts no threads. Its caller decides how shrinking candidates are tried ([`FindFirst`]): one after the other, or
//! several at once. The result is the same.
//!
//! Reading order: [`Failure`] (the identity of a failure), [`shrink_until`] (fewer commands), `script` (the commands, and
//! smaller versions of them), `fewer_nodes` (the commands without one node), `removable` (the commands that may be removed),
//! [`shrink_expectation`], [`ScenarioInputs`] and `attribution` (which known bug is the cause), [`cause_of_violation`].
//!
//! ```
//! use scenario::parse;
//! use search::{InputFiles, find_sequentially, shrink_until};
//!
//! let scenario = parse(
//!     "controllers 1 2 3 4\nformat all\nisolate 3\nstart 1 2 4\nrun until committed at-least 10 on 2 within 10s\n\
//!      crash all\nheal\nwipe 1 2\nformat 1 2\nstart all\nrun 20s\n",
//! )?;
//! let filter = engine::ViolationFilter::AnyViolation;
//! let event_budget = 20_000;
//! let shrunk = shrink_until(&scenario, filter, &InputFiles::new(), &find_sequentially, event_budget)?
//!     .expect("what was committed is lost");
//! assert!(shrunk.commands < shrunk.commands_before);
//! # Ok::<(), scenario::Problem>(())
//! ```

mod attribution;
mod cause;
mod declared_changes;
#[cfg(test)]
mod evidence_tests;
pub mod exhaust;
mod expectation;
pub mod explore;
mod failure;
mod fewer_nodes;
mod inputs;
mod judge;
mod known_bugs;
mod model_run;
mod real_nodes;
mod remedy;
mod removable;
mod rerunnable;
mod script;
mod shrink;
mod sweep;
#[cfg(test)]
mod tests;
mod timeouts;
pub mod workload;

pub use cause::cause_of_violation;
pub use declared_changes::{ChangeEffects, unused_changes};
pub use engine::playback::InputFiles;
pub use expectation::{ShrunkExpectation, shrink_expectation};
pub use failure::Failure;
pub use inputs::ScenarioInputs;
pub use judge::{generated_verdict, observed_verdict};
pub use model_run::ModelRun;
pub use remedy::{Remedy, RemedyEffect};
pub use rerunnable::Rerun;
pub use shrink::{
    DEFAULT_EVENT_BUDGET, FindFirst, ShrunkScenario, file_loader, find_sequentially, shrink_until,
};
pub use sweep::{Sweep, SweepOutcome, SweepPoint, SweepRun};
#[doc(hidden)]
pub use {script::command_count, sweep::LostRequests, sweep::SweepTrial};
