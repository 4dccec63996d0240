use determinism::Rng;
use engine::judge::Accepted;

use super::cache::Cache;
use super::comparison::apply;
use super::decision::Evidence;
use super::tally::tally;
use crate::result::BuildRun;
use crate::{Change, SeedResult, Summary, ViolationRecord};

/// In how many of 1,000 campaigns of 200 seeds a failure is called introduced. The rates of both builds are per thousand runs.
fn alarms(of_seeds: [u64; 2], of_search: [u64; 2], is_known: bool) -> usize {
    let mut rng = Rng::from_seed(1);
    let mut campaign = || {
        let runs: Vec<_> = (0..200)
            .map(|_| of_seeds.map(|rate| rng.chance(rate as _, 1000)))
            .collect();
        let seeds = [[true, false], [false, true], [true, true]]
            .map(|kind| runs.iter().filter(|run| **run == kind).count() as u64);
        let evidence = Evidence {
            seeds,
            diverged: 1.0,
            is_known,
        };
        seeds[0] > 0
            && evidence
                .decide(|_, _| Some(of_search.map(|rate| rng.chance(rate as _, 1000))))
                .0
                == Change::Introduced
    };
    (0..1000).filter(|_| campaign()).count()
}

#[test]
fn a_failure_of_both_builds_is_rarely_called_introduced() {
    for rate in [2, 10, 40, 200] {
        for repeats in [0, 50, 300, 900] {
            let [known, new] =
                [true, false].map(|is_known| alarms([rate; 2], [repeats; 2], is_known));
            assert!(known <= 3 && new <= 12, "{rate} {repeats}: {known} {new}");
        }
    }
}

#[test]
fn a_new_failure_and_a_risen_rate_are_introduced() {
    assert!(alarms([20, 0], [100, 0], false) > 960);
    assert!(alarms([20, 0], [900, 0], true) > 960);
    assert!(alarms([200, 20], [500, 500], true) > 960);
}

#[test]
fn a_failure_that_does_not_repeat_is_undecided_unless_hardly_any_other_run_has_changed() {
    let decide = |diverged, round| {
        Evidence {
            seeds: [1, 0, 0],
            diverged,
            is_known: false,
        }
        .decide(|_, _| round)
        .0
    };
    assert_eq!(decide(1.0, Some([false, false])), Change::Undecided);
    assert_eq!(decide(0.01, Some([false, false])), Change::Introduced);
    assert_eq!(decide(0.01, Some([false, true])), Change::Shared);
    assert_eq!(decide(0.01, None), Change::Undecided);
}

#[test]
fn a_suspicious_rate_without_a_search_is_undecided() {
    let decide = |seeds| {
        Evidence {
            seeds,
            diverged: 1.0,
            is_known: false,
        }
        .decide(|_, _| None)
        .0
    };
    assert_eq!(
        [[4, 0, 1], [2, 1, 1]].map(decide),
        [Change::Undecided, Change::Shared]
    );
}

/// A run with a violation of one invariant for each letter.
fn run(signatures: &str) -> BuildRun {
    let records = signatures
        .chars()
        .zip(0..)
        .map(|(signature, at_us)| ViolationRecord {
            signature: signature.to_string(),
            at_us,
            ..ViolationRecord::default()
        });
    BuildRun {
        hash: 0,
        violations: records.collect(),
    }
}

#[test]
fn seeds_fail_only_after_the_comparison_also_through_a_shard_file() {
    let mut summary = Summary::default();
    for ((own, other), seed) in [("ab", ""), ("", "a"), ("ac", "a"), ("c", ""), ("", "")]
        .into_iter()
        .zip(1..)
    {
        let result = SeedResult {
            seed,
            violations: run(own).violations,
            baseline: Some(run(other)),
            ..SeedResult::default()
        };
        let stored = serde_json::to_string(&Summary::of(&result)).unwrap();
        summary
            .merge(serde_json::from_str(&stored).unwrap())
            .unwrap();
    }
    let mut failures = tally(summary.pending.iter());
    let rows: Vec<_> = failures
        .iter()
        .map(|row| (row.seeds, row.baseline_seeds, row.follows.as_deref()))
        .collect();
    assert_eq!(rows, [(2, 2, None), (1, 0, Some("a")), (2, 0, None)]);
    assert_eq!(summary.failed, 0);
    failures[2].result = Change::Introduced;
    summary.settle(|result| apply(&failures, result));
    assert_eq!(
        (summary.ran(), summary.failed, summary.distinct.len()),
        (5, 2, 1)
    );
}

#[test]
fn accepting_a_change_leaves_the_rest_of_its_invariant() {
    let mut build_run = run("ab");
    assert!(build_run.accept(&Accepted::All).is_empty());
    assert_eq!(
        build_run.accept(&Accepted::Only(["a".to_owned()].into())),
        ["a"]
    );
    assert_eq!(build_run.violations, run("ab").violations[1..]);
}

#[test]
fn a_torn_line_of_the_cache_is_a_miss() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("new/cache");
    Cache::open(&path).add(1, &run("a"));
    let text = std::fs::read(&path).unwrap();
    std::fs::write(&path, &text[..text.len() - 1]).unwrap();
    Cache::open(&path).add(2, &run("b"));
    let cache = Cache::open(&path);
    assert_eq!([cache.get(1), cache.get(2)], [None, Some(run("b"))]);
}
