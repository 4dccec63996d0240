//! Compares scripted builds. Each character is a signature, and a capital one resembles a known bug.

use std::sync::atomic::{AtomicU64, Ordering};
use std::time::Instant;

use determinism::Rng;

use super::sample::is_sampled;
use super::verdicts::{Builds, Comparison, Failures};
use crate::jobs::Jobs;
use crate::result::BuildRun;
use crate::tests::summary_of;
use crate::{Activity, Change, ComparedFailure, SeedResult, Summary, ViolationRecord};

/// Each array is `[patched, baseline]`.
#[derive(Default)]
struct Scripted {
    /// The failures of each seed.
    seeds: Vec<[&'static str; 2]>,
    /// The failures of every rerun.
    reruns: [&'static str; 2],
    is_cached: bool,
    /// Whether no controller becomes active.
    is_dead: [bool; 2],
    baseline_runs: AtomicU64,
    /// The number of reruns and of shrunk failures.
    searches: AtomicU64,
}

fn records(signatures: &str) -> Vec<ViolationRecord> {
    let record = |signature: char| ViolationRecord {
        signature: signature.to_string(),
        likely_causes: Vec::from_iter(signature.is_uppercase().then(|| signature.to_string())),
        ..ViolationRecord::default()
    };
    signatures.chars().map(record).collect()
}

impl Builds for Scripted {
    /// The build of the example.
    type Reproducer = usize;

    fn has_driver_failure(&self) -> bool {
        false
    }

    fn run_baseline(&self, seed: u64) -> BuildRun {
        self.baseline_runs.fetch_add(1, Ordering::Relaxed);
        BuildRun {
            hash: 1,
            violations: records(self.seeds[seed as usize][1]),
            activity: self.activity(1),
        }
    }

    fn shrink(
        &self,
        failure: &ComparedFailure,
        _: (u64, &(dyn Fn() -> bool + Sync)),
    ) -> Option<usize> {
        self.searches.fetch_add(1, Ordering::Relaxed);
        Some(failure.failing_build())
    }

    fn rerun(&self, example_build: &usize, build: usize, _: u64) -> Option<Failures> {
        self.searches.fetch_add(1, Ordering::Relaxed);
        let signatures = self.reruns[example_build ^ build].chars();
        Some(Failures {
            violations: signatures.map(String::from).collect(),
            logged_faults: Vec::new(),
        })
    }
}

impl Scripted {
    /// Has `count` seeds, of which the first ones fail as `failures` say, each for its number of seeds.
    fn new(
        count: usize,
        failures: &[([&'static str; 2], usize)],
        reruns: [&'static str; 2],
    ) -> Self {
        let mut seeds: Vec<_> = failures
            .iter()
            .flat_map(|(run, times)| vec![*run; *times])
            .collect();
        seeds.resize(count, ["", ""]);
        Scripted {
            seeds,
            reruns,
            ..Scripted::default()
        }
    }

    fn cached(self) -> Self {
        Scripted {
            is_cached: true,
            ..self
        }
    }

    fn activity(&self, build: usize) -> Activity {
        Activity::from_iter([("4.4.0+jars".to_owned(), !self.is_dead[build])])
    }

    fn result(&self, seed: u64) -> SeedResult {
        let violations = records(self.seeds[seed as usize][0]);
        let is_uncompared = violations.is_empty() && !is_sampled(seed) && !self.is_cached;
        SeedResult {
            seed,
            violations,
            is_uncompared,
            baseline: (!is_uncompared).then(|| self.run_baseline(seed)),
            events: 5_000,
            activity: self.activity(0),
            ..SeedResult::default()
        }
    }

    fn compare(&self, deadline: Option<Instant>) -> Summary {
        let mut summary = summary_of((0..self.seeds.len() as u64).map(|seed| self.result(seed)));
        let jobs = Jobs::new(Some(1)).unwrap();
        Comparison::new(self, &jobs, deadline).conclude(&mut summary);
        summary
    }
}

fn verdict<'a>(summary: &'a Summary, signature: &str) -> &'a ComparedFailure {
    summary
        .compared
        .iter()
        .find(|failure| failure.signature == signature)
        .unwrap()
}

#[test]
fn a_harmless_patch_runs_the_baseline_on_its_failing_seeds_and_a_sample() {
    let builds = Scripted::new(320, &[(["A", "A"], 10)], ["A", "A"]);
    let summary = builds.compare(None);
    assert_eq!(verdict(&summary, "A").result, Change::Shared);
    let compared = summary.compared_seed_count();
    assert!((20..=45).contains(&compared), "{compared}");
    assert_eq!(
        [builds.baseline_runs.into_inner(), summary.diverged],
        [compared; 2]
    );
    assert_eq!(
        Scripted::new(5, &[], ["", ""])
            .compare(None)
            .compared_seed_count(),
        4
    );
}

#[test]
fn sampling_gives_the_status_of_a_full_comparison() {
    let mut rng = Rng::from_seed(1);
    let mut statuses = std::collections::BTreeSet::new();
    for _ in 0..300 {
        let name = *rng.pick(&["a", "A"]).unwrap();
        let counts = [(); 3].map(|()| *rng.pick(&[0, 0, 1, 2, 5, 12, 30]).unwrap());
        let kinds = [[name, ""], ["", name], [name, name]];
        let failures: Vec<_> = kinds.into_iter().zip(counts).collect();
        let reruns = *rng.pick(&[["", ""], [name, ""], [name, name]]).unwrap();
        let builds = || Scripted::new(100, &failures, reruns);
        let [sampled, full] = [builds(), builds().cached()].map(|builds| {
            let summary = builds.compare(None);
            assert_eq!(summary.events, 500_000);
            (summary.failed > 0, summary.has_no_verdict())
        });
        assert_eq!(sampled, full, "{failures:?} {reruns:?}");
        statuses.insert(full);
    }
    assert_eq!(statuses.len(), 3);
}

#[test]
fn a_deadline_turns_an_incomplete_comparison_into_neither_an_alarm_nor_a_pass() {
    let status = |counts: [usize; 2]| {
        let failures = [
            (["A", ""], counts[0]),
            (["", "A"], counts[1]),
            (["A", "A"], 1),
        ];
        let summary = Scripted::new(3_000, &failures, ["A", "A"]).compare(Some(Instant::now()));
        (summary.failed > 0, summary.has_no_verdict())
    };
    assert_eq!(status([100, 100]), (false, false));
    assert_eq!(status([100, 0]), (false, true));
    assert_eq!(status([200, 0]), (true, false));
}

#[test]
fn failures_of_the_baseline_alone_get_a_tenth_of_the_runs() {
    for (count, expected) in [(40, Change::Undecided), (200, Change::Fixed)] {
        let failures = [(["", "A"], 3), (["", "B"], 2), (["", "c"], 1)];
        let builds = Scripted::new(count, &failures, ["", "ABc"]).cached();
        let summary = builds.compare(None);
        assert_eq!(verdict(&summary, "A").result, expected);
        assert_eq!(verdict(&summary, "c").result, Change::Undecided);
        assert!(!summary.has_no_verdict());
        let searches = builds.searches.into_inner();
        assert!(searches <= count as u64 / 10);
        assert_eq!(searches > 0, expected == Change::Fixed);
    }
}

#[test]
fn a_failure_that_another_one_hides_is_not_fixed() {
    for (seeds, reruns) in [(["x", "A"], ["x", ""]), (["", "A"], ["x", "A"])] {
        let summary = Scripted::new(400, &[(seeds, 20)], reruns)
            .cached()
            .compare(None);
        let hidden = verdict(&summary, "A");
        assert_eq!(
            (hidden.result, hidden.hidden_by.as_deref()),
            (Change::Undecided, Some("x"))
        );
    }
}

#[test]
fn a_failure_is_announced_at_its_first_seed_that_passes_on_the_baseline() {
    let builds = Scripted::new(
        3,
        &[(["a", "a"], 1), (["ab", "b"], 1), (["ab", ""], 1)],
        ["", ""],
    );
    let mut summary = Summary::default();
    let announced = [0, 1, 2].map(|seed| {
        let result = builds.result(seed);
        let signatures: String = summary
            .new_unconfirmed_failures(&result)
            .into_iter()
            .map(|record| &*record.signature)
            .collect();
        summary.merge(Summary::of(&result)).unwrap();
        signatures
    });
    assert_eq!(announced, ["", "a", "b"]);
}

/// What was not checked has not passed.
#[test]
fn a_patch_passes_only_if_both_builds_work_and_the_baseline_has_each_of_its_failures() {
    let mut rng = Rng::from_seed(4);
    let (mut passes, mut doubts) = (0, 0);
    for _ in 0..300 {
        let name = *rng.pick(&["a", "A"]).unwrap();
        let counts = [(); 3].map(|()| *rng.pick(&[0, 0, 1, 2, 20]).unwrap());
        let kinds = [[name, ""], ["", name], [name, name]];
        let failures: Vec<_> = kinds.into_iter().zip(counts).collect();
        let reruns = *rng.pick(&[["", ""], [name, ""], [name, name]]).unwrap();
        let is_dead = [(); 2].map(|()| *rng.pick(&[false, false, false, true]).unwrap());
        let builds = Scripted {
            is_dead,
            ..Scripted::new(60, &failures, reruns)
        };
        let status = builds.compare(None).batch().conclusion().exit_status();
        let is_only_on_patch = counts[0] > 0 && counts[1] + counts[2] == 0 && reruns[1].is_empty();
        let case = format!("{failures:?} {reruns:?} {is_dead:?}");
        if is_dead[0] || is_dead[1] && counts[2] > 0 || is_only_on_patch {
            assert_ne!(status, 0, "{case}");
            doubts += usize::from(status == 2);
        } else if !is_dead[1] && counts[0] == 0 {
            assert_eq!(status, 0, "{case}");
            passes += 1;
        }
    }
    assert!(passes > 20 && doubts > 20, "{passes} {doubts}");
}

#[test]
fn a_search_without_a_baseline_needs_an_active_controller_on_each_build() {
    for (seeds, status) in [([[true, false], [false, true]], 0), ([[true, false]; 2], 2)] {
        let results = (0..).zip(seeds).map(|(seed, were_active)| SeedResult {
            seed,
            activity: ["a", "b"]
                .map(str::to_owned)
                .into_iter()
                .zip(were_active)
                .collect(),
            ..SeedResult::default()
        });
        assert_eq!(
            summary_of(results).batch().conclusion().exit_status(),
            status
        );
    }
}
