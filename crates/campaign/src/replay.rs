//! [`Replay`]: the whole run of one seed.

use invariants::Violation;
use scenario::Scenario;

/// A rerun of a seed, with the details that [`SeedResult`](crate::SeedResult) omits.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct Replay {
    pub seed: u64,
    pub hash: u64,
    /// A scenario that reproduces the run, with the same events and the same hash.
    pub scenario: Scenario,
    pub violations: Vec<Violation>,
    /// The [repeats](invariants::CheckSummary::repeats) of a run that is no upgrade path.
    pub repeats: Vec<Violation>,
    /// A multi-line description of the run.
    pub description: String,
    /// The steps of an upgrade path.
    pub steps: Vec<String>,
    /// The violation that decides the outcome of an upgrade path.
    pub decisive: Option<Violation>,
}
