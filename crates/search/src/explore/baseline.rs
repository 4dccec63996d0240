//! Compares the failures of a seed on two builds of Kafka, the candidate under test and the baseline.

use std::collections::BTreeSet;

/// How often, at most, a build is rerun with different random timing to look for a failure that only the other build had.
const OTHER_SCHEDULES: u64 = 4;

/// The failures of one seed or scenario, grouped by the build on which they occur.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct Comparison<F> {
    /// The failures that only the candidate has.
    pub introduced: BTreeSet<F>,
    /// The failures that only the baseline has.
    pub fixed: BTreeSet<F>,
    pub shared: BTreeSet<F>,
}

impl<F: Ord + Clone> Comparison<F> {
    /// Compares two builds. Each argument has a build's failures, and a function that reruns the build under another schedule.
    pub fn of(
        (candidate_failures, mut candidate): (BTreeSet<F>, impl FnMut(u64) -> BTreeSet<F>),
        (baseline_failures, mut baseline): (BTreeSet<F>, impl FnMut(u64) -> BTreeSet<F>),
    ) -> Self {
        let absent_from = |mut failures: BTreeSet<F>, other: &mut dyn FnMut(u64) -> BTreeSet<F>| {
            for schedule in 1..=OTHER_SCHEDULES {
                if !failures.is_empty() {
                    failures = &failures - &other(schedule);
                }
            }
            failures
        };
        let introduced = absent_from(&candidate_failures - &baseline_failures, &mut baseline);
        let fixed = absent_from(&baseline_failures - &candidate_failures, &mut candidate);
        let shared = &(&(&candidate_failures | &baseline_failures) - &introduced) - &fixed;
        Comparison {
            introduced,
            fixed,
            shared,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_failure_is_shared_if_the_other_build_has_it_in_any_schedule() {
        let set = |text: &str| text.chars().collect::<BTreeSet<char>>();
        let in_last_schedule = |text: &'static str| {
            move |schedule| match schedule {
                OTHER_SCHEDULES => set(text),
                _ => BTreeSet::new(),
            }
        };
        let comparison = Comparison::of(
            (set("abc"), in_last_schedule("de")),
            (set("adf"), in_last_schedule("be")),
        );
        assert_eq!(
            (comparison.introduced, comparison.fixed, comparison.shared),
            (set("c"), set("f"), set("abd"))
        );
    }

    #[test]
    fn equal_failures_need_no_other_schedule() {
        let no_rerun = |_| panic!("no rerun is needed");
        let comparison = Comparison::of(([1].into(), no_rerun), ([1].into(), no_rerun));
        assert_eq!(comparison.shared, [1].into());
    }
}
