//! Random runs: a profile and a seed determine a run and its outcome.
//!
//! This module does not deal with threads, progress or the real clock. The caller decides how many seeds run in parallel, and in
//! which order they are reported.
//!
//! Unless its [`Recipe`] opts out, a run stays within a *fault contract*, so that a violation is always a bug in the software: only a
//! minority of the voters ever loses unsynced data, and a disk is only lost while every other voter has the whole log. In a fault-free
//! phase at the end, a controller must become active (LIVE-1).
//!
//! One seed in four runs in the environment `ideal`. The others run in `lan`, about half of them with other times for links or syncs, and
//! one in eight with three zones. Some profiles give a part of their seeds to a special run:
//!
//! | profiles | seeds | module |
//! |---|---|---|
//! | `admin`, `bootstrap`, `metadata`, `voters` | 1 in 3 | `step_run` |
//! | `directories`, `setup`, from 4.1 on | 1 in 4 | `interrupted_bootstrap` |
//! | `bootstrap`, `directories`, `setup` | 1 in 3 of the rest | `troubled_start` |
//! | `storage` | 1 in 4 | `idle_leaders` |
//! | `limits` | 1 in 24 | `large_log` |
//!
//! Common bugs would hide others, so the choice of inputs makes them rarer:
//!
//! * PARTIAL-BOOTSTRAP, ABORTED-RECORDS and FORGOTTEN-TRANSACTION need a log that ends inside the bootstrap transaction, which Kafka writes
//!   as one batch. Some seeds split it if `--with` names one of these bugs, or if all three are fixed.
//! * Before 4.4, a power loss within about 30 s after `format` keeps the node from starting (UNSYNCED-BOOTSTRAP). Five of six such runs in
//!   `lan` wait 40 s before the first start, and no such tool loses power while it runs.
//! * Up to 4.0, a process that truncates its own bootstrap records and leads again hits KAFKA-20839. So it is usually restarted in between.
//!
//! Reading order: [`Exploration`] (runs one seed of a profile), [`Profile`], [`Recipe`] (a profile from a file), `cluster` (the generated
//! cluster and its fault injection), [`Situation`] (the failure patterns of profile `quorum`), `situation_runner` (sets up a situation and
//! checks the recovery), `membership` (voter changes), `rejoin` (an isolated follower returns), [`Selection`] (parameters that are fixed
//! instead of random), `liveness` (the fault-free phase), [`SeedOutcome`], [`CoverageEvent`] (coverage points), `effective_rules` (the
//! release-specific behaviors that affected a run), [`Workload`] (benchmarks).
//!
//! ```
//! use releases::Release;
//! use search::explore::{Exploration, Profile, BugOverrides};
//!
//! let exploration = Exploration::new(Profile::Bootstrap, &[Release::V4_4_0], BugOverrides::default())?;
//! let outcome = exploration.run_seed(2);
//! assert_eq!(outcome.violations, []);
//! assert_eq!(outcome.hash, exploration.run_seed(2).hash);
//! # Ok::<(), releases::UnknownBug>(())
//! ```

mod admin;
mod baseline;
mod brokers;
mod coverage;
mod directories;
mod disk_damage;
mod effective_rules;
mod exploration;
mod fault_weights;
mod format_mistakes;
mod idle_leaders;
mod interrupted_bootstrap;
mod large_log;
mod limit_requests;
mod limits;
mod liveness;
mod maintenance;
mod membership;
mod metadata;
mod outcome;
mod profile;
mod recipe;
mod rejoin;
mod selection;
mod setup;
mod situation;
mod situation_runner;
mod step;
mod step_run;
mod storage;
#[cfg(test)]
mod tampering;
#[cfg(test)]
mod tests;
mod troubled_start;
mod voters;
mod workload;

pub use self::workload::{DEFAULT_VOTERS, RunMetrics, Workload};
#[doc(hidden)]
pub use baseline::Comparison;
pub use coverage::{CoverageEvent, NOT_AS_FORMATTED};
pub use engine::run::BugOverrides;
pub use exploration::{Exploration, ImpossibleSelection};
pub(crate) use liveness::{have_caught_up, nodes_or_all};
pub use outcome::SeedOutcome;
pub use profile::Profile;
pub use recipe::{Recipe, RecipeError};
pub use scenario::action::QuorumKind;
pub use selection::Selection;
pub use situation::Situation;

pub use crate::workload::{FaultContract, UnknownFault};
