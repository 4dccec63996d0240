//! Groups the distinct failures of a campaign, so that a failure and its consequences are reported and shrunk once.

use std::collections::BTreeMap;

use crate::path_result::PathFailure;
use crate::summary::{DistinctFailure, Summary};

/// The invariants whose violations do the most harm, the worst first: lost records, divergent logs, wrong metadata, an outage.
const WORST_FIRST: [&str; 12] = [
    "LOG-1", "LIN-1", "LOG-2", "LDR-1", "LOG-3", "BOOT-1", "BOOT-2", "SNAP-3", "BRK-1", "Q-1",
    "EXIT-1", "LIVE-1",
];

/// All failures with the same known causes, or a new failure together with its consequences.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct FailureGroup<'a> {
    /// Never empty. The initial failure precedes its consequences.
    pub failures: Vec<&'a DistinctFailure>,
    /// The most severe of `failures`.
    pub worst: &'a DistinctFailure,
    /// The number of seeds that failed with the group's known causes or, for a new failure, with its initial failure.
    pub seeds: u64,
}

/// The upgrade paths that fail in the same way.
#[derive(Clone, Copy, Debug)]
pub struct PathGroup<'a> {
    /// `None` for known causes.
    pub failure: Option<&'a PathFailure>,
    pub causes: &'a [String],
    pub seeds: u64,
    pub first_seed: u64,
}

impl PathGroup<'_> {
    pub fn invariant(&self) -> Option<&str> {
        self.failure?.invariant.as_deref()
    }
}

impl Summary {
    /// The failures of a campaign of upgrade paths, the new ones first.
    pub fn path_groups(&self) -> Vec<PathGroup<'_>> {
        let new = self
            .new_paths
            .iter()
            .map(|(failure, count)| (Some(failure), &[][..], count));
        let known = self
            .failed_for
            .iter()
            .map(|(causes, count)| (None, &causes[..], count));
        new.chain(known)
            .map(|(failure, causes, count)| PathGroup {
                failure,
                causes,
                seeds: count.times,
                first_seed: count.first_seed,
            })
            .collect()
    }
    /// The groups of [`Self::distinct`], the new ones first.
    pub fn groups(&self) -> Vec<FailureGroup<'_>> {
        let mut groups: BTreeMap<_, Vec<&DistinctFailure>> = BTreeMap::new();
        for failure in &self.distinct {
            let causes = &failure.violation.known_bugs;
            let root = failure
                .follows
                .clone()
                .unwrap_or_else(|| failure.violation.key());
            let root = causes.is_empty().then_some(root);
            groups.entry((causes, root)).or_default().push(failure);
        }
        let rank = |failure: &&DistinctFailure| {
            WORST_FIRST
                .iter()
                .take_while(|id| **id != failure.violation.id)
                .count()
        };
        let groups = groups
            .into_iter()
            .filter_map(|((causes, _), mut failures)| {
                failures
                    .sort_by_key(|failure| (failure.follows.is_some(), failure.violation.at_us));
                Some(FailureGroup {
                    worst: failures.iter().copied().min_by_key(rank)?,
                    seeds: self.failed_for.times(causes).max(failures[0].count),
                    failures,
                })
            });
        groups.collect()
    }
}

#[cfg(test)]
mod tests {
    use crate::result::{SeedResult, ViolationRecord};
    use crate::tests::summary_of;

    /// Returns the first and the worst invariant of each group. Each element of `seeds` lists the violations of one seed.
    fn groups(seeds: &[&[&str]]) -> Vec<[String; 2]> {
        let summary = summary_of((1..).zip(seeds).map(|(seed, ids)| {
            let violations = (1..).zip(*ids).map(|(at_us, id)| ViolationRecord {
                id: (*id).to_owned(),
                at_us,
                ..ViolationRecord::default()
            });
            SeedResult {
                seed,
                violations: violations.collect(),
                ..SeedResult::default()
            }
        }));
        summary
            .groups()
            .iter()
            .map(|group| {
                [group.failures[0], group.worst].map(|failure| failure.violation.id.clone())
            })
            .collect()
    }

    #[test]
    fn a_failure_gets_its_own_group_if_it_comes_first_in_any_seed() {
        let chain = &["DUR-3", "LDR-1", "LOG-1", "EXIT-1"][..];
        assert_eq!(groups(&[&["DUR-3"], chain]), [["DUR-3", "LOG-1"]]);
        for seeds in [[chain, &["LOG-1"]], [&["LOG-1"], chain]] {
            assert_eq!(groups(&seeds), [["DUR-3", "LDR-1"], ["LOG-1", "LOG-1"]]);
        }
    }
}
