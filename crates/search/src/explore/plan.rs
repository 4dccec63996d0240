use std::sync::Arc;

use super::continuation::{Abstraction, Branch, Lineage, Origin, State};
use super::corpus::Entry;
use super::exploration::Exploration;
use super::outcome::SeedOutcome;

/// The cost of a run besides its events, and of saving a cluster, each as a number of events.
const RUN_COST: u64 = 400;
const SAVE_COST: u64 = 100;
/// A cluster with a longer log is not kept. Each of its restarts would cost as much as many other runs.
const MAX_RECORDS: i64 = 3_000;
/// The number of reruns that the attribution of a failure usually takes.
const RERUNS: u64 = 3;

/// One run of a guided search, which any thread can execute. Afterwards, it holds what the run has reached.
#[derive(Debug)]
#[non_exhaustive]
pub struct Plan {
    seed: u64,
    /// The index of the account that pays for the run.
    pub(super) source: usize,
    /// The state to continue; `None` for an ordinary seed.
    entry: Option<Entry>,
    /// The keys of the states for which the run need not save its cluster.
    pub(super) settled: imbl::OrdSet<u64>,
    pub(super) cost: u64,
    pub(super) keys: Vec<u64>,
    /// The clusters that were saved, each with the states that it reached first.
    pub(super) finds: Vec<(Entry, Vec<State>)>,
}

/// The result of a planned run.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct GuidedRun {
    pub outcome: SeedOutcome,
    /// The state that the run has continued; `None` if it was an ordinary seed.
    pub lineage: Option<Lineage>,
    /// Whether the run has a violation that the continued state did not have. An earlier run has reported the others.
    pub has_new_violation: bool,
}

impl GuidedRun {
    /// The exploration that repeats this run with its seed, and finds its [causes](Exploration::causes). `search` is the one that ran.
    pub fn exploration(&self, search: &Exploration) -> Exploration {
        self.lineage
            .iter()
            .cloned()
            .fold(search.clone(), Exploration::continuing)
    }
}

impl Plan {
    pub(super) fn new(
        seed: u64,
        source: usize,
        entry: Option<Entry>,
        settled: imbl::OrdSet<u64>,
    ) -> Self {
        Plan {
            seed,
            source,
            entry,
            settled,
            cost: RUN_COST,
            keys: Vec::new(),
            finds: Vec::new(),
        }
    }

    /// The ordinary seed that generates the cluster of this run.
    pub fn root(&self) -> u64 {
        self.entry
            .as_ref()
            .map_or(self.seed, |entry| entry.lineage.root)
    }

    /// Accounts for the events of an ordinary seed that the caller has run itself.
    pub fn add_events(&mut self, events: u64) {
        self.cost += events;
    }

    /// Makes the run. `exploration` must be that of [`Self::root`].
    pub fn run(&mut self, exploration: &Exploration) -> GuidedRun {
        self.run_continuation(exploration).unwrap_or_else(|| {
            let seed = self.seed;
            let outcome = exploration.run_ordinary(seed, |branch| {
                self.observe(&branch(), &mut Abstraction::default(), || {
                    Lineage::new(Origin::End, seed)
                });
            });
            self.add_events(outcome.events);
            let has_new_violation = outcome.all_violations().next().is_some();
            GuidedRun {
                outcome,
                lineage: None,
                has_new_violation,
            }
        })
    }

    /// Like [`Self::run`], but returns `None` instead of running an ordinary seed.
    pub fn run_continuation(&mut self, exploration: &Exploration) -> Option<GuidedRun> {
        let (
            seed,
            Entry {
                lineage,
                saved,
                events,
            },
        ) = (self.seed, self.entry.take()?);
        let saved = saved.map(Arc::unwrap_or_clone);
        let (mut branch, mut abstraction) = saved.unwrap_or_else(|| rebuild(exploration, &lineage));
        if lineage.is_new_cluster() && !branch.is_complete() {
            self.add_events(branch.events());
            return None;
        }
        let inherited = branch.violation_count();
        branch.advance(seed, u8::MAX, |branch, steps| {
            self.observe(branch, &mut abstraction, || lineage.then(seed, steps));
        });
        let outcome = exploration.finish(branch, seed);
        let has_new_violation = outcome.all_violations().count() > inherited;
        self.add_events(
            outcome.events - events + u64::from(has_new_violation) * RERUNS * outcome.events,
        );
        Some(GuidedRun {
            outcome,
            lineage: Some(lineage),
            has_new_violation,
        })
    }

    fn observe(
        &mut self,
        branch: &Branch,
        abstraction: &mut Abstraction,
        lineage: impl FnOnce() -> Lineage,
    ) {
        let mut wanted = Vec::new();
        abstraction.observe(&branch.cluster.run, &mut |state| {
            if let Err(index) = self.keys.binary_search(&state.key) {
                self.keys.insert(index, state.key);
                wanted.extend((!self.settled.contains(&state.key)).then_some(state));
            }
        });
        if !wanted.is_empty() && branch.records() <= MAX_RECORDS {
            self.cost += SAVE_COST;
            let entry = Entry {
                lineage: lineage(),
                saved: Some(Arc::new((branch.clone(), abstraction.clone()))),
                events: branch.events(),
            };
            self.finds.push((entry, wanted));
        }
    }
}

/// Repeats the way to a state, with the same observations as the first time.
fn rebuild(exploration: &Exploration, lineage: &Lineage) -> (Branch, Abstraction) {
    let (mut branch, mut abstraction) = (exploration.root(lineage), Abstraction::default());
    let mut observe = |branch: &Branch, _| abstraction.observe(&branch.cluster.run, &mut |_| ());
    if lineage.origin == Origin::End {
        observe(&branch, 0);
    }
    for (seed, steps) in &lineage.continuations {
        branch.advance(*seed, *steps, &mut observe);
    }
    (branch, abstraction)
}
