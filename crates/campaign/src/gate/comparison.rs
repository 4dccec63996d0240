//! Reruns each seed on a baseline build, and then decides which failures the patch introduced.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::Instant;

use invariants::signature;
use releases::Release;

use super::cache::Cache;
use super::decision::{Evidence, ratio};
use super::reproducer::{ReleaseMapping, Reproducer};
use super::tally::tally;
use crate::build_run::distinct_violations;
use crate::campaign::Campaign;
use crate::compared_failure::{BASELINE, Change, ComparedFailure};
use crate::jobs::Jobs;
use crate::lineages::Lineages;
use crate::result::{BuildRun, SeedResult, ViolationRecord};
use crate::summary::Summary;

/// The shrinking budget in events, for a possibly new failure and for a known one. A real node runs a few thousand events a second.
const SHRINK_BUDGET_EVENTS: [u64; 2] = [60_000, 10_000];

/// A patched build, and the baseline build that takes its place in the baseline runs. Both arrays are `[patched, baseline]`.
#[derive(Clone, Copy, Debug)]
#[non_exhaustive]
pub struct Replacement {
    releases: [Release; 2],
    /// Each release name, bound to the jars of the other build.
    swapped: [Release; 2],
}

impl Replacement {
    /// Pairs two builds. `bind(name, jars)` must return the release `name`, bound to the jars of the release `jars`.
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
    /// Creates a gate that runs `baseline`. The `cache` path must be unique to the baseline's jars, options and kraftsim version.
    pub fn new(baseline: Campaign, replacements: Vec<Replacement>, cache: Option<&Path>) -> Self {
        Gate {
            baseline,
            replacements,
            cache: cache.map(Cache::open).unwrap_or_default(),
        }
    }

    /// Lets the baseline continue the same states as the patched build. The cache does not know them, so it is not used.
    pub fn continue_from(&mut self, lineages: Lineages) {
        self.baseline = self.baseline.clone().continuing(lineages);
        self.cache = Cache::default();
    }

    /// Runs the seed of `result` on the baseline, unless the run is cached, and attaches the run for [`Self::conclude`].
    pub(crate) fn run_baseline(&self, result: &mut SeedResult, campaign: &Campaign) {
        let mut build_run = self.cache.get(result.seed).unwrap_or_else(|| {
            let baseline = self.baseline.run_seed(result.seed, &[]);
            let build_run = BuildRun {
                hash: baseline.hash,
                violations: baseline.comparable_failures(),
            };
            if !self.baseline.has_driver_failure() {
                self.cache.add(result.seed, &build_run);
            }
            build_run
        });
        build_run.remove_accepted(campaign.accepted());
        result.baseline = Some(build_run);
        result.violations = result.comparable_failures();
    }

    /// Classifies each failure, and fails the seeds whose failure the patch introduced. Reproduction stops at about `deadline`.
    pub fn conclude(
        &self,
        campaign: &Campaign,
        summary: &mut Summary,
        (jobs, deadline): (&Jobs, Option<Instant>),
    ) {
        let diverged_share = ratio(summary.diverged, summary.seed_count());
        let mut failures = tally(summary.pending.iter());
        // Classify the patched build's failures first. A failure precedes its possible consequences, whose verdicts depend on its own.
        let stage =
            |failure: &ComparedFailure| (failure.failing_build(), failure.follows.is_some());
        failures.sort_by_key(|failure| {
            (
                stage(failure),
                !failure.violation.likely_causes.is_empty(),
                failure.baseline_seeds > 0,
                Reverse(failure.seeds),
            )
        });
        let mut verdicts: Vec<ComparedFailure> = Vec::new();
        for group in failures.chunk_by(|first, second| stage(first) == stage(second)) {
            let results = jobs.map(group.to_vec(), |mut failure| {
                let cause = verdicts
                    .iter()
                    .find(|cause| failure.follows.as_ref() == Some(&cause.signature));
                let is_consequence = cause.is_some_and(|cause| {
                    cause.result == Change::Introduced && failure.baseline_seeds == 0
                        || failure.failing_build() == BASELINE
                });
                if !is_consequence {
                    self.classify(campaign, &mut failure, diverged_share, deadline);
                }
                // Following another failure does not prove causation, so an unexplained failure stays undecided.
                if is_consequence
                    || failure.follows.is_some()
                        && failure.result != Change::Introduced
                        && !failure.is_possible_regression()
                {
                    failure.result = Change::Consequence;
                }
                failure
            });
            for (result, undecided) in results.into_iter().zip(group) {
                verdicts.push(result.unwrap_or_else(|| undecided.clone()));
            }
        }
        verdicts.sort_by_key(|failure| (failure.result, !failure.is_possible_regression()));
        summary.resolve_pending(|result| apply_verdicts(&verdicts, result));
        summary.compared = verdicts;
    }

    /// Classifies `failure`, if necessary by reproducing it on both builds. `diverged_share` is the fraction of seeds whose runs differ.
    fn classify(
        &self,
        campaign: &Campaign,
        failure: &mut ComparedFailure,
        diverged_share: f64,
        deadline: Option<Instant>,
    ) {
        let (build, common) = (failure.failing_build(), failure.common_seeds);
        let mut campaigns = [campaign, &self.baseline];
        let mut failure_counts = [
            failure.seeds - common,
            failure.baseline_seeds - common,
            common,
        ];
        // From here on, index 0 is the build on which the example seed failed, and index 1 is the other build.
        campaigns.swap(0, build);
        failure_counts.swap(0, build);
        let is_known = build == BASELINE || !failure.violation.likely_causes.is_empty();
        // Shrinking may use 20% of the remaining time, and the whole search 70%. The rest is left for other failures.
        let start = Instant::now();
        let has_used_percent = |percent| {
            deadline.is_some_and(|deadline| {
                start.elapsed() >= deadline.saturating_duration_since(start) * percent / 100
            })
        };
        let reproducer = LazyCell::new(|| {
            let event_budget =
                SHRINK_BUDGET_EVENTS[usize::from(is_known || failure.baseline_seeds > 0)];
            Reproducer::from_seed(
                campaigns,
                &self.release_mapping(build),
                (failure.example_seed, &failure.signature),
                (event_budget, &|| has_used_percent(20)),
            )
        });
        let mut occurred_first = false;
        let (result, attempts) = Evidence {
            failure_counts,
            diverged_share,
            is_known,
        }
        .decide(|schedule, is_mandatory| {
            if has_used_percent(70) && !is_mandatory
                || campaigns
                    .iter()
                    .any(|campaign| campaign.has_driver_failure())
            {
                return None;
            }
            // The failure's position among the run's violations: `Some(None)` if it is absent, `None` if the build cannot run.
            let position = |build| {
                let judgement = reproducer.as_ref()?.run(build, schedule)?;
                let violations = distinct_violations(&judgement).into_iter().map(signature);
                let faults = judgement.logged_faults().iter();
                let mut signatures = violations.chain(faults.map(|fault| fault.signature.clone()));
                Some(signatures.position(|name| name == failure.signature))
            };
            // If the baseline cannot run the reproducer of a new failure, the round counts as a pass on the baseline.
            let other_position =
                position(1).or((!is_known && failure.baseline_seeds == 0).then_some(None))?;
            let suspected_position = position(0)?;
            occurred_first |= suspected_position == Some(0);
            Some([suspected_position.is_some(), other_position.is_some()])
        });
        failure.follows.take_if(|_| occurred_first);
        failure.search = attempts;
        failure.result = match result {
            Change::Introduced if build == BASELINE && attempts.failed_on_other_build > 0 => {
                Change::Shared
            }
            Change::Introduced if build == BASELINE => Change::Fixed,
            result => result,
        };
    }

    fn release_mapping(&self, from_build: usize) -> ReleaseMapping {
        let replacements = self.replacements.iter();
        ReleaseMapping {
            releases: replacements
                .clone()
                .map(|pair| (pair.releases[from_build], pair.releases[1 - from_build]))
                .collect(),
            bindings: replacements.map(|pair| pair.swapped[from_build]).collect(),
        }
    }
}

/// Keeps only the violations that the patch introduced in `result`, and those that follow them. Records the labels of the shared and
/// the fixed ones.
pub(super) fn apply_verdicts(verdicts: &[ComparedFailure], result: &mut SeedResult) {
    let has_change = |change, record: &ViolationRecord| {
        verdicts
            .iter()
            .any(|failure| failure.result == change && failure.signature == record.signature)
    };
    let labels = |change| {
        let records = result
            .violations
            .iter()
            .chain(result.baseline_violations())
            .filter(|record| has_change(change, record));
        let labels: BTreeSet<_> = records.map(ViolationRecord::label).collect();
        Vec::from_iter(labels)
    };
    (result.shared, result.fixed) = (labels(Change::Shared), labels(Change::Fixed));
    let mut introduced = result.violations.clone();
    introduced.retain(|record| {
        let mut later = verdicts
            .iter()
            .filter(|failure| failure.follows_introduced(verdicts));
        has_change(Change::Introduced, record)
            || later.any(|failure| failure.signature == record.signature)
    });
    result.keep_violations(introduced);
}
