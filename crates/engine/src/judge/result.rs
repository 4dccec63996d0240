//! [`RunResult`]: the answer that every command gives about a run.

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
