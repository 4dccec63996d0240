//! [`Batch`]: the verdicts of many runs, and the one rule that turns them into an exit status.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};

use super::doubt::Doubt;
use super::{
    Acceptance, AcceptedBugs, JudgedViolation, Judgement, KnownBugsHit, ResultCounts, RunResult,
    Status,
};

/// Identifies a failure across runs. The default is one that has neither an invariant nor a line, such as a differing transcript.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FailureKey {
    /// The known bugs behind it; empty for a new failure.
    pub causes: Vec<(String, Acceptance)>,
    pub invariant: Option<String>,
    /// The byte offset of a line that has failed.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub line: Option<usize>,
}

impl FailureKey {
    /// The failure of the line at this byte offset.
    pub fn of_line(offset: usize) -> Self {
        FailureKey {
            line: Some(offset),
            ..FailureKey::default()
        }
    }

    pub fn is_accepted(&self) -> bool {
        !self.causes.is_empty() && self.causes.iter().all(|(_, how)| how.is_accepted())
    }

    /// The names of the causes.
    pub fn names(&self) -> Vec<String> {
        self.causes.iter().map(|(name, _)| name.clone()).collect()
    }
}

/// A verdict, reduced to what a batch counts. Runs of one kind have failed in the same way.
#[derive(Clone, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct RunKind {
    pub result: RunResult,
    /// What the scenario does not expect, accepted or not. The violations come first, in the order of their times.
    pub failures: Vec<FailureKey>,
    #[serde(default, skip_serializing_if = "BTreeSet::is_empty")]
    pub doubts: BTreeSet<Doubt>,
}

impl RunKind {
    /// A run that has only this failure, which no known bug explains.
    pub fn failed(failure: FailureKey) -> Self {
        RunKind {
            result: RunResult::Failed,
            failures: vec![failure],
            doubts: BTreeSet::new(),
        }
    }

    /// The first failure that is not accepted.
    pub fn first_failure(&self) -> Option<&FailureKey> {
        self.failures.iter().find(|key| !key.is_accepted())
    }
}

impl From<RunResult> for RunKind {
    /// A run without a failure.
    fn from(result: RunResult) -> Self {
        RunKind {
            result,
            ..RunKind::default()
        }
    }
}

impl Judgement {
    /// What a [`Batch`] counts of this verdict.
    pub fn kind(&self) -> RunKind {
        let mut entries: Vec<&JudgedViolation> = self.violations().collect();
        entries.retain(|entry| self.status(entry) != Status::Expected);
        entries.sort_by_key(|entry| entry.violation.at);
        let mut failures = Vec::new();
        for entry in entries {
            let causes = self.causes_of(entry).into_iter();
            let key = FailureKey {
                causes: causes
                    .map(|bug| (bug.to_owned(), self.acceptance(bug)))
                    .collect(),
                invariant: Some(entry.violation.id.to_owned()),
                line: None,
            };
            // A violation that is accepted by its signature has no cause that could say so.
            let is_judged = key.is_accepted() == (self.status(entry) == Status::Accepted);
            failures.extend((is_judged && !failures.contains(&key)).then_some(key));
        }
        let line = self.failed_lines().next();
        failures.extend(line.map(|line| FailureKey::of_line(line.span.start)));
        failures.extend(self.has_other_failure().then(FailureKey::default));
        RunKind {
            result: self.result(),
            failures,
            doubts: self.doubts().collect(),
        }
    }
}

/// How a batch ends, from the best to the worst. Each has its exit status.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Conclusion {
    /// All that was asked for was checked, and all that is wrong was accepted.
    Success,
    NoVerdict,
    /// Nothing has failed, but some variants have not run.
    Incomplete,
    Failure,
}

impl Conclusion {
    pub fn exit_status(self) -> u8 {
        match self {
            Conclusion::Success => 0,
            Conclusion::Failure => 1,
            Conclusion::NoVerdict => 2,
            Conclusion::Incomplete => 130,
        }
    }
}

/// The runs that are alike.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Group<V> {
    pub count: u64,
    /// The least of their variants.
    pub example: V,
}

impl<V: Ord + Clone> Group<V> {
    fn add_to<K: Ord>(self, groups: &mut BTreeMap<K, Group<V>>, key: K) {
        let example = self.example.clone();
        let group = groups.entry(key).or_insert(Group { count: 0, example });
        group.count += self.count;
        if self.example < group.example {
            group.example = self.example;
        }
    }
}

/// The verdicts of some variants of a run, such as seeds, fault points or the cells of a matrix. Merging is associative and commutative.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(
    from = "Vec<(RunKind, Group<V>)>",
    into = "Vec<(RunKind, Group<V>)>",
    bound(serialize = "V: Ord + Clone + Serialize"),
    bound(deserialize = "V: Ord + Clone + Deserialize<'de>")
)]
pub struct Batch<V = ()> {
    kinds: BTreeMap<RunKind, Group<V>>,
    /// The doubts about the whole batch. Like `is_incomplete`, they are not stored.
    pub doubts: BTreeSet<Doubt>,
    /// Whether some of the requested variants have not run.
    pub is_incomplete: bool,
}

impl<V: Ord + Clone> Batch<V> {
    /// Adds one run.
    pub fn add(&mut self, variant: V, kind: RunKind) {
        self.add_many(variant, kind, 1);
    }

    /// Adds `count` runs, of which `example` is the least. With a count of 0, the kind still decides the conclusion.
    pub fn add_many(&mut self, example: V, kind: RunKind, count: u64) {
        Group { count, example }.add_to(&mut self.kinds, kind);
    }

    /// Adds the runs and the doubts of another batch.
    pub fn merge(&mut self, other: Batch<V>) {
        for (kind, group) in other.kinds {
            group.add_to(&mut self.kinds, kind);
        }
        self.doubts.extend(other.doubts);
        self.is_incomplete |= other.is_incomplete;
    }

    /// The same verdicts without their examples, so that batches of different variants can be merged.
    pub fn without_examples(&self) -> Batch {
        let mut batch = Batch {
            kinds: BTreeMap::new(),
            doubts: self.doubts.clone(),
            is_incomplete: self.is_incomplete,
        };
        for (kind, group) in &self.kinds {
            batch.add_many((), kind.clone(), group.count);
        }
        batch
    }

    /// Decides again which known bugs are accepted.
    pub fn accept(&mut self, accepted: &AcceptedBugs) {
        for (mut kind, group) in std::mem::take(&mut self.kinds) {
            for (name, how) in kind.failures.iter_mut().flat_map(|key| &mut key.causes) {
                *how = match how {
                    Acceptance::Injected => Acceptance::Injected,
                    _ if accepted.names(name) => Acceptance::Explicitly,
                    _ => Acceptance::NotAccepted,
                };
            }
            group.add_to(&mut self.kinds, kind);
        }
    }

    pub fn kinds(&self) -> impl Iterator<Item = (&RunKind, &Group<V>)> {
        self.kinds.iter()
    }

    /// The runs that fail the batch, by their first failure that is not accepted.
    pub fn failures(&self) -> BTreeMap<&FailureKey, Group<V>> {
        let mut groups = BTreeMap::new();
        for (kind, group) in &self.kinds {
            if let Some(key) = kind.first_failure() {
                group.clone().add_to(&mut groups, key);
            }
        }
        groups
    }

    /// The number of runs that fail the batch.
    pub fn failed_count(&self) -> u64 {
        self.failures().values().map(|group| group.count).sum()
    }

    pub fn results(&self) -> ResultCounts {
        let mut counts = ResultCounts::default();
        for (kind, group) in &self.kinds {
            counts.add(kind.result, group.count);
        }
        counts
    }

    /// The known bugs of all runs. Mutants are none.
    pub fn known_bugs(&self) -> KnownBugsHit {
        let failures = self.kinds.keys().flat_map(|kind| &kind.failures);
        let causes = failures.flat_map(|key| &key.causes);
        let bugs = causes.filter(|(name, _)| releases::harm(name).is_some());
        bugs.cloned().collect()
    }

    /// All runs as one, for a batch of batches.
    pub fn as_one_run(&self) -> RunKind {
        let kinds = || self.kinds.keys();
        let doubts = kinds().flat_map(|kind| &kind.doubts).chain(&self.doubts);
        let failures: BTreeSet<_> = kinds().flat_map(|kind| &kind.failures).collect();
        RunKind {
            result: kinds().map(|kind| kind.result).max().unwrap_or_default(),
            failures: failures.into_iter().cloned().collect(),
            doubts: doubts.cloned().collect(),
        }
    }

    pub fn conclusion(&self) -> Conclusion {
        let all = self.as_one_run();
        if all.first_failure().is_some() {
            Conclusion::Failure
        } else if self.is_incomplete {
            Conclusion::Incomplete
        } else if !all.doubts.is_empty() || self.kinds.is_empty() {
            Conclusion::NoVerdict
        } else {
            Conclusion::Success
        }
    }

    /// The worst result of any run; `None` if the batch is incomplete or has no verdict.
    pub fn result(&self) -> Option<RunResult> {
        let has_result = matches!(self.conclusion(), Conclusion::Success | Conclusion::Failure);
        has_result.then(|| self.as_one_run().result)
    }
}

impl<V> Default for Batch<V> {
    fn default() -> Self {
        Batch {
            kinds: BTreeMap::new(),
            doubts: BTreeSet::new(),
            is_incomplete: false,
        }
    }
}

impl From<RunKind> for Batch {
    fn from(kind: RunKind) -> Self {
        let mut batch = Batch::default();
        batch.add((), kind);
        batch
    }
}

impl<V> From<Vec<(RunKind, Group<V>)>> for Batch<V> {
    fn from(kinds: Vec<(RunKind, Group<V>)>) -> Self {
        Batch {
            kinds: kinds.into_iter().collect(),
            ..Batch::default()
        }
    }
}

impl<V> From<Batch<V>> for Vec<(RunKind, Group<V>)> {
    fn from(batch: Batch<V>) -> Self {
        batch.kinds.into_iter().collect()
    }
}
