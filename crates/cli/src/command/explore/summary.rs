use std::collections::BTreeMap;

use determinism::Time;
use invariants::Violation;
use search::Failure;
use search::explore::Exploration;
use search::explore::SeedOutcome;

use super::coverage::Coverage;
use campaign::runs_hash::RunsHash;
use files::limits::MAX_FAILURES_KEPT;

/// Why no more seeds ran.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) enum Ended {
    #[default]
    AllRan,
    Interrupted,
    /// The time of `--for` was over.
    Time,
    /// The seeds reached nothing new.
    Saturated,
}

impl Ended {
    /// The word for it in JSON.
    pub(super) fn name(self) -> &'static str {
        match self {
            Ended::AllRan => "all-ran",
            Ended::Interrupted => "interrupted",
            Ended::Time => "time",
            Ended::Saturated => "saturated",
        }
    }
}

/// The ids of the known bugs that cause a violation; none if it is new.
pub(super) type Bugs = Vec<&'static str>;

/// A seed, with the cause of each of its violations.
#[derive(Clone, Debug)]
pub(super) struct TriagedSeed {
    pub(super) outcome: SeedOutcome,
    pub(super) causes: Vec<Bugs>,
}

impl TriagedSeed {
    pub(super) fn of(exploration: &Exploration, mut outcome: SeedOutcome, new_only: bool) -> Self {
        let causes = exploration.known_causes(&outcome).into_iter();
        let mut causes: Vec<Bugs> = causes
            .map(|bugs| bugs.iter().map(|bug| bug.id).collect())
            .collect();
        if new_only {
            let mut each = causes.iter();
            outcome
                .violations
                .retain(|_| each.next().is_some_and(Vec::is_empty));
            causes.retain(Vec::is_empty);
        }
        TriagedSeed { outcome, causes }
    }

    pub(super) fn violations(&self) -> impl Iterator<Item = (&Violation, &Bugs)> {
        self.outcome.violations.iter().zip(&self.causes)
    }

    fn is_new(&self) -> bool {
        self.causes.iter().any(Vec::is_empty)
    }
}

/// The outcomes of the seeds, counted.
#[derive(Clone, Debug, Default)]
pub(super) struct Summary {
    /// How many seeds ran.
    pub(super) ran: u64,
    /// Why no more seeds ran.
    pub(super) ended: Ended,
    /// How many seeds did not hold.
    pub(super) failed: u64,
    /// How many of them have a violation that no known bug explains.
    pub(super) new: u64,
    /// The first failing seeds, at most [`MAX_FAILURES_KEPT`]; those with a new failure come first.
    pub(super) failures: Vec<TriagedSeed>,
    /// The seeds of each distinct failure, the new failures first.
    pub(super) distinct: BTreeMap<(Bugs, Failure), FailingSeeds>,
    /// The last seed.
    pub(super) last: Option<SeedOutcome>,
    /// How many seeds each invariant failed in.
    pub(super) by_invariant: BTreeMap<&'static str, u64>,
    pub(super) events: u64,
    pub(super) messages: u64,
    pub(super) faults: u64,
    pub(super) simulated_us: u64,
    /// The longest recovery, and whose.
    pub(super) slowest: Option<(Time, u64)>,
    /// What they reached.
    pub(super) coverage: Coverage,
    hash: RunsHash,
}

/// The seeds that fail in the same way.
#[derive(Clone, Debug)]
pub(super) struct FailingSeeds {
    pub(super) count: u64,
    /// The first ones.
    pub(super) seeds: Vec<u64>,
    /// The seed that fails earliest: its run is the shortest.
    pub(super) earliest: SeedOutcome,
    /// The violation in that run.
    pub(super) violation: Violation,
    pub(super) bugs: Bugs,
}

/// How many seeds of a failure are named.
const NAMED: usize = 10;

impl FailingSeeds {
    fn take(&mut self, outcome: &SeedOutcome, violation: &Violation) {
        self.count += 1;
        if self.seeds.len() < NAMED {
            self.seeds.push(outcome.seed);
        }
        if violation.at < self.violation.at {
            (self.earliest, self.violation) = (outcome.clone(), violation.clone());
        }
    }
}

impl Summary {
    /// Whether Ctrl-C came before the last seed.
    pub(super) fn is_interrupted(&self) -> bool {
        self.ended == Ended::Interrupted
    }

    /// Takes in the next seed, and returns the failures that no earlier seed had.
    pub(super) fn take(&mut self, seed: TriagedSeed) -> Vec<(Bugs, Failure)> {
        let outcome = &seed.outcome;
        self.ran += 1;
        self.events += outcome.events;
        self.messages += outcome.messages;
        self.faults += outcome.faults;
        self.simulated_us += outcome.simulated.as_micros();
        self.hash.take(outcome.hash);
        self.coverage.take(&outcome.reached);
        if let Some(took) = outcome.recovered_in
            && self.slowest.is_none_or(|(longest, _)| took > longest)
        {
            self.slowest = Some((took, outcome.seed));
        }
        let mut first_found = Vec::new();
        for (violation, bugs) in seed.violations() {
            *self.by_invariant.entry(violation.id).or_default() += 1;
            let key = (bugs.clone(), Failure::of(violation));
            let seeds = self.distinct.entry(key).or_insert_with_key(|key| {
                first_found.push(key.clone());
                FailingSeeds {
                    count: 0,
                    seeds: Vec::new(),
                    earliest: outcome.clone(),
                    violation: violation.clone(),
                    bugs: bugs.clone(),
                }
            });
            seeds.take(outcome, violation);
        }
        if !outcome.violations.is_empty() {
            self.failed += 1;
            self.new += u64::from(seed.is_new());
            let at = self
                .failures
                .partition_point(|one| one.is_new() || !seed.is_new());
            if at < MAX_FAILURES_KEPT {
                self.failures.insert(at, seed.clone());
                self.failures.truncate(MAX_FAILURES_KEPT);
            }
        }
        self.last = Some(seed.outcome);
        first_found
    }

    /// One number for all runs, in seed order.
    pub(super) fn hash(&self) -> u64 {
        self.hash.value()
    }
}
