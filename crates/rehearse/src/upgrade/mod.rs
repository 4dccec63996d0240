//! Upgrade paths: drawn from a seed, run, and held against what Kafka's documentation promises.
//!
//! A path is a [`rehearse::Plan`](crate::Plan) whose nodes are formatted instead of loaded. Deliberately knows nothing
//! of property testing: who draws gives a seed, and asks for [simpler paths](Path::simpler) where one fails.
//!
//! Reading order: [`Path`], `drawn` (a path from a seed, within a [`Scope`]), [`Standing`] (what the cluster has to be after each
//! step) and [`Beyond`] (what is not supported), [`run`], [`Outcome`] and its [`Ending`], `causes` and [`FINDINGS`], `simpler`, [`Table`]
//! (how paths end), [`Coverage`] (where they went).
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
mod drawn;
mod finding;
mod outcome;
mod own;
mod path;
mod simpler;
mod standing;
mod table;
#[cfg(test)]
mod tests;
mod topology;

pub use beyond::Beyond;
pub use broker_path::BrokerPath;
pub use builder::{PathBuilder, PathError};
pub use coverage::{Coverage, Passage, STEPS, troubles};
pub use drawn::{CRASH_POINTS, Scope, published};
pub use finding::{FINDINGS, Finding};
pub use outcome::{Ending, Outcome, run, run_with, run_with_invariants};
pub use path::{Checkpoints, Leg, Path, Start};
pub use standing::Standing;
pub use table::Table;
pub use topology::Topology;
