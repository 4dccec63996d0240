//! Compares the failures of a seed on two builds of Kafka, whose known bugs cannot be switched off.

use std::collections::BTreeSet;

use determinism::Time;
use releases::Release;

use super::exploration::Exploration;
use super::outcome::SeedOutcome;
use crate::Failure;

/// A change shifts the timing of a run, so a failure that only one side has is looked for on the other in this many more schedules.
pub const OTHER_SCHEDULES: u64 = 4;

/// The failures of one seed or scenario, by the side that has them.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Comparison<F> {
    /// The baseline has these in no schedule.
    pub introduced: BTreeSet<F>,
    /// The baseline has these, and the candidate has them in no schedule.
    pub fixed: BTreeSet<F>,
    pub shared: BTreeSet<F>,
}

impl<F: Ord + Clone> Comparison<F> {
    /// Each function returns the failures of its side in another schedule, and is called only while that can change the result.
    pub fn of(
        (own, mut candidate): (BTreeSet<F>, impl FnMut(u64) -> BTreeSet<F>),
        (theirs, mut baseline): (BTreeSet<F>, impl FnMut(u64) -> BTreeSet<F>),
    ) -> Self {
        let only = |mut failures: BTreeSet<F>, other: &mut dyn FnMut(u64) -> BTreeSet<F>| {
            for schedule in 1..=OTHER_SCHEDULES {
                if !failures.is_empty() {
                    failures = &failures - &other(schedule);
                }
            }
            failures
        };
        let introduced = only(&own - &theirs, &mut baseline);
        let fixed = only(&theirs - &own, &mut candidate);
        let shared = &(&(&own | &theirs) - &introduced) - &fixed;
        Comparison {
            introduced,
            fixed,
            shared,
        }
    }
}

fn failures(outcome: &SeedOutcome) -> BTreeSet<Failure> {
    outcome.all_violations().map(Failure::of).collect()
}

impl Exploration {
    /// Compares the outcome of a seed with the same seed, in which `baseline` replaces every release of jars. It remains for callers of 0.1.2;
    /// `explore` compares whole campaigns.
    #[doc(hidden)]
    pub fn compare(&self, outcome: &SeedOutcome, baseline: Release) -> Comparison<Failure> {
        let theirs = self.with_jars(baseline);
        let under = |side: &Exploration, schedule| {
            failures(
                &side
                    .rerun(&[], Time::MAX, Some(schedule))
                    .seed(outcome.seed),
            )
        };
        Comparison::of(
            (failures(outcome), |schedule| under(self, schedule)),
            (failures(&theirs.seed(outcome.seed)), |schedule| {
                under(&theirs, schedule)
            }),
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_shared_if_the_other_side_has_it_in_any_schedule() {
        let set = |text: &str| text.chars().collect::<BTreeSet<char>>();
        let last = |text: &'static str| {
            move |schedule| {
                set(if schedule == OTHER_SCHEDULES {
                    text
                } else {
                    ""
                })
            }
        };
        let compared = Comparison::of((set("abc"), last("de")), (set("adf"), last("be")));
        assert_eq!(
            (compared.introduced, compared.fixed, compared.shared),
            (set("c"), set("f"), set("abd"))
        );
    }

    #[test]
    fn equal_failures_need_no_other_schedule() {
        let never = |_| panic!("nothing is open");
        let compared = Comparison::of(([1].into(), never), ([1].into(), never));
        assert_eq!(compared.shared, [1].into());
    }
}
