use determinism::Rng;
use engine::judge::AcceptedBugs;

use super::cache::Cache;
use super::decision::Evidence;
use super::tally::tally;
use super::verdicts::apply_verdicts;
use crate::build_run::remove_accepted_signatures;
use crate::result::BuildRun;
use crate::tests::summary_of;
use crate::{Change, SeedResult, Summary, ViolationRecord};

/// Counts the campaigns, out of 1,000 with 200 seeds each, that classify a failure as introduced. The failure rates are per
/// thousand runs, as `[patched, baseline]`.
fn count_regressions(campaign_rates: [u64; 2], rerun_rates: [u64; 2], is_known: bool) -> usize {
    let mut rng = Rng::from_seed(1);
    let mut campaign = || {
        let runs: Vec<_> = (0..200)
            .map(|_| campaign_rates.map(|rate| rng.chance(rate as _, 1000)))
            .collect();
        let failure_counts = [[true, false], [false, true], [true, true]]
            .map(|kind| runs.iter().filter(|run| **run == kind).count() as u64);
        let evidence = Evidence {
            failure_counts,
            diverged_share: 1.0,
            compared_share: 1.0,
            is_known,
        };
        failure_counts[0] > 0
            && evidence
                .decide(|_, _| Some(rerun_rates.map(|rate| rng.chance(rate as _, 1000))))
                .0
                == Change::Introduced
    };
    (0..1000).filter(|_| campaign()).count()
}

/// `failure_counts` counts seeds as `[patched only, baseline only, both]`. `round` is whether `[patched, baseline]` fail in every rerun.
fn decide_new(failure_counts: [u64; 3], diverged_share: f64, round: Option<[bool; 2]>) -> Change {
    let evidence = Evidence {
        failure_counts,
        diverged_share,
        compared_share: 1.0,
        is_known: false,
    };
    evidence.decide(|_, _| round).0
}

#[test]
fn a_failure_on_both_builds_is_rarely_classified_as_a_regression() {
    for rate in [2, 10, 40, 200] {
        for rerun_rate in [0, 50, 300, 900] {
            let [known, new] = [true, false]
                .map(|is_known| count_regressions([rate; 2], [rerun_rate; 2], is_known));
            assert!(
                known <= 3 && new <= 12,
                "{rate} {rerun_rate}: {known} {new}"
            );
        }
    }
}

#[test]
fn new_and_more_frequent_failures_are_introduced() {
    assert!(count_regressions([20, 0], [100, 0], false) > 960);
    assert!(count_regressions([20, 0], [900, 0], true) > 960);
    assert!(count_regressions([200, 20], [500, 500], true) > 960);
}

#[test]
fn an_unreproduced_failure_is_undecided_unless_few_runs_diverge() {
    let decide = |diverged_share, round| decide_new([1, 0, 0], diverged_share, round);
    assert_eq!(decide(1.0, Some([false, false])), Change::Undecided);
    assert_eq!(decide(0.01, Some([false, false])), Change::Introduced);
    assert_eq!(decide(0.01, Some([false, true])), Change::Shared);
    assert_eq!(decide(0.01, None), Change::Undecided);
}

#[test]
fn a_higher_failure_rate_is_undecided_without_reproduction_runs() {
    let decide = |counts| decide_new(counts, 1.0, None);
    assert_eq!(
        [[4, 0, 1], [2, 1, 1]].map(decide),
        [Change::Undecided, Change::Shared]
    );
}

/// Builds a run with one violation for each character of `signatures`.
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
        ..BuildRun::default()
    }
}

/// The summary of one seed, as it is read from a file.
fn stored(result: &SeedResult) -> Summary {
    serde_json::from_str(&serde_json::to_string(&Summary::of(result)).unwrap()).unwrap()
}

/// The result of a seed with these violations on the patched build and on the baseline.
fn compared(seed: u64, patched: &str, baseline: &str) -> SeedResult {
    SeedResult {
        seed,
        violations: run(patched).violations,
        baseline: Some(run(baseline)),
        ..SeedResult::default()
    }
}

#[test]
fn pending_seeds_survive_serialization_and_fail_only_after_comparison() {
    let mut summary = Summary::default();
    let seeds = [("ab", ""), ("", "a"), ("ac", "a"), ("c", ""), ("", "")];
    for (seed, (patched, other)) in (1..).zip(seeds) {
        summary
            .merge(stored(&compared(seed, patched, other)))
            .unwrap();
    }
    let mut failures = tally(&summary.pending);
    let rows: Vec<_> = failures
        .iter()
        .map(|row| (row.seeds, row.baseline_seeds, row.follows.as_deref()))
        .collect();
    assert_eq!(rows, [(2, 2, None), (1, 0, Some("a")), (2, 0, None)]);
    assert_eq!(summary.failed, 0);
    failures[2].result = Change::Introduced;
    summary.resolve_pending(|result| apply_verdicts(&failures, result));
    assert_eq!(
        (summary.seed_count(), summary.failed, summary.distinct.len()),
        (5, 2, 1)
    );
}

#[test]
fn a_known_cause_rules_out_a_regression_only_if_the_baseline_has_the_failure() {
    let mut result = compared(0, "abc", "");
    for violation in &mut result.violations[1..] {
        violation.likely_causes = vec!["MISSING-EPOCHS".to_owned()];
    }
    result.violations[2].known_bugs = vec!["MISSING-EPOCHS".to_owned()];
    let mut failures = tally(&[result]);
    assert!(
        failures
            .iter()
            .all(crate::ComparedFailure::is_possible_regression)
    );
    let with_baseline = failures.iter_mut().map(|failure| {
        failure.search.failed_on_other_build = 1;
        failure.is_possible_regression()
    });
    assert_eq!(Vec::from_iter(with_baseline), [true, false, false]);
}

#[test]
fn accepting_a_signature_keeps_other_violations() {
    let mut records = run("ab").violations;
    records[1].likely_causes = vec!["MISSING-EPOCHS".to_owned()];
    let original = records.clone();
    assert!(remove_accepted_signatures(&mut records, &AcceptedBugs::All).is_empty());
    let names = ["a".to_owned(), "MISSING-EPOCHS".to_owned()];
    let accepted = AcceptedBugs::Exactly(names.into());
    assert_eq!(remove_accepted_signatures(&mut records, &accepted), ["a"]);
    assert_eq!(records, original[1..], "a resemblance is not accepted");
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

#[test]
fn a_logged_fault_is_a_warning_unless_it_is_introduced() {
    let fault = ViolationRecord {
        id: invariants::LoggedFault::ID.to_owned(),
        signature: "f".to_owned(),
        stack_trace: "at Kafka".to_owned(),
        ..ViolationRecord::default()
    };
    let mut result = SeedResult {
        logged_faults: vec![fault],
        ..SeedResult::default()
    };
    let summary = Summary::of(&result);
    assert_eq!((summary.failed, summary.logged_faults["f"].count), (0, 1));

    result.violations = run("a").violations;
    (result.violations, result.baseline) = (result.comparable_failures(), Some(run("a")));
    for (change, failed) in [(Change::Shared, 0), (Change::Introduced, 1)] {
        let mut summary = stored(&result);
        let mut failures = tally(&summary.pending);
        assert_eq!(
            (&*failures[1].signature, &failures[1].follows),
            ("f", &None)
        );
        failures[1].result = change;
        summary.resolve_pending(|result| apply_verdicts(&failures, result));
        assert_eq!(summary.failed, failed);
        assert_eq!(summary.logged_faults["f"].violation.stack_trace, "at Kafka");
    }
}

#[test]
fn a_failure_after_an_introduced_one_keeps_its_own_seed_and_group() {
    let mut summary = summary_of([compared(1, "a", ""), compared(2, "ab", "")]);
    let mut failures = tally(&summary.pending);
    (failures[0].result, failures[1].result) = (Change::Introduced, Change::Consequence);
    summary.resolve_pending(|result| apply_verdicts(&failures, result));
    let groups = summary.groups();
    let seeds: Vec<_> = groups.iter().map(|group| group.worst.earliest).collect();
    assert_eq!(seeds, [1, 2]);
}
