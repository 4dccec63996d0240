//! [`ResultCounts`]: how many runs had each result.

use engine::judge::RunResult;
use serde::{Deserialize, Serialize};

/// The number of runs with each [`RunResult`]. The JSON keys are the names of the results.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub struct ResultCounts {
    pub passed: u64,
    pub as_expected: u64,
    /// The runs that hit only known bugs, accepted or not.
    pub known_bug: u64,
    pub failed: u64,
}

impl ResultCounts {
    /// Adds the counts of other runs.
    pub fn merge(&mut self, other: Self) {
        self.passed += other.passed;
        self.as_expected += other.as_expected;
        self.known_bug += other.known_bug;
        self.failed += other.failed;
    }

    pub fn total(self) -> u64 {
        self.passed + self.as_expected + self.known_bug + self.failed
    }

    /// The number of runs with this result.
    pub fn count(self, result: RunResult) -> u64 {
        match result {
            RunResult::Passed => self.passed,
            RunResult::AsExpected => self.as_expected,
            RunResult::KnownBug => self.known_bug,
            _ => self.failed,
        }
    }

    /// The worst result; `None` if there is no run.
    pub fn worst(self) -> Option<RunResult> {
        use RunResult::{AsExpected, Failed, KnownBug, Passed};
        [Failed, KnownBug, AsExpected, Passed]
            .into_iter()
            .find(|result| self.count(*result) > 0)
    }
}

impl FromIterator<RunResult> for ResultCounts {
    fn from_iter<I: IntoIterator<Item = RunResult>>(results: I) -> Self {
        let mut counts = ResultCounts::default();
        for result in results {
            *match result {
                RunResult::Passed => &mut counts.passed,
                RunResult::AsExpected => &mut counts.as_expected,
                RunResult::KnownBug => &mut counts.known_bug,
                _ => &mut counts.failed,
            } += 1;
        }
        counts
    }
}
