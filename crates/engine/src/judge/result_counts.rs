//! [`ResultCounts`]: how many runs had each result.

use std::fmt;

use serde::{Deserialize, Serialize};

use super::RunResult;

/// The number of runs with each [`RunResult`]. The JSON keys are the names of the results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub struct ResultCounts {
    pub passed: u64,
    pub as_expected: u64,
    #[serde(default)]
    pub no_verdict: u64,
    /// The runs that hit only known bugs, accepted or not.
    pub known_bug: u64,
    pub failed: u64,
}

impl ResultCounts {
    /// Counts more runs with this result.
    pub fn add(&mut self, result: RunResult, runs: u64) {
        *match result {
            RunResult::Passed => &mut self.passed,
            RunResult::AsExpected => &mut self.as_expected,
            RunResult::NoVerdict => &mut self.no_verdict,
            RunResult::KnownBug => &mut self.known_bug,
            RunResult::Failed => &mut self.failed,
        } += runs;
    }

    /// Adds the counts of other runs.
    pub fn merge(&mut self, other: Self) {
        for (result, runs) in other.each() {
            self.add(result, runs);
        }
    }

    /// Each result with its number of runs, from the best to the worst.
    pub fn each(self) -> [(RunResult, u64); 5] {
        [
            (RunResult::Passed, self.passed),
            (RunResult::AsExpected, self.as_expected),
            (RunResult::NoVerdict, self.no_verdict),
            (RunResult::KnownBug, self.known_bug),
            (RunResult::Failed, self.failed),
        ]
    }

    pub fn total(self) -> u64 {
        self.each().iter().map(|(_, runs)| runs).sum()
    }

    /// The worst result; `None` if there is no run.
    pub fn worst(self) -> Option<RunResult> {
        let worst = self.each().into_iter().rfind(|(_, runs)| *runs > 0);
        worst.map(|(result, _)| result)
    }
}

impl FromIterator<RunResult> for ResultCounts {
    fn from_iter<I: IntoIterator<Item = RunResult>>(results: I) -> Self {
        let mut counts = ResultCounts::default();
        results.into_iter().for_each(|result| counts.add(result, 1));
        counts
    }
}

/// Prints `3 passed, 1 hit a known bug, 0 failed`. Passed and failed runs are mentioned even if there is none.
impl fmt::Display for ResultCounts {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.each().iter().try_for_each(|entry| match entry {
            (RunResult::Passed, runs) => write!(f, "{runs} passed"),
            (RunResult::Failed, runs) => write!(f, ", {runs} failed"),
            (_, 0) => Ok(()),
            (RunResult::NoVerdict, runs) => write!(f, ", {runs} with no verdict"),
            (RunResult::KnownBug, runs) => write!(f, ", {runs} hit a known bug"),
            (result, runs) => write!(f, ", {runs} {result}"),
        })
    }
}
