//! Decides whether a failure is specific to one build. The null hypothesis of each test is that both builds fail equally often.
#![expect(
    clippy::float_arithmetic,
    reason = "no run depends on these probabilities"
)]

use crate::compared_failure::{Attempts, Change};

/// The significance level for a failure that never occurred on the other build, and that matches no known bug.
const ALPHA_NEW: f64 = 0.02;
/// The significance level for other failures. It is stricter because each campaign tests about a dozen of them repeatedly.
const ALPHA_KNOWN: f64 = 0.0005;
/// If the p-value of the seed counts exceeds this limit, a known failure of both builds is not worth reproducing.
const MAX_P_TO_SEARCH: f64 = 0.13;
/// If time is up before all seeds have run on the baseline, a p-value of the seed counts below this limit prevents a pass.
const MAX_P_TO_DOUBT: f64 = 0.01;
/// The number of rounds (one run on each build) before a search can conclude that the other build lacks a failure.
const MIN_ROUNDS: u64 = 4;
const MAX_ROUNDS: u64 = 200;

/// The occurrences of one failure on the suspected build, where it was observed, and on the other build.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evidence {
    /// The number of failing seeds: only on the suspected build, only on the other build, and on both.
    pub(super) failure_counts: [u64; 3],
    /// The share of all seeds whose runs differ between the builds.
    pub(super) diverged_share: f64,
    /// The share of the suspected build's passing seeds that have run on the other build. The failing ones all have.
    pub(super) compared_share: f64,
    /// Whether the failure resembles a known bug, or the suspected build is the baseline.
    pub(super) is_known: bool,
}

impl Evidence {
    /// Whether the seeds alone show that the suspected build has the failure more often.
    pub(super) fn are_seeds_significant(self) -> bool {
        self.p_seeds() <= ALPHA_KNOWN
    }

    /// Whether the compared seeds suggest a higher failure rate, which the remaining ones could make significant.
    pub(super) fn needs_more_seeds(self) -> bool {
        let worst_case = Evidence {
            compared_share: 1.0,
            ..self
        };
        self.compared_share < 1.0
            && self.p_seeds() <= MAX_P_TO_DOUBT
            && worst_case.are_seeds_significant()
    }

    fn p_seeds(self) -> f64 {
        let [suspected, other, _] = self.failure_counts;
        sign_test(suspected, other, self.compared_share)
    }

    /// Returns [`Change::Introduced`] if the failure is specific to the suspected build. `round(schedule, is_mandatory)` runs both
    /// builds and returns whether each failed, or `None` if it cannot run. A mandatory round ignores the time limit.
    pub(super) fn decide(
        self,
        mut round: impl FnMut(u64, bool) -> Option<[bool; 2]>,
    ) -> (Change, Attempts) {
        let [suspected, other, both] = self.failure_counts;
        let mut attempts = Attempts::default();
        let is_on_both = other + both > 0;
        let p_seeds = self.p_seeds();
        // If few runs diverge, a failure common to both builds is unlikely to occur only in a diverged run.
        let p_divergence = if other == 0 && suspected > 0 {
            self.diverged_share
        } else {
            1.0
        };
        if is_on_both && p_seeds <= ALPHA_KNOWN {
            return (Change::Introduced, attempts);
        } else if is_on_both
            && (suspected == 0
                || self.is_known && p_seeds * p_divergence > MAX_P_TO_SEARCH
                || suspected <= other)
        {
            return (Change::Shared, attempts);
        }
        let is_new = !self.is_known && !is_on_both;
        // The p-value before any rerun. Doubling discounts the first failing seed, which is why this failure is tested (selection bias).
        let prior = (2.0 * p_seeds).min(1.0) * if is_new { p_divergence } else { 1.0 };
        let mut has_stopped_early = false;
        while attempts.runs < MAX_ROUNDS
            && let Some([fails, other_fails]) = round(
                attempts.runs + 1,
                attempts.runs < MIN_ROUNDS && (is_new || prior <= ALPHA_KNOWN),
            )
        {
            attempts.runs += 1;
            attempts.failed += u64::from(fails);
            attempts.failed_on_other_build += u64::from(other_fails);
            let Attempts {
                runs,
                failed,
                failed_on_other_build,
            } = attempts;
            let is_significant = match failed_on_other_build {
                0 => prior * fisher_test(attempts) <= if is_new { ALPHA_NEW } else { ALPHA_KNOWN },
                _ => p_seeds.min(fisher_test(attempts)) <= ALPHA_KNOWN,
            };
            if is_significant && runs >= MIN_ROUNDS {
                return (Change::Introduced, attempts);
            }
            let has_similar_rate = failed_on_other_build > 0 && failed <= 3 * failed_on_other_build;
            let is_too_rare = !is_new && runs >= MIN_ROUNDS * (failed + 1);
            if !is_significant && (has_similar_rate || is_too_rare) {
                has_stopped_early = true;
                break;
            }
        }
        // If the failure rate may have risen, an unfinished search leaves the failure undecided.
        let is_shared = (is_on_both || attempts.failed_on_other_build > 0)
            && (has_stopped_early || p_seeds > MAX_P_TO_SEARCH);
        if is_shared {
            (Change::Shared, attempts)
        } else {
            (Change::Undecided, attempts)
        }
    }
}

#[expect(clippy::cast_precision_loss, reason = "these are numbers of runs")]
pub(super) fn ratio(part: u64, whole: u64) -> f64 {
    part as f64 / whole as f64
}

/// The logarithm of the binomial coefficient, which itself would overflow.
fn ln_choose(n: u64, k: u64) -> f64 {
    (1..=k).map(|i| ratio(n + 1 - i, i).ln()).sum()
}

/// The probability that a fair coin gives at most `fewer` tails in `more + fewer` observed throws. All heads are observed, and
/// the share `observed_share` of the tails.
fn sign_test(more: u64, fewer: u64, observed_share: f64) -> f64 {
    let ln_outcomes = ratio(more + fewer, 1) * observed_share.ln_1p();
    let ln_weight = |k| ratio(k, 1) * observed_share.max(f64::MIN_POSITIVE).ln();
    (0..=fewer)
        .map(|k| (ln_choose(more + fewer, k) + ln_weight(k) - ln_outcomes).exp())
        .sum()
}

/// Fisher's exact test, one-sided: the probability that the other build has at most its observed share of the failed runs.
fn fisher_test(attempts: Attempts) -> f64 {
    let runs = attempts.runs;
    let all = attempts.failed + attempts.failed_on_other_build;
    let term = |k| (ln_choose(runs, k) + ln_choose(runs, all - k) - ln_choose(2 * runs, all)).exp();
    (all.saturating_sub(runs)..=attempts.failed_on_other_build)
        .map(term)
        .sum()
}
