//! Chooses the seeds in which the outputs of two builds are compared, and groups their [`Differences`].
//!
//! They are the compared seeds that have another hash, and those with the rarest kinds of records and responses: at most half of the seeds.

use std::collections::BTreeSet;

use invariants::outputs::{Difference, Outputs};

use crate::differences::{DifferenceGroup, Differences};
use crate::jobs::Jobs;
use crate::summary::Summary;

/// A seed can cost a run on each build, so only one in this many is examined, within the two limits below.
const SEEDS_PER_EXAMINED_SEED: usize = 2;
/// This many are examined even if the time is up.
const MIN_EXAMINED_SEEDS: usize = 10;
pub(super) const MAX_EXAMINED_SEEDS: usize = 100;

pub(super) enum Examined {
    Same,
    /// The hashes differ, and a run has no outputs.
    NotCompared,
    /// The hashes differ. There is no [`Difference`] if only the timing does.
    Diverged(Option<Difference>),
}

impl Examined {
    /// Compares two runs whose hashes differ.
    pub(super) fn of(ours: Option<&Outputs>, baseline: Option<&Outputs>) -> Self {
        match ours.zip(baseline) {
            Some((ours, baseline)) => Examined::Diverged(ours.difference_from(baseline)),
            None => Examined::NotCompared,
        }
    }
}

impl Differences {
    /// `examine` compares the builds in a seed, and gets the hash of its patched run.
    pub(super) fn find(
        summary: &Summary,
        jobs: &Jobs,
        should_stop: &(dyn Fn() -> bool + Sync),
        examine: impl Fn(u64, u64) -> Examined + Sync,
    ) -> Self {
        let runs = (0..).zip(seeds_to_examine(summary)).collect();
        let results = jobs.map(runs, |(rank, (seed, hash))| {
            (rank < MIN_EXAMINED_SEEDS || !should_stop()).then(|| (seed, examine(seed, hash)))
        });
        let mut results: Vec<_> = results.into_iter().flatten().flatten().collect();
        results.sort_by_key(|(seed, _)| *seed);
        let mut found = Differences {
            examined_seeds: summary.compared_seed_count() - summary.diverged,
            unexamined_seeds: summary.diverged,
            ..Differences::default()
        };
        for (seed, result) in results {
            found.examined_seeds += u64::from(!matches!(result, Examined::NotCompared));
            found.unexamined_seeds -= u64::from(summary.diverged_seeds.contains(&seed));
            match result {
                Examined::Same => {}
                Examined::NotCompared => found.seeds_without_outputs.push(seed),
                Examined::Diverged(None) => found.timing_seeds.push(seed),
                Examined::Diverged(Some(difference)) => found.add(seed, difference),
            }
        }
        let groups = &mut found.groups;
        groups.sort_by_key(|group| std::cmp::Reverse(group.seeds.len()));
        found
    }

    fn add(&mut self, seed: u64, Difference { at, kind, what, .. }: Difference) {
        match self.groups.iter_mut().find(|group| group.kind == kind) {
            Some(group) => group.seeds.push(seed),
            None => self.groups.push(DifferenceGroup {
                kind,
                seeds: vec![seed],
                at_us: at.as_micros(),
                what,
            }),
        }
    }
}

/// Alternates between the seeds that are known to diverge and those that have not run on the baseline. Among the latter, the ones with
/// the rarest kinds of outputs come first, because a sample would miss them. Each seed comes with its hash.
fn seeds_to_examine(summary: &Summary) -> Vec<(u64, u64)> {
    let mut kinds: Vec<_> = summary.output_kinds.iter().map(|(_, kind)| kind).collect();
    kinds.sort_by_key(|count| (count.times, count.first_seed));
    let mut seen = BTreeSet::new();
    let rare = kinds.iter().map(|count| count.first_seed);
    let rare = rare.filter(|seed| summary.uncompared.contains(seed) && seen.insert(*seed));
    let diverged = summary.diverged_seeds.iter().copied();
    let mut ranked: Vec<_> = diverged.enumerate().chain(rare.enumerate()).collect();
    ranked.sort_by_key(|(rank, _)| *rank);
    let limit = summary.seed_count() as usize / SEEDS_PER_EXAMINED_SEED;
    ranked.truncate(limit.clamp(MIN_EXAMINED_SEEDS, MAX_EXAMINED_SEEDS));
    let runs = ranked.into_iter();
    runs.filter_map(|(_, seed)| summary.hashes().find(|(other, _)| *other == seed))
        .collect()
}

#[cfg(test)]
mod tests {
    use std::sync::Arc;

    use determinism::Time;
    use invariants::outputs::Output;

    use super::*;
    use crate::result::{BuildRun, SeedResult};

    fn outputs(kind: &str) -> Outputs {
        let (mut outputs, kind) = (Outputs::default(), kind.to_owned());
        outputs.records = vec![Output::new(Time::ZERO, kind.clone(), kind)];
        outputs
    }

    /// Examines a search in which the seeds 2 and 3 have diverged, and seed 31 has a rare output.
    fn find(examine: impl Fn(u64) -> Examined + Sync) -> Differences {
        let mut summary = Summary::default();
        for seed in 1..=40 {
            // Only the seeds 1 to 3 have run on the baseline, and the first of them has the same hash there.
            let baseline = (seed <= 3).then(|| BuildRun {
                hash: seed - 1,
                ..BuildRun::default()
            });
            let result = SeedResult {
                seed,
                is_uncompared: baseline.is_none(),
                baseline,
                outputs: Some(Arc::new(outputs(if seed == 31 { "rare" } else { "usual" }))),
                ..SeedResult::default()
            };
            summary.merge(Summary::of(&result)).unwrap();
        }
        let jobs = Jobs::new(Some(1)).unwrap();
        Differences::find(&summary, &jobs, &|| true, |seed, _| examine(seed))
    }

    #[test]
    fn a_seed_without_outputs_is_not_compared() {
        let usual = outputs("usual");
        let found = find(|seed| {
            let [ours, baseline] = [2, 3].map(|lacking| (seed != lacking).then_some(&usual));
            Examined::of(ours, baseline)
        });
        assert_eq!(found.seeds_without_outputs, [2, 3]);
        assert_eq!(found.timing_seeds, [31]);
        assert_eq!((found.examined_seeds, found.unexamined_seeds), (2, 0));
    }

    #[test]
    fn diverged_seeds_and_those_with_rare_outputs_are_examined() {
        let found = find(|seed| {
            let ours = outputs(if seed == 2 { "usual" } else { "rare" });
            Examined::of(Some(&ours), Some(&outputs("usual")))
        });
        let groups: Vec<_> = found
            .groups
            .iter()
            .map(|difference| (&*difference.kind, &*difference.seeds))
            .collect();
        assert_eq!(groups, [("rare", &[3, 31][..])]);
        assert_eq!(found.timing_seeds, [2]);
        assert_eq!((found.examined_seeds, found.unexamined_seeds), (4, 0));
    }
}
