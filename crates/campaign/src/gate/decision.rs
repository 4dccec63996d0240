//! Decides whether a failure belongs to one build. Each test gives the probability of the evidence if both builds fail equally often.
#![expect(
    clippy::float_arithmetic,
    reason = "no run depends on these probabilities"
)]

use crate::compared::{Attempts, Change};

/// The significance level for a failure that the other build has never shown, and that resembles nothing known.
const IF_NEW: f64 = 0.02;
/// The level for all others. Every campaign has a dozen of those, and tests each of them repeatedly.
const IF_KNOWN: f64 = 0.0005;
/// Above this probability, a difference between the seeds of the builds is not worth a search.
const WORTH_A_SEARCH: f64 = 0.13;
/// The number of rounds before a search can say that the other build lacks a failure.
const MIN_ROUNDS: u64 = 4;
const MAX_ROUNDS: u64 = 200;

/// What the seeds say about one failure, from the side of the build that is suspected of it.
#[derive(Clone, Copy, Debug)]
pub(super) struct Evidence {
    /// The number of seeds that have it only on this build, only on the other, and on both.
    pub(super) seeds: [u64; 3],
    /// The share of all seeds whose runs differ between the builds.
    pub(super) diverged: f64,
    /// Whether it resembles a known failure, or is one of the baseline.
    pub(super) is_known: bool,
}

impl Evidence {
    /// Returns [`Change::Introduced`] if it belongs to the suspected build. `round` runs another schedule on this build and on the other,
    /// and returns whether each had the failure; `None` if there is no time for that. Its flag says that the verdict may depend on it.
    pub(super) fn decide(
        self,
        mut round: impl FnMut(u64, bool) -> Option<[bool; 2]>,
    ) -> (Change, Attempts) {
        let [own, other, both] = self.seeds;
        let mut attempts = Attempts::default();
        let is_on_both = other + both > 0;
        let of_seeds = sign_test(own, other);
        // A patch that keeps the timing changes few runs, and a failure of both builds would rarely pick one of those.
        let of_divergence = if other == 0 && own > 0 {
            self.diverged
        } else {
            1.0
        };
        if is_on_both && of_seeds <= IF_KNOWN {
            return (Change::Introduced, attempts);
        } else if is_on_both
            && (own == 0
                || self.is_known && of_seeds * of_divergence > WORTH_A_SEARCH
                || own <= other)
        {
            return (Change::Shared, attempts);
        }
        let is_new = !self.is_known && !is_on_both;
        // The first failing seed prompted the test, so it does not count as evidence.
        let prior = (2.0 * of_seeds).min(1.0) * if is_new { of_divergence } else { 1.0 };
        let mut is_explained = false;
        while attempts.runs < MAX_ROUNDS
            && let Some([has, other_has]) = round(
                attempts.runs + 1,
                attempts.runs < MIN_ROUNDS && (is_new || prior <= IF_KNOWN),
            )
        {
            attempts.runs += 1;
            attempts.failed += u64::from(has);
            attempts.failed_on_other_build += u64::from(other_has);
            let Attempts {
                runs,
                failed,
                failed_on_other_build,
            } = attempts;
            let is_clear = match failed_on_other_build {
                0 => prior * fisher_test(attempts) <= if is_new { IF_NEW } else { IF_KNOWN },
                _ => of_seeds.min(fisher_test(attempts)) <= IF_KNOWN,
            };
            if is_clear && runs >= MIN_ROUNDS {
                return (Change::Introduced, attempts);
            }
            let is_even = failed_on_other_build > 0 && failed <= 3 * failed_on_other_build;
            let is_too_rare = !is_new && runs >= MIN_ROUNDS * (failed + 1);
            if !is_clear && (is_even || is_too_rare) {
                is_explained = true;
                break;
            }
        }
        // A rate that may have risen is not cleared by a search that had no time to end.
        let is_shared = (is_on_both || attempts.failed_on_other_build > 0)
            && (is_explained || of_seeds > WORTH_A_SEARCH);
        (
            if is_shared {
                Change::Shared
            } else {
                Change::Undecided
            },
            attempts,
        )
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

/// The probability that a fair coin gives at most `fewer` tails in `more + fewer` throws.
fn sign_test(more: u64, fewer: u64) -> f64 {
    let ln_all = ratio(more + fewer, 1) * std::f64::consts::LN_2;
    (0..=fewer)
        .map(|k| (ln_choose(more + fewer, k) - ln_all).exp())
        .sum()
}

/// Fisher's exact test, one-sided: the probability that at most so many of the failed runs fall to the other build.
fn fisher_test(
    Attempts {
        runs,
        failed,
        failed_on_other_build,
    }: Attempts,
) -> f64 {
    let all = failed + failed_on_other_build;
    let term = |k| (ln_choose(runs, k) + ln_choose(runs, all - k) - ln_choose(2 * runs, all)).exp();
    (all.saturating_sub(runs)..=failed_on_other_build)
        .map(term)
        .sum()
}
