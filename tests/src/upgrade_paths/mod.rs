//! Random upgrades: what real servers made of a path, and whether a rehearsal of it foresees that.
//!
//! Reading order: [`drawn`] (what is done), [`spec`](spec()) (as the oracle takes it, and back), [`PathOutcome`] (what came of it, there
//! and here), [`judge`](judge()) (whether the one is among the others), `page` (docs/generated/agreement-paths.md).

mod drawn;
mod judge;
mod outcome;
mod page;
mod spec;

pub use drawn::{RELEASES, drawn};
pub use judge::{Network, PathVerdict, Timing, judge};
pub use outcome::PathOutcome;
pub use page::{in_words, known_differences, page};
pub use spec::spec;
