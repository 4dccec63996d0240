//! The result of the comparison with a baseline.

use serde::Serialize;

use crate::result::ViolationRecord;

/// What a patch has done to a failure, from the worst to the best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Change {
    /// Only the patched build has it, or has it clearly more often.
    Introduced,
    /// It was too rare, or the time too short, for a conclusion.
    Undecided,
    /// Both have it.
    Shared,
    /// It was seen only after another failure, whose result stands for both.
    Consequence,
    /// Only the baseline has it.
    Fixed,
}

/// The runs of a search around one failure. Both builds get the same number.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Attempts {
    pub runs: u64,
    /// How many had the failure, on the build that was suspected of it.
    pub failed: u64,
    pub failed_on_other_build: u64,
}

/// The indexes of the builds in pairs.
pub(crate) const PATCHED: usize = 0;
pub(crate) const BASELINE: usize = 1;

/// One way to fail, on both builds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ComparedFailure {
    pub signature: String,
    pub result: Change,
    /// The number of seeds that have it.
    pub seeds: u64,
    pub baseline_seeds: u64,
    /// The seed around which it is searched.
    pub example_seed: u64,
    /// The violation in that seed.
    pub violation: ViolationRecord,
    /// The first failure of that seed, if this one was never the first.
    pub follows: Option<String>,
    pub search: Attempts,
    #[serde(skip)]
    pub(crate) common_seeds: u64,
}

impl ComparedFailure {
    /// Whether the patched build may have a new bug, so that the comparison has no verdict.
    pub fn is_open(&self) -> bool {
        self.result == Change::Undecided && self.seeds > 0 && self.violation.probably.is_empty()
    }

    /// The build that has the example.
    pub(crate) fn build(&self) -> usize {
        if self.seeds > 0 { PATCHED } else { BASELINE }
    }
}
