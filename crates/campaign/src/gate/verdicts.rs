//! [`Comparison`]: gives each failure its verdict, with as few runs of the baseline as that takes.
//!
//! Every seed that fails on the patched build has run on the baseline, so a further run can only add a failure of the baseline alone.
//! The worst case for the patch is therefore that the baseline passes all remaining seeds. If the patch passes even then, they need
//! not run. Otherwise they do, so a failing verdict rests on all seeds, or at a deadline on a test that allows for the missing ones.
//!
//! A failure of the baseline alone cannot change the status, so it gets few reruns. If the patched build fails in another way in its
//! place, the failure is hidden by that one, and not fixed.

use std::cell::LazyCell;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BTreeSet};
use std::sync::{Mutex, PoisonError};
use std::time::Instant;

use super::decision::{Evidence, ratio};
use super::tally::tally;
use crate::compared_failure::{BASELINE, Change, ComparedFailure, PATCHED};
use crate::jobs::Jobs;
use crate::result::{BuildRun, SeedResult, ViolationRecord};
use crate::summary::Summary;

/// The shrinking budget in events, for a possibly new failure and for a known one. A real node runs a few thousand events a second.
const SHRINK_BUDGET_EVENTS: [u64; 2] = [60_000, 10_000];
/// Even a short campaign compares this many seeds, to show whether the patch changes their runs.
const MIN_COMPARED_SEEDS: u64 = 4;
/// The sample grows by half at a time, up to this many seeds. The number of threads does not matter, so it changes no result.
const MAX_BATCH_SEEDS: u64 = 64;
/// The failures of the baseline alone cannot change the exit status, so together they get one run for this many seeds.
const SEEDS_PER_BASELINE_RERUN: u64 = 10;
/// With fewer rounds, Fisher's test cannot show that a failure is fixed.
const MIN_ROUNDS_TO_FIX: u64 = 7;

/// The runs that a comparison can ask for.
pub(super) trait Builds: Sync {
    type Reproducer;

    /// Whether all further runs are invalid.
    fn has_driver_failure(&self) -> bool;

    fn run_baseline(&self, seed: u64) -> BuildRun;

    /// Shrinks the example of `failure` within a budget of events, or until told to stop. `None` if the seed does not reproduce it.
    fn shrink(
        &self,
        failure: &ComparedFailure,
        limits: (u64, &(dyn Fn() -> bool + Sync)),
    ) -> Option<Self::Reproducer>;

    /// Runs `reproducer` on `build`, where 0 is the build of the example. `None` if that build cannot run it.
    fn rerun(&self, reproducer: &Self::Reproducer, build: usize, schedule: u64)
    -> Option<Failures>;
}

/// The signatures of one rerun.
#[derive(Clone, Debug, Default)]
pub(super) struct Failures {
    pub(super) violations: Vec<String>,
    pub(super) logged_faults: Vec<String>,
}

impl Failures {
    fn position(&self, signature: &str) -> Option<usize> {
        let mut signatures = self.violations.iter().chain(&self.logged_faults);
        signatures.position(|name| name == signature)
    }
}

/// What the tests assume about the seeds that have not run on the baseline. [`Evidence`] describes the fields.
#[derive(Clone, Copy)]
struct Shares {
    diverged: f64,
    compared: f64,
}

impl Shares {
    /// The baseline passes them all, with the same runs as the patched build.
    fn worst_case(summary: &Summary) -> Self {
        Shares {
            diverged: ratio(summary.diverged, summary.seed_count()),
            compared: 1.0,
        }
    }

    /// They are like the compared ones. One more diverged seed keeps a small sample from making divergence look rare.
    fn estimated(summary: &Summary) -> Self {
        let margin = u64::from(!summary.uncompared.is_empty());
        Shares {
            diverged: ratio(
                summary.diverged + margin,
                summary.compared_seed_count() + margin,
            ),
            compared: summary.compared_share(),
        }
    }

    fn evidence(self, failure: &ComparedFailure) -> Evidence {
        let common = failure.common_seeds;
        let (patched, baseline) = (failure.seeds - common, failure.baseline_seeds - common);
        if failure.failing_build() == BASELINE {
            // The patched build has run every seed. One that fails in another way is no evidence of a fix.
            return Evidence {
                failure_counts: [baseline - failure.hidden_seeds, 0, 0],
                diverged_share: self.diverged,
                compared_share: 1.0,
                is_known: true,
            };
        }
        Evidence {
            failure_counts: [patched, baseline, common],
            diverged_share: self.diverged,
            compared_share: self.compared,
            is_known: !failure.violation.likely_causes.is_empty(),
        }
    }
}

/// The comparison at the end of one campaign.
pub(super) struct Comparison<'a, B> {
    builds: &'a B,
    jobs: &'a Jobs,
    deadline: Option<Instant>,
    /// The reruns so far, by signature and schedule. A failure is decided again after more seeds have run on the baseline.
    rounds: Mutex<BTreeMap<(String, u64), [Failures; 2]>>,
}

impl<'a, B: Builds> Comparison<'a, B> {
    pub(super) fn new(builds: &'a B, jobs: &'a Jobs, deadline: Option<Instant>) -> Self {
        Comparison {
            builds,
            jobs,
            deadline,
            rounds: Mutex::default(),
        }
    }

    pub(super) fn conclude(&self, summary: &mut Summary) {
        let is_sample_enough = self.extend_sample(summary, |summary| {
            summary.compared_seed_count() >= MIN_COMPARED_SEEDS && !has_suspect(summary)
        });
        let passing_verdicts = is_sample_enough
            .then(|| self.classify_patched(summary, Shares::worst_case(summary)))
            .filter(|verdicts| summary.uncompared.is_empty() || !verdicts.iter().any(is_alarm));
        let mut verdicts = passing_verdicts.unwrap_or_else(|| {
            if is_sample_enough {
                self.extend_sample(summary, |_| false);
            }
            self.classify_patched(summary, Shares::estimated(summary))
        });
        self.classify_baseline(summary, &mut verdicts);
        verdicts.sort_by_key(|failure| (failure.result, !failure.is_possible_regression()));
        summary.resolve_pending(|result| apply_verdicts(&verdicts, result));
        summary.compared = verdicts;
    }

    /// Returns a function that says whether a percentage of the time that now remains has been used.
    fn start_timer(&self) -> impl Fn(u32) -> bool + Sync + use<B> {
        let (start, deadline) = (Instant::now(), self.deadline);
        move |percent| {
            deadline.is_some_and(|deadline| {
                start.elapsed() >= deadline.saturating_duration_since(start) * percent / 100
            })
        }
    }

    /// Runs more seeds on the baseline until `is_enough` holds, for at most half of the remaining time. Returns whether it holds.
    fn extend_sample(&self, summary: &mut Summary, is_enough: impl Fn(&Summary) -> bool) -> bool {
        let has_used_percent = self.start_timer();
        let should_stop = || has_used_percent(50) || self.builds.has_driver_failure();
        let mut remaining = summary.uncompared_runs().into_iter();
        while !is_enough(summary) {
            let compared = summary.compared_seed_count();
            let size = match MIN_COMPARED_SEEDS.saturating_sub(compared) {
                0 => (compared / 2).min(MAX_BATCH_SEEDS),
                missing => missing,
            };
            let batch: Vec<_> = remaining.by_ref().take(size as usize).collect();
            if batch.is_empty() || should_stop() || self.jobs.interrupted() {
                return false;
            }
            let runs = self.jobs.map(batch, |(seed, hash)| {
                (!should_stop()).then(|| ((seed, hash), self.builds.run_baseline(seed)))
            });
            for (patched, baseline) in runs.into_iter().flatten().flatten() {
                summary.add_baseline_run(patched, baseline);
            }
        }
        true
    }

    /// Classifies the failures that the patched build has shown.
    fn classify_patched(&self, summary: &Summary, shares: Shares) -> Vec<ComparedFailure> {
        let mut failures = failures_of(summary, PATCHED);
        // A failure precedes its possible consequences, whose verdicts depend on its own.
        failures.sort_by_key(|failure| {
            (
                failure.follows.is_some(),
                !failure.violation.likely_causes.is_empty(),
                failure.baseline_seeds > 0,
                Reverse(failure.seeds),
            )
        });
        let mut verdicts: Vec<ComparedFailure> = Vec::new();
        for group in failures.chunk_by(|a, b| a.follows.is_some() == b.follows.is_some()) {
            let results = self.jobs.map(group.to_vec(), |mut failure| {
                let is_consequence = failure.is_only_after_introduced(&verdicts);
                if !is_consequence {
                    self.classify(&mut failure, shares, u64::MAX);
                    failure.needs_baseline_seeds = failure.result != Change::Introduced
                        && shares.evidence(&failure).needs_more_seeds();
                }
                if failure.needs_baseline_seeds {
                    failure.result = Change::Undecided;
                }
                // Following another failure does not prove causation, so an unexplained failure stays undecided.
                if is_consequence || failure.follows.is_some() && !is_alarm(&failure) {
                    failure.result = Change::Consequence;
                }
                failure
            });
            for (result, undecided) in results.into_iter().zip(group) {
                verdicts.push(result.unwrap_or_else(|| undecided.clone()));
            }
        }
        verdicts
    }

    /// Adds the failures of the baseline alone. The most frequent ones share the budget, and the others stay undecided.
    fn classify_baseline(&self, summary: &Summary, verdicts: &mut Vec<ComparedFailure>) {
        let mut failures = failures_of(summary, BASELINE);
        failures.sort_by_key(|failure| Reverse(failure.baseline_seeds - failure.hidden_seeds));
        let pending_events = summary.pending.iter().map(|result| result.events);
        let events = summary.events + pending_events.sum::<u64>();
        // Shrinking also repeats the seed, and tries its result on the other build.
        let shrink_runs = 2 + SHRINK_BUDGET_EVENTS[1] * summary.seed_count() / events.max(1);
        let runs = summary.seed_count() / SEEDS_PER_BASELINE_RERUN;
        let affordable = runs / (shrink_runs + 2 * MIN_ROUNDS_TO_FIX);
        let mut chosen = Vec::new();
        for mut failure in failures {
            if failure.follows.is_some() {
                failure.result = Change::Consequence;
            } else if failure.hidden_by.is_none() && (chosen.len() as u64) < affordable {
                chosen.push(failure);
                continue;
            }
            verdicts.push(failure);
        }
        let runs_each = runs / (chosen.len() as u64).max(1);
        let results = self.jobs.map(chosen.clone(), |mut failure| {
            let max_rounds = (runs_each - shrink_runs) / 2;
            self.classify(&mut failure, Shares::estimated(summary), max_rounds);
            failure
        });
        let results = results.into_iter().zip(chosen);
        verdicts.extend(results.map(|(result, undecided)| result.unwrap_or(undecided)));
    }

    /// Classifies `failure`, if necessary by reproducing it on both builds in up to `max_rounds` rounds.
    fn classify(&self, failure: &mut ComparedFailure, shares: Shares, max_rounds: u64) {
        let (build, evidence) = (failure.failing_build(), shares.evidence(failure));
        let is_new = !evidence.is_known && failure.baseline_seeds == 0;
        // Shrinking may use 20% of the remaining time, and the whole search 70%. The rest is left for other failures.
        let has_used_percent = self.start_timer();
        let reproducer = LazyCell::new(|| {
            let event_budget = SHRINK_BUDGET_EVENTS[usize::from(!is_new)];
            self.builds
                .shrink(failure, (event_budget, &|| has_used_percent(20)))
        });
        let rounds = || self.rounds.lock().unwrap_or_else(PoisonError::into_inner);
        // Index 0 is the build on which the example seed failed, and index 1 is the other build.
        let run_round = |schedule, is_mandatory: bool| {
            let key = (failure.signature.clone(), schedule);
            if let Some(round) = rounds().get(&key) {
                return Some(round.clone());
            }
            let is_late = has_used_percent(70) && !(is_mandatory && build == PATCHED);
            if is_late || schedule > max_rounds || self.builds.has_driver_failure() {
                return None;
            }
            let rerun = |build| self.builds.rerun(reproducer.as_ref()?, build, schedule);
            // If the baseline cannot run the reproducer of a new failure, the round counts as a pass on the baseline.
            let other = rerun(1).or(is_new.then(Failures::default))?;
            let round = [rerun(0)?, other];
            rounds().insert(key, round.clone());
            Some(round)
        };
        let (mut occurred_first, mut hidden_by) = (false, None);
        let (result, attempts) = evidence.decide(|schedule, is_mandatory| {
            let [suspected, other] = run_round(schedule, is_mandatory)?;
            let positions = [&suspected, &other].map(|run| run.position(&failure.signature));
            let outcome = positions.map(|position| position.is_some());
            if build == BASELINE && outcome == [true, false] {
                let mut violations = other.violations.into_iter();
                hidden_by = violations.find(|name| suspected.position(name).is_none());
            }
            occurred_first |= positions[0] == Some(0);
            hidden_by.is_none().then_some(outcome)
        });
        failure.follows.take_if(|_| occurred_first);
        (failure.search, failure.hidden_by) = (attempts, hidden_by);
        failure.result = match result {
            Change::Introduced if build == BASELINE && attempts.failed_on_other_build > 0 => {
                Change::Shared
            }
            Change::Introduced if build == BASELINE => Change::Fixed,
            result => result,
        };
    }
}

/// The undecided failures whose example is on `build`.
fn failures_of(summary: &Summary, build: usize) -> Vec<ComparedFailure> {
    let mut failures = tally(&summary.pending);
    failures.retain(|failure| failure.failing_build() == build);
    failures
}

/// Whether the patch cannot pass before the baseline has shown some failure more often, or only after a long search.
fn has_suspect(summary: &Summary) -> bool {
    failures_of(summary, PATCHED).iter().any(|failure| {
        let evidence = Shares::worst_case(summary).evidence(failure);
        evidence.are_seeds_significant()
            || !evidence.is_known && failure.seeds > failure.baseline_seeds
    })
}

/// Whether the verdict keeps the patch from passing.
fn is_alarm(failure: &ComparedFailure) -> bool {
    failure.result == Change::Introduced || failure.is_possible_regression()
}

/// Keeps only the violations that the patch introduced in `result`, and those that follow them. Records the labels of the shared and
/// the fixed ones.
pub(super) fn apply_verdicts(verdicts: &[ComparedFailure], result: &mut SeedResult) {
    let labels = |change| {
        let has_change = |record: &&ViolationRecord| {
            verdicts
                .iter()
                .any(|failure| failure.result == change && failure.signature == record.signature)
        };
        let records = result.violations.iter().chain(result.baseline_violations());
        let labels: BTreeSet<_> = records
            .filter(has_change)
            .map(ViolationRecord::label)
            .collect();
        Vec::from_iter(labels)
    };
    (result.shared, result.fixed) = (labels(Change::Shared), labels(Change::Fixed));
    result.retain_violations(|record| {
        verdicts.iter().any(|failure| {
            failure.signature == record.signature
                && (failure.result == Change::Introduced || failure.follows_introduced(verdicts))
        })
    });
}
