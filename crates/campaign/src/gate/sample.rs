//! Keeps track of which seeds have run on the baseline: all that fail on the patched build, and a sample of the others.
//!
//! The sample is one seed in 16, and at least four. These and the cached seeds are the *compared* seeds: the comparison of hashes and the
//! baseline's counts cover only them.

use determinism::Rng;

use super::decision::ratio;
use super::differences::MAX_EXAMINED_SEEDS;
use crate::result::{BuildRun, SeedResult, ViolationRecord};
use crate::summary::Summary;

/// One in this many passing seeds runs on the baseline without need, to show how often the patch changes a run.
const SAMPLE_INTERVAL: u64 = 16;

/// A seed's place in the order in which the sample grows. It is independent of the seed's result and of its profile.
fn sample_rank(seed: u64) -> u64 {
    Rng::from_seed(!seed).next_u64()
}

pub(super) fn is_sampled(seed: u64) -> bool {
    sample_rank(seed) <= u64::MAX / SAMPLE_INTERVAL
}

impl SeedResult {
    /// Whether the seed has run on the baseline, with another hash.
    pub(crate) fn has_diverged(&self) -> bool {
        self.baseline.iter().any(|run| run.hash != self.hash)
    }

    /// The failures that the baseline's run of this seed lacks.
    pub(super) fn failures_not_on_baseline(&self) -> impl Iterator<Item = &ViolationRecord> {
        self.violations.iter().filter(|record| {
            self.baseline_violations()
                .iter()
                .all(|other| other.signature != record.signature)
        })
    }
}

impl Summary {
    /// In a comparison with a baseline, the number of seeds that have run on both builds.
    pub fn compared_seed_count(&self) -> u64 {
        self.seed_count() - self.uncompared.len() as u64
    }

    /// The failures that `next` has only on the patched build, and that no earlier seed had so. They still await their verdict.
    pub fn new_unconfirmed_failures<'a>(&self, next: &'a SeedResult) -> Vec<&'a ViolationRecord> {
        let is_new = |record: &&ViolationRecord| {
            self.pending
                .iter()
                .flat_map(SeedResult::failures_not_on_baseline)
                .all(|other| other.signature != record.signature)
        };
        next.failures_not_on_baseline().filter(is_new).collect()
    }

    /// The share of the patched build's passing seeds that have run on the baseline.
    pub(super) fn compared_share(&self) -> f64 {
        if self.uncompared.is_empty() {
            return 1.0;
        }
        let failing = self
            .pending
            .iter()
            .filter(|result| !result.violations.is_empty())
            .count() as u64;
        ratio(
            self.compared_seed_count() - failing,
            self.seed_count() - failing,
        )
    }

    /// The seeds that have not run on the baseline, each with the hash of its patched run, in the order in which they should.
    pub(super) fn uncompared_runs(&self) -> Vec<(u64, u64)> {
        let mut runs: Vec<_> = self
            .hashes()
            .filter(|(seed, _)| self.uncompared.contains(seed))
            .collect();
        runs.sort_by_key(|(seed, _)| sample_rank(*seed));
        runs
    }

    pub(crate) fn add_diverged(&mut self, seed: u64) {
        self.diverged += 1;
        self.add_diverged_seeds([seed]);
    }

    pub(crate) fn add_diverged_seeds(&mut self, seeds: impl IntoIterator<Item = u64>) {
        self.diverged_seeds.extend(seeds);
        while self.diverged_seeds.len() > MAX_EXAMINED_SEEDS {
            self.diverged_seeds.pop_last();
        }
    }

    /// Adds the baseline's run of one of [`Self::uncompared_runs`].
    pub(super) fn add_baseline_run(&mut self, (seed, hash): (u64, u64), run: BuildRun) {
        self.uncompared.remove(&seed);
        self.baseline_activity.merge(&run.activity);
        if run.hash != hash {
            self.add_diverged(seed);
        }
        if !run.violations.is_empty() {
            // The summary has counted the patched run already, so the result is otherwise empty.
            self.add_pending(SeedResult {
                seed,
                baseline: Some(run),
                ..SeedResult::default()
            });
        }
    }
}
