//! [`ModelRun`]: a scenario or a rehearsal whose failures are attributed.

use crate::rerunnable::{Evidence, Rerun, Rerunnable};
use engine::run::BugOverrides;
use invariants::{CheckSummary, Violation};
use releases::{KnownBug, Mutant, Release, Rules};
use std::collections::BTreeSet;

/// Reruns without these bugs, with the original schedule or another one of this number. `None` if it cannot run.
type RerunWithout<'a> = &'a dyn Fn(&[&str], Option<u64>) -> Option<Rerun>;

/// A finished run of the model, and the function that repeats it.
#[derive(Clone, Copy)]
pub struct ModelRun<'a> {
    /// What the checks have recorded.
    pub summary: &'a CheckSummary,
    pub releases: &'a BTreeSet<Release>,
    pub bugs: &'a BugOverrides,
    pub rerun: RerunWithout<'a>,
}

impl ModelRun<'_> {
    /// For each violation, the known bugs or the finding that cause it. `events` identifies the run's schedule.
    pub fn causes<'a>(
        &self,
        violations: impl IntoIterator<Item = &'a Violation>,
        events: u64,
    ) -> Vec<Vec<&'static str>> {
        crate::attribution::causes(self, &Evidence::of(violations, events))
    }

    fn injected_bugs(&self) -> impl Iterator<Item = &'static str> {
        let names = self.bugs.with.iter();
        names.filter_map(|name| Rules::known_bug(name).ok())
    }
}

impl Rerunnable for ModelRun<'_> {
    fn may_reach(&self, bug: &KnownBug) -> bool {
        self.bugs.has_bug(bug, self.releases.iter().copied())
    }

    fn mutants(&self) -> Vec<&'static str> {
        let injected = self.injected_bugs();
        injected.filter(|id| Mutant::named(id).is_some()).collect()
    }

    fn additions(&self) -> Vec<&'static str> {
        let changes = self.releases.iter().flat_map(|release| release.changes());
        let change_ids = changes.map(|change| change.id());
        self.injected_bugs().chain(change_ids).collect()
    }

    fn rerun(&self, without: &[&str], schedule: Option<u64>) -> Option<Rerun> {
        (self.rerun)(without, schedule)
    }

    fn observations(&self) -> &CheckSummary {
        self.summary
    }
}
