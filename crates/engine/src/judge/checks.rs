//! Tracks whether each invariant passed, was violated, or was not checked.

use std::collections::{BTreeMap, BTreeSet};
use std::fmt;

use invariants::{CheckSummary, Invariants, Period, Skip, Subject};

use super::policy::Status;

/// The result of each invariant, in one run or in several.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Checks {
    checked: BTreeSet<&'static str>,
    skipped: BTreeSet<Skip>,
    skipped_parts: BTreeMap<(Skip, Subject), Period>,
    skip_counts: BTreeMap<(Skip, Option<Subject>), u64>,
    is_strict: bool,
    /// For each violated invariant: the worst status, and the known causes (bug ids) of each violation with that status.
    violated: BTreeMap<&'static str, (Status, BTreeSet<Vec<&'static str>>)>,
}

/// The result of one invariant.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum CheckResult {
    /// The invariant was evaluated, and held.
    Passed {
        /// Why the invariant was skipped for parts of the run; empty if it was never skipped.
        skipped: Vec<Skip>,
    },
    /// The invariant was violated. That fails the run only if `status` is [`Status::Failed`].
    Violated {
        status: Status,
        /// The known causes of each distinct violation. An empty list is a violation without a known cause.
        causes: BTreeSet<Vec<&'static str>>,
    },
    NotChecked(NotChecked),
}

/// Why an invariant was never evaluated.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum NotChecked {
    /// The invariant needs a [strict](Invariants::strict) run, which a rehearsal and `drive` are not.
    NotStrict,
    /// The invariant does not apply to this run.
    Skipped(Skip),
    /// The run lacked the input that the invariant needs. The text describes that input.
    NoInput(&'static str),
}

impl fmt::Display for NotChecked {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            NotChecked::NotStrict => f.write_str(
                "Only scenarios and searches check it, because it needs every fault and request.",
            ),
            NotChecked::Skipped(skip) => f.write_str(skip.reason()),
            NotChecked::NoInput(input) => write!(f, "It needs {input}."),
        }
    }
}

impl Checks {
    /// Copies the checked and skipped invariants from a run's check summary. Add violations with [`Self::add_violated`].
    pub fn of(summary: &CheckSummary) -> Self {
        Checks {
            checked: summary.checked.clone(),
            skipped: summary.skipped.clone(),
            skipped_parts: summary.skipped_parts.clone(),
            skip_counts: summary.skip_counts.clone(),
            is_strict: summary.is_strict,
            violated: BTreeMap::new(),
        }
    }

    /// Whether the strict properties were switched on in any run.
    pub fn is_strict(&self) -> bool {
        self.is_strict
    }

    pub fn checked(&self) -> impl Iterator<Item = &'static str> {
        self.checked.iter().copied()
    }

    /// The reasons why invariants did not apply to a part of the runs.
    pub fn skipped(&self) -> impl Iterator<Item = Skip> {
        self.skipped.iter().copied()
    }

    /// What `skip` has left out, and when. Empty if it concerns whole runs, and for the stored results of `explore`.
    pub fn skipped_parts(&self, skip: Skip) -> impl Iterator<Item = (&Subject, Period)> {
        let all = self.skipped_parts.iter();
        let parts = all.filter(move |((other, _), _)| *other == skip);
        parts.map(|((_, subject), period)| (subject, *period))
    }

    /// How often `skip` has left out `subject`, or something that has no subject. `None` for the stored results of `explore`.
    pub fn skip_count(&self, skip: Skip, subject: Option<&Subject>) -> Option<u64> {
        self.skip_counts.get(&(skip, subject.cloned())).copied()
    }

    /// Records violations of an invariant, with the known causes of each.
    pub fn add_violated(
        &mut self,
        id: &'static str,
        status: Status,
        causes: BTreeSet<Vec<&'static str>>,
    ) {
        self.checked.insert(id);
        let (worst_status, worst_causes) =
            self.violated.entry(id).or_insert((status, BTreeSet::new()));
        if status > *worst_status {
            (*worst_status, *worst_causes) = (status, causes);
        } else if status == *worst_status {
            worst_causes.extend(causes);
        }
    }

    /// Merges the results of other runs. An invariant is violated if any run violates it, and not checked if no run has checked it.
    pub fn merge(&mut self, other: Checks) {
        self.checked.extend(other.checked);
        self.skipped.extend(other.skipped);
        for (key, period) in other.skipped_parts {
            let own = self.skipped_parts.entry(key).or_insert(period);
            *own = own.union(period);
        }
        for (key, count) in other.skip_counts {
            *self.skip_counts.entry(key).or_default() += count;
        }
        self.is_strict |= other.is_strict;
        for (id, (status, causes)) in other.violated {
            self.add_violated(id, status, causes);
        }
    }

    /// The result of the invariant with this id. An unknown id gives [`CheckResult::NotChecked`].
    pub fn result(&self, id: &str) -> CheckResult {
        let mut skipped = self
            .skipped()
            .filter(|skip| skip.invariants().contains(&id));
        if let Some((status, causes)) = self.violated.get(id).cloned() {
            CheckResult::Violated { status, causes }
        } else if self.checked.contains(id) {
            CheckResult::Passed {
                skipped: skipped.collect(),
            }
        } else if !self.is_strict && Invariants::needs_strict(id) {
            CheckResult::NotChecked(NotChecked::NotStrict)
        } else {
            let no_input =
                || NotChecked::NoInput(Invariants::required_input(id).unwrap_or("an observation"));
            CheckResult::NotChecked(skipped.next().map_or_else(no_input, NotChecked::Skipped))
        }
    }

    /// The results of all built-in invariants, and of the custom ones that were checked, by id.
    pub fn results(&self) -> BTreeMap<&'static str, CheckResult> {
        let built_in = Invariants::catalogue().into_iter().map(|(id, ..)| id);
        let ids = built_in.chain(self.checked());
        ids.map(|id| (id, self.result(id))).collect()
    }

    /// Lines of text that list every invariant that was not checked, or was only partly checked. A summary is shorter.
    pub fn describe_coverage_gaps(&self) -> Vec<String> {
        let mut groups: BTreeMap<&str, Vec<&str>> = BTreeMap::new();
        for (id, result) in self.results() {
            let heading = match result {
                CheckResult::NotChecked(NotChecked::NotStrict) => {
                    "checked only in scenarios and searches"
                }
                CheckResult::NotChecked(_) => "not checked",
                CheckResult::Passed { skipped } if !skipped.is_empty() => "only partly checked",
                _ => continue,
            };
            groups.entry(heading).or_default().push(id);
        }
        let lines = groups.into_iter();
        lines
            .map(|(heading, ids)| format!("{heading}: {}", ids.join(", ")))
            .chain(self.skipped.contains(&Skip::Spin).then(|| {
                "LIVE-5 fails for the busy loop of KAFKA-21657 only with `pedantic`".to_owned()
            }))
            .collect()
    }
}
