//! Generates upgrade paths from a seed, runs them, and checks the results against Kafka's documentation.
//!
//! A path is a [`rehearse::Plan`](crate::Plan) whose nodes are formatted instead of loaded. This module deliberately does not depend on a
//! property testing framework: the caller supplies a seed, and asks for [simpler paths](Path::simpler) if one fails.
//!
//! Reading order: [`Path`], `generation` (a path from a seed, within a [`Scope`]), [`Standing`] (the expected state after each step) and
//! [`Beyond`] (unsupported operations), [`run`], [`Outcome`] and its [`Ending`], `causes` and [`FINDINGS`], `shrink`, [`Table`] (counts
//! of outcomes), [`Coverage`] (counts of steps and faults).
//!
//! ```
//! use rehearse::upgrade::{Ending, Path, Scope, run};
//!
//! let path = Path::drawn(2, Scope::Supported);
//! let outcome = run(&path, 7);
//! assert_eq!(outcome.ending, Ending::AsAsked, "{outcome}");
//! ```

mod beyond;
mod broker_path;
mod builder;
mod causes;
mod coverage;
mod finding;
mod generation;
mod judged;
mod outcome;
mod path;
mod shrink;
mod standing;
mod table;
#[cfg(test)]
mod tests;
mod topology;

pub use beyond::Beyond;
pub use broker_path::BrokerPath;
pub use builder::{PathBuilder, PathError};
pub use coverage::{Coverage, Passage, STEPS, troubles};
pub use finding::{FINDINGS, Finding};
pub use generation::{CRASH_POINTS, Scope, published};
#[doc(hidden)]
pub use judged::JudgedOutcome;
pub use outcome::{Ending, Outcome, run, run_with, run_with_invariants};
pub use path::{Checkpoints, Leg, Path, Start};
pub use standing::Standing;
pub use table::Table;
pub use topology::Topology;
