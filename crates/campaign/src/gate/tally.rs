//! Groups the violations of all seeds on both builds by their signature.

use std::collections::BTreeMap;

use crate::compared_failure::{Attempts, BASELINE, Change, ComparedFailure, PATCHED};
use crate::result::SeedResult;

/// Returns one undecided failure for each violation signature in `results`.
pub(super) fn tally<'a>(results: impl Iterator<Item = &'a SeedResult>) -> Vec<ComparedFailure> {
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
                // Prefer an example that is on the patched build, is on one build only, is not hidden, has no confirmed cause, is first
                // in its run, resembles no known bug, is early.
                let rank = (
                    build,
                    is_common,
                    hidden_by.map(|other| &other.signature),
                    !violation.known_bugs.is_empty(),
                    position > 0,
                    !violation.likely_causes.is_empty(),
                    violation.at_us,
                    result.seed,
                );
                occurrences.entry(&violation.signature).or_default().push((
                    rank,
                    violation,
                    &violations[..position],
                ));
            }
        }
    }
    let failures = occurrences.into_iter().filter_map(|(signature, examples)| {
        let &((_, _, hidden_by, .., example_seed), violation, earlier) =
            examples.iter().min_by_key(|(rank, ..)| *rank)?;
        let first = earlier.first().unwrap_or(violation);
        let failing_seed_ranks = |selected_build| {
            examples
                .iter()
                .map(|(rank, ..)| *rank)
                .filter(move |(build, ..)| *build == selected_build)
        };
        Some(ComparedFailure {
            signature: signature.to_owned(),
            result: Change::Undecided,
            seeds: failing_seed_ranks(PATCHED).count() as u64,
            baseline_seeds: failing_seed_ranks(BASELINE).count() as u64,
            common_seeds: failing_seed_ranks(PATCHED)
                .filter(|(_, is_common, ..)| *is_common)
                .count() as u64,
            inherits_causes: violation.likely_causes.iter().all(|cause| {
                earlier
                    .iter()
                    .any(|other| other.likely_causes.contains(cause))
            }),
            example_seed,
            violation: violation.clone(),
            follows: failing_seed_ranks(PATCHED)
                .chain(failing_seed_ranks(BASELINE))
                .all(|(_, _, _, _, is_later, ..)| is_later)
                .then(|| first.signature.clone())
                // A failure with its own known cause is not a consequence of the first one. Faults are not listed in time order.
                .filter(|_| {
                    !violation.is_logged_fault()
                        && violation
                            .likely_causes
                            .iter()
                            .all(|cause| first.likely_causes.contains(cause))
                }),
            hidden_by: hidden_by.cloned(),
            hidden_seeds: failing_seed_ranks(BASELINE)
                .filter(|(_, _, hidden_by, ..)| hidden_by.is_some())
                .count() as u64,
            needs_baseline_seeds: false,
            search: Attempts::default(),
        })
    });
    failures.collect()
}
