//! Groups the violations of all seeds on both builds by their signature.

use std::collections::BTreeMap;

use crate::compared_failure::{Attempts, BASELINE, Change, ComparedFailure, PATCHED};
use crate::result::{SeedResult, ViolationRecord};

/// A violation in the run of one seed on one build.
struct Occurrence<'a> {
    seed: u64,
    build: usize,
    violation: &'a ViolationRecord,
    /// The violations before it in its run.
    earlier: &'a [ViolationRecord],
    /// Whether the other build has it in this seed too.
    is_common: bool,
    /// For a violation of the baseline alone, the signature of one that the patched build has in its place.
    hidden_by: Option<&'a String>,
}

impl Occurrence<'_> {
    /// The best example is on the patched build, is on one build only, is not hidden, has no confirmed cause, is first in its run,
    /// resembles no known bug, is early.
    fn rank(&self) -> impl Ord {
        (
            self.build,
            self.is_common,
            self.hidden_by,
            !self.violation.known_bugs.is_empty(),
            !self.earlier.is_empty(),
            !self.violation.likely_causes.is_empty(),
            self.violation.at_us,
            self.seed,
        )
    }
}

/// Returns one undecided failure for each violation signature in `results`.
pub(super) fn tally(results: &[SeedResult]) -> Vec<ComparedFailure> {
    let mut occurrences = BTreeMap::<&str, Vec<_>>::new();
    for result in results {
        let builds = [&result.violations[..], result.baseline_violations()];
        for (build, violations) in builds.into_iter().enumerate() {
            for (position, violation) in violations.iter().enumerate() {
                let is_common = builds[1 - build]
                    .iter()
                    .any(|other| other.signature == violation.signature);
                let hidden_by = result
                    .failures_not_on_baseline()
                    .find(|other| build == BASELINE && !is_common && !other.is_logged_fault());
                occurrences
                    .entry(&violation.signature)
                    .or_default()
                    .push(Occurrence {
                        seed: result.seed,
                        build,
                        violation,
                        earlier: &violations[..position],
                        is_common,
                        hidden_by: hidden_by.map(|other| &other.signature),
                    });
            }
        }
    }
    occurrences
        .values()
        .filter_map(|all| undecided(all))
        .collect()
}

fn undecided(all: &[Occurrence<'_>]) -> Option<ComparedFailure> {
    let example = all.iter().min_by_key(|run| run.rank())?;
    let Occurrence {
        violation, earlier, ..
    } = *example;
    let count = |holds: fn(&&Occurrence<'_>) -> bool| all.iter().filter(holds).count() as u64;
    let causes = || violation.likely_causes.iter();
    // A failure with its own known cause is not a consequence of the first one. Faults are not listed in time order.
    let follows = earlier.first().filter(|first| {
        all.iter().all(|run| !run.earlier.is_empty())
            && !violation.is_logged_fault()
            && causes().all(|cause| first.likely_causes.contains(cause))
    });
    Some(ComparedFailure {
        signature: violation.signature.clone(),
        result: Change::Undecided,
        seeds: count(|run| run.build == PATCHED),
        baseline_seeds: count(|run| run.build == BASELINE),
        common_seeds: count(|run| run.build == PATCHED && run.is_common),
        example_seed: example.seed,
        violation: violation.clone(),
        follows: follows.map(|first| first.signature.clone()),
        hidden_by: example.hidden_by.cloned(),
        hidden_seeds: count(|run| run.hidden_by.is_some()),
        needs_baseline_seeds: false,
        search: Attempts::default(),
    })
}
