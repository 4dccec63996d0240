//! [`Gate`]: runs seeds on the baseline, and gives the verdict when all have run.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::path::Path;
use std::time::Instant;

use invariants::signature;
use releases::Release;

use super::cache::Cache;
use super::decision::{Evidence, ratio};
use super::probe::{Probe, Translation};
use super::tally::tally;
use crate::build_run::distinct;
use crate::campaign::Campaign;
use crate::compared::{BASELINE, Change, ComparedFailure};
use crate::jobs::Jobs;
use crate::result::{BuildRun, SeedResult, ViolationRecord};
use crate::summary::Summary;

/// The shrinking budget in events, for a possibly new failure and for a known one. A real node runs a few thousand events a second.
const EFFORT: [u64; 2] = [60_000, 10_000];

/// A patched build and the baseline build that replaces it. Both arrays are `[patched, baseline]`.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Replacement {
    releases: [Release; 2],
    /// Each release name, bound to the jars of the other build.
    swapped: [Release; 2],
}

impl Replacement {
    /// `bind(name, jars)` must return the release `name`, bound to the jars of the release `jars`.
    pub fn new(
        patched: Release,
        baseline: Release,
        bind: impl Fn(Release, Release) -> Release,
    ) -> Self {
        Replacement {
            releases: [patched, baseline],
            swapped: [bind(patched, baseline), bind(baseline, patched)],
        }
    }
}

/// A regression gate: compares the failures of a campaign with those of a baseline build.
#[derive(Debug)]
pub struct Gate {
    pub(crate) baseline: Campaign,
    replacements: Vec<Replacement>,
    cache: Cache,
}

impl Gate {
    /// `baseline` is the campaign with the replaced releases. The name of `cache` must identify its jars, its options and this program.
    pub fn new(baseline: Campaign, replacements: Vec<Replacement>, cache: Option<&Path>) -> Self {
        Gate {
            baseline,
            replacements,
            cache: cache.map(Cache::open).unwrap_or_default(),
        }
    }

    /// Adds the run of the baseline to a result, whose verdict then waits for [`Self::conclude`].
    pub(crate) fn add_to(&self, result: &mut SeedResult, campaign: &Campaign) {
        let mut build_run = self.cache.get(result.seed).unwrap_or_else(|| {
            let SeedResult {
                hash, violations, ..
            } = self.baseline.seed(result.seed, &[]);
            let build_run = BuildRun { hash, violations };
            if !self.baseline.has_driver_failure() {
                self.cache.add(result.seed, &build_run);
            }
            build_run
        });
        build_run.accept(campaign.accepted());
        result.baseline = Some(build_run);
    }

    /// Classifies each failure, and fails the seeds whose failure the patch introduced. Reproduction stops at about `until`.
    pub fn conclude(
        &self,
        campaign: &Campaign,
        summary: &mut Summary,
        (jobs, until): (&Jobs, Option<Instant>),
    ) {
        let diverged = ratio(summary.diverged, summary.ran());
        let mut failures = tally(summary.pending.iter());
        // Failures that can fail the gate are searched first. A consequence needs the result of its cause.
        let stage = |failure: &ComparedFailure| (failure.build(), failure.follows.is_some());
        failures.sort_by_key(|failure| {
            (
                stage(failure),
                !failure.violation.probably.is_empty(),
                failure.baseline_seeds > 0,
                Reverse(failure.seeds),
            )
        });
        let mut decided: Vec<ComparedFailure> = Vec::new();
        for group in failures.chunk_by(|first, second| stage(first) == stage(second)) {
            let results = jobs.map(group.to_vec(), |mut failure| {
                let cause = decided
                    .iter()
                    .find(|cause| failure.follows.as_ref() == Some(&cause.signature));
                let is_settled = cause.is_some_and(|cause| {
                    cause.result == Change::Introduced && failure.baseline_seeds == 0
                        || failure.build() == BASELINE
                });
                if !is_settled {
                    self.search(campaign, &mut failure, diverged, until);
                }
                // Following another failure does not prove causation, so an unexplained failure stays undecided.
                if is_settled
                    || failure.follows.is_some()
                        && failure.result != Change::Introduced
                        && !failure.is_open()
                {
                    failure.result = Change::Consequence;
                }
                failure
            });
            decided.extend(
                results
                    .into_iter()
                    .zip(group)
                    .map(|(result, undecided)| result.unwrap_or_else(|| undecided.clone())),
            );
        }
        decided.sort_by_key(|failure| (failure.result, !failure.is_open()));
        summary.settle(|result| apply(&decided, result));
        summary.compared = decided;
    }

    fn search(
        &self,
        campaign: &Campaign,
        failure: &mut ComparedFailure,
        diverged: f64,
        until: Option<Instant>,
    ) {
        let (build, common) = (failure.build(), failure.common_seeds);
        let mut campaigns = [campaign, &self.baseline];
        let mut seeds = [
            failure.seeds - common,
            failure.baseline_seeds - common,
            common,
        ];
        campaigns.swap(0, build);
        seeds.swap(0, build);
        let is_known = build == BASELINE || !failure.violation.probably.is_empty();
        // Shrinking may use 20% of the remaining time, and the whole search 70%. The rest is left for other failures.
        let start = Instant::now();
        let has_used_percent = |percent| {
            until.is_some_and(|until| {
                start.elapsed() >= until.saturating_duration_since(start) * percent / 100
            })
        };
        let probe = LazyCell::new(|| {
            let effort = EFFORT[usize::from(is_known || failure.baseline_seeds > 0)];
            Probe::from_seed(
                campaigns,
                &self.translation(build),
                (failure.example_seed, &failure.signature),
                (effort, &|| has_used_percent(20)),
            )
        });
        let mut was_first = false;
        let (result, attempts) = Evidence {
            seeds,
            diverged,
            is_known,
        }
        .decide(|schedule, is_needed| {
            if has_used_percent(70) && !is_needed
                || campaigns
                    .iter()
                    .any(|campaign| campaign.has_driver_failure())
            {
                return None;
            }
            let position = |build| {
                let judgement = probe.as_ref()?.run(build, schedule)?;
                Some(
                    distinct(&judgement)
                        .into_iter()
                        .position(|violation| signature(violation) == failure.signature),
                )
            };
            // If the baseline cannot run this path, that counts as a pass there, but only for a failure that is new.
            let other =
                position(1).or((!is_known && failure.baseline_seeds == 0).then_some(None))?;
            let suspected = position(0)?;
            was_first |= suspected == Some(0);
            Some([suspected.is_some(), other.is_some()])
        });
        failure.follows.take_if(|_| was_first);
        failure.search = attempts;
        failure.result = match result {
            Change::Introduced if build == BASELINE && attempts.failed_on_other_build > 0 => {
                Change::Shared
            }
            Change::Introduced if build == BASELINE => Change::Fixed,
            result => result,
        };
    }

    fn translation(&self, from: usize) -> Translation {
        let replacements = self.replacements.iter();
        Translation {
            releases: replacements
                .clone()
                .map(|pair| (pair.releases[from], pair.releases[1 - from]))
                .collect(),
            bindings: replacements.map(|pair| pair.swapped[from]).collect(),
        }
    }
}

/// Keeps only the violations that the patch introduced, and lists the shared and the fixed ones.
pub(super) fn apply(decided: &[ComparedFailure], result: &mut SeedResult) {
    let has_change = |change, record: &ViolationRecord| {
        decided
            .iter()
            .any(|failure| failure.result == change && failure.signature == record.signature)
    };
    let labels = |change| {
        let records = result
            .violations
            .iter()
            .chain(result.on_baseline())
            .filter(|record| has_change(change, record));
        Vec::from_iter(
            records
                .map(ViolationRecord::label)
                .collect::<std::collections::BTreeSet<_>>(),
        )
    };
    (result.shared, result.fixed) = (labels(Change::Shared), labels(Change::Fixed));
    let mut introduced = result.violations.clone();
    introduced.retain(|record| has_change(Change::Introduced, record));
    result.keep_violations(introduced);
}
