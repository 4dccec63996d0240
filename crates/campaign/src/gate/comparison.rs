//! Runs seeds and reproducers on a baseline build, for the comparison with a patched one.

use std::path::Path;
use std::time::Instant;

use invariants::signature;
use releases::Release;

use super::cache::Cache;
use super::differences::Examined;
use super::reproducer::{ReleaseMapping, Reproducer};
use super::sample::is_sampled;
use super::verdicts::{Builds, Comparison, Failures};
use crate::build_run::distinct;
use crate::campaign::Campaign;
use crate::compared_failure::ComparedFailure;
use crate::differences::Differences;
use crate::jobs::Jobs;
use crate::result::{BuildRun, SeedResult};
use crate::summary::Summary;

/// A patched build, and the baseline build that takes its place in the baseline runs. Both arrays are `[patched, baseline]`.
#[derive(Clone, Copy, Debug)]
pub struct Replacement {
    pub releases: [Release; 2],
    /// Each release name, bound to the jars of the other build.
    pub swapped: [Release; 2],
}

/// A regression gate: compares the failures of a campaign with those of a baseline build.
#[derive(Debug)]
pub struct Gate {
    pub(crate) baseline: Campaign,
    replacements: Vec<Replacement>,
    cache: Cache,
    /// Whether every seed runs on the baseline at once. Otherwise only the failing seeds and a sample do, and [`Self::conclude`] runs
    /// what else it needs. A shard must not leave that work to the one machine that merges.
    pub compares_every_seed: bool,
}

impl Gate {
    /// Creates a gate that runs `baseline`, which must accept the same as the patched build's campaign. The `cache` path must be unique
    /// to the baseline's jars, options and kraftsim version.
    pub fn new(baseline: Campaign, replacements: Vec<Replacement>, cache: Option<&Path>) -> Self {
        Gate {
            baseline,
            replacements,
            cache: cache.map_or_default(Cache::open),
            compares_every_seed: false,
        }
    }

    /// Attaches the baseline's run of the seed to `result`, for [`Self::conclude`], if the seed has failed, is sampled or is cached.
    pub(crate) fn run_baseline(&self, result: &mut SeedResult) {
        result.violations = result.comparable_failures();
        result.is_uncompared = result.violations.is_empty()
            && !self.compares_every_seed
            && !is_sampled(result.seed)
            && self.cache.get(result.seed).is_none();
        if !result.is_uncompared {
            result.baseline = Some(self.baseline_run(result.seed));
        }
    }

    fn baseline_run(&self, seed: u64) -> BuildRun {
        let cached = self.cache.get(seed);
        cached.unwrap_or_else(|| BuildRun::of(&self.run_and_cache(seed)))
    }

    fn run_and_cache(&self, seed: u64) -> SeedResult {
        let result = self.baseline.run_seed(seed, &[]);
        if !self.baseline.has_driver_failure() && self.cache.get(seed).is_none() {
            self.cache.add(seed, &BuildRun::of(&result));
        }
        result
    }

    /// Classifies each failure, fails the seeds whose failure the patch introduced, and finds the [`Differences`]. The runs for
    /// this stop at about `deadline`.
    pub fn conclude(
        &self,
        campaign: &Campaign,
        summary: &mut Summary,
        (jobs, deadline): (&Jobs, Option<Instant>),
    ) {
        let builds = GateBuilds {
            gate: self,
            campaign,
        };
        Comparison::new(&builds, jobs, deadline).conclude(summary);
        let should_stop = || deadline.is_some_and(|deadline| Instant::now() >= deadline);
        summary.differences = Differences::find(summary, jobs, &should_stop, |seed, hash| {
            let is_same = |baseline_hash| baseline_hash == hash || builds.has_driver_failure();
            if self.cache.get(seed).is_some_and(|run| is_same(run.hash)) {
                return Examined::Same;
            }
            let baseline = self.run_and_cache(seed);
            if is_same(baseline.hash) {
                return Examined::Same;
            }
            let ours = campaign.run_seed(seed, &[]);
            Examined::of(ours.outputs.as_deref(), baseline.outputs.as_deref())
        });
    }
}

/// The baseline of a gate, and the patched build's campaign.
struct GateBuilds<'a> {
    gate: &'a Gate,
    campaign: &'a Campaign,
}

impl<'a> Builds for GateBuilds<'a> {
    type Reproducer = Reproducer<'a>;

    fn has_driver_failure(&self) -> bool {
        self.campaign.has_driver_failure() || self.gate.baseline.has_driver_failure()
    }

    fn run_baseline(&self, seed: u64) -> BuildRun {
        self.gate.baseline_run(seed)
    }

    fn shrink(
        &self,
        failure: &ComparedFailure,
        limits: (u64, &(dyn Fn() -> bool + Sync)),
    ) -> Option<Reproducer<'a>> {
        let build = failure.failing_build();
        let mut campaigns = [self.campaign, &self.gate.baseline];
        campaigns.swap(0, build);
        let replacements = || self.gate.replacements.iter();
        let mapping = ReleaseMapping {
            releases: replacements()
                .map(|pair| (pair.releases[build], pair.releases[1 - build]))
                .collect(),
            bindings: replacements().map(|pair| pair.swapped[build]).collect(),
        };
        Reproducer::from_seed(campaigns, &mapping, failure, limits)
    }

    fn rerun(&self, reproducer: &Reproducer<'a>, build: usize, schedule: u64) -> Option<Failures> {
        let judgement = reproducer.run(build, schedule)?;
        let violations = distinct(judgement.violations()).into_iter();
        let faults = judgement.logged_faults().iter();
        Some(Failures {
            violations: violations
                .map(|entry| signature(&entry.violation))
                .collect(),
            logged_faults: faults.map(|fault| fault.signature.clone()).collect(),
        })
    }
}
