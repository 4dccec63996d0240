//! Tests rehearsals (simulated upgrades) with random plans, and checks that they predict the outcome of such plans on real servers.
//!
//! [`random_path`] generates a [`Path`], and [`Expected`] says how it must end. [`generate_path`] generates one that real servers can run,
//! [`spec`](spec()) converts it to the input format of the recorder in `oracle/`, [`PathOutcome`] is the recorded or simulated result,
//! [`compare_path`] compares the results, and `page` renders the report. A recording has its own steps, so no comparison needs a generator.

mod expected;
mod generator;
mod judge;
mod outcome;
mod page;
mod path;
mod random;
mod spec;

pub use expected::Expected;
pub use generator::generate_path;
pub use judge::{Network, PathVerdict, Schedule, compare_path};
pub use outcome::PathOutcome;
pub use page::{describe_path, known_differences, page};
pub use path::Path;
pub use random::{RELEASES, random_path};
pub use spec::spec;
