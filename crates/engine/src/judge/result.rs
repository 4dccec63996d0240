//! [`RunResult`]: the answer that every command gives about a run, and the results and known bugs of several runs.

use std::collections::BTreeMap;
use std::fmt;

use serde::{Deserialize, Serialize};

/// What a run has shown. The greatest result of several runs is their result.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum RunResult {
    /// No invariant was violated, and no line failed.
    #[default]
    Passed,
    /// The scenario expects each violation.
    AsExpected,
    /// Nothing was found, but a safety check has stopped, and the scenario does not accept that.
    NoVerdict,
    /// Known bugs of Kafka cause each violation. Whether they are accepted decides only the exit status.
    KnownBug,
    /// A line failed, or a violation has an unknown or an injected cause.
    Failed,
}

impl RunResult {
    /// The value of the JSON key `result`.
    pub fn name(self) -> &'static str {
        match self {
            RunResult::Passed => "passed",
            RunResult::AsExpected => "as-expected",
            RunResult::NoVerdict => "no-verdict",
            RunResult::KnownBug => "known-bug",
            RunResult::Failed => "failed",
        }
    }
}

impl fmt::Display for RunResult {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.name().replace('-', " "))
    }
}

/// Whether a known bug fails a run. The least value of several violations applies to their bug.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum Acceptance {
    /// The run has put the bug into the release, so nothing accepts it.
    Injected,
    NotAccepted,
    /// An option or the scenario accepts it.
    Explicitly,
}

impl Acceptance {
    /// Whether the bug leaves the exit status at 0.
    pub fn is_accepted(self) -> bool {
        self == Acceptance::Explicitly
    }

    /// The name in JSON.
    pub fn name(self) -> &'static str {
        match self {
            Acceptance::Injected => "injected",
            Acceptance::NotAccepted => "not-accepted",
            Acceptance::Explicitly => "explicitly",
        }
    }
}

/// The known bugs that one run or several have hit, by name.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct KnownBugsHit(BTreeMap<String, Acceptance>);

impl KnownBugsHit {
    /// Adds one occurrence of a bug.
    pub fn insert(&mut self, name: &str, acceptance: Acceptance) {
        let known = self.0.entry(name.to_owned()).or_insert(acceptance);
        *known = acceptance.min(*known);
    }

    /// The bugs in the order of their names.
    pub fn iter(&self) -> impl Iterator<Item = (&str, Acceptance)> {
        self.0
            .iter()
            .map(|(name, acceptance)| (name.as_str(), *acceptance))
    }

    /// Whether no known bug was hit.
    pub fn is_empty(&self) -> bool {
        self.0.is_empty()
    }
}

impl<S: AsRef<str>> FromIterator<(S, Acceptance)> for KnownBugsHit {
    fn from_iter<T: IntoIterator<Item = (S, Acceptance)>>(bugs: T) -> Self {
        let mut all = KnownBugsHit::default();
        for (name, acceptance) in bugs {
            all.insert(name.as_ref(), acceptance);
        }
        all
    }
}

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
