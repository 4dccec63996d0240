//! Checks that rehearsals (simulated upgrades) predict the outcome of random upgrade paths on real servers.
//!
//! [`generate_path`] generates a path, [`spec`](spec()) converts it to the input format of the recorder in `oracle/`, [`PathOutcome`] is
//! the recorded or simulated result, [`compare_path`] compares the results, and `page` renders the report.

mod generator;
mod judge;
mod outcome;
mod page;
mod spec;

pub use generator::{RELEASES, generate_path};
pub use judge::{Network, PathVerdict, Schedule, compare_path};
pub use outcome::PathOutcome;
pub use page::{describe_path, known_differences, page};
pub use spec::spec;
