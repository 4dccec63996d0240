//! Checks that rehearsals predict the outcome of random upgrade paths on real servers.
//!
//! Reading order: [`drawn`] (generates a path), [`spec`](spec()) (converts it to and from the oracle's format), [`PathOutcome`] (the
//! recorded or simulated result), [`judge`](judge()) (compares the results), `page` (docs/generated/agreement-paths.md).

mod drawn;
mod judge;
mod outcome;
mod page;
mod spec;

pub use drawn::{RELEASES, drawn};
pub use judge::{Network, PathVerdict, Timing, judge};
pub use outcome::PathOutcome;
pub use page::{describe_path, known_differences, page};
pub use spec::spec;
