//! Generates upgrade paths from a seed, runs them, and checks the results against Kafka's documentation.
//!
//! A path is a [`rehearse::Plan`] whose nodes start on newly formatted disks. This module deliberately does not depend on a
//! property testing framework: the caller supplies a seed, and tries [simpler paths](Path::simpler) if one fails.
//!
//! Reading order: [`Path`], `generation` (a path from a seed, within a [`Scope`]), [`ExpectedState`] (the expected state after each
//! step) and [`UnsupportedOperation`], [`run`], [`Outcome`] and its [`OutcomeKind`], `causes` and
//! [`FINDINGS`], `shrink`, [`Table`] (counts of outcomes), [`Coverage`] (counts of steps and faults).
//!
//! ```
//! use upgrade::profile::{OutcomeKind, Path, Scope, run};
//!
//! let path = Path::generate(2, Scope::Supported);
//! let outcome = run(&path, 7);
//! assert_eq!(outcome.kind(), OutcomeKind::AS_REQUESTED, "{outcome}");
//! ```

mod broker_path;
mod builder;
mod causes;
mod coverage;
mod expected_state;
mod finding;
mod generation;
mod outcome;
mod path;
mod shrink;
mod table;
#[cfg(test)]
mod tests;
mod topology;
mod unsupported;
mod verification;

pub use broker_path::BrokerPath;
pub use builder::{PathBuilder, PathError};
pub use coverage::{Coverage, STEPS, Transition, fault_names};
pub use expected_state::ExpectedState;
pub use finding::{FINDINGS, Finding};
pub use generation::{CRASH_POINTS, Scope, published};
pub use outcome::{Outcome, OutcomeKind, run, run_with, run_with_invariants};
pub use path::{Checkpoints, Path, PathStep, Start};
pub use table::Table;
pub use topology::Topology;
pub use unsupported::UnsupportedOperation;
#[doc(hidden)]
pub use verification::JudgedOutcome;
