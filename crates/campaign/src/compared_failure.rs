//! Classifies the failures of a patched Kafka build relative to a baseline build.

use serde::Serialize;

use crate::result::ViolationRecord;

/// The effect of a patch on a failure, ordered from worst to best.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Change {
    /// The failure occurs only on the patched build, or significantly more often there.
    Introduced,
    /// The failure was too rare, or the time limit too short, to classify it.
    Undecided,
    /// The failure occurs on both builds.
    Shared,
    /// The failure only ever followed another failure, and gets no verdict of its own.
    Consequence,
    /// The failure occurs only on the baseline.
    Fixed,
}

/// The attempts to reproduce one failure under different schedules. Each build runs `runs` times.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct Attempts {
    pub runs: u64,
    /// The number of runs that reproduced the failure on the build where `ComparedFailure::example_seed` failed.
    pub failed: u64,
    pub failed_on_other_build: u64,
}

/// Indexes into `[patched, baseline]` arrays.
pub(crate) const PATCHED: usize = 0;
pub(crate) const BASELINE: usize = 1;

/// One failure signature, compared across both builds.
#[derive(Clone, Debug, PartialEq, Eq, Serialize)]
#[non_exhaustive]
pub struct ComparedFailure {
    pub signature: String,
    pub result: Change,
    /// The number of seeds with this failure on the patched build.
    pub seeds: u64,
    /// The number of [compared](crate::Summary::compared_seed_count) seeds with this failure on the baseline.
    pub baseline_seeds: u64,
    /// The seed that is used to reproduce the failure.
    pub example_seed: u64,
    /// The violation in the run of `example_seed`.
    pub violation: ViolationRecord,
    /// The signature of the failure that precedes this one in `example_seed`; `None` if this one can occur on its own.
    pub follows: Option<String>,
    /// For a failure of the baseline alone, the signature of a failure that the patched build has in its place. It is then not fixed.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub hidden_by: Option<String>,
    /// The number of `baseline_seeds` in which the patched build fails in another way.
    #[serde(skip)]
    pub(crate) hidden_seeds: u64,
    /// Whether the failure seems more frequent on the patched build, and time was up before enough seeds had run on the baseline.
    #[serde(skip)]
    pub needs_baseline_seeds: bool,
    /// The attempts to reproduce the failure.
    pub search: Attempts,
    /// The number of seeds with this failure on both builds.
    #[serde(skip)]
    pub(crate) common_seeds: u64,
}

impl ComparedFailure {
    /// Whether the failure is undecided and may be the patch's. The comparison is then inconclusive. A known cause does not rule that
    /// out, because a patch can make a known bug reachable.
    pub fn is_possible_regression(&self) -> bool {
        let is_on_baseline = self.baseline_seeds + self.search.failed_on_other_build > 0;
        self.result == Change::Undecided
            && self.seeds > 0
            && (self.needs_baseline_seeds
                || self.violation.likely_causes.is_empty()
                || !is_on_baseline)
    }

    /// Whether only the patched build has shown this failure, and only after an introduced one among `all`. The order proves no cause:
    /// a failure at every bootstrap precedes everything.
    pub fn follows_introduced(&self, all: &[ComparedFailure]) -> bool {
        self.result == Change::Consequence && self.is_only_after_introduced(all)
    }

    pub(crate) fn is_only_after_introduced(&self, all: &[ComparedFailure]) -> bool {
        self.baseline_seeds == 0
            && all.iter().any(|cause| {
                cause.result == Change::Introduced
                    && self.follows.as_ref() == Some(&cause.signature)
            })
    }

    /// The build on which `example_seed` fails: [`PATCHED`] or [`BASELINE`].
    pub(crate) fn failing_build(&self) -> usize {
        if self.seeds > 0 { PATCHED } else { BASELINE }
    }
}
