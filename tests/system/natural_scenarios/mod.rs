//! Tests that scenarios which a new user would write pass `run`, `run --seeds`, `sweep` and `exhaust`, unless Kafka loses a change.

mod generator;

use std::collections::BTreeMap;

use engine::playback::Options;
use kraftsim_tests::cli::run_cli;
use kraftsim_tests::tier::{by_tier, scaled};
use releases::{KNOWN_BUGS, KnownBug};
use scenario::parse;
use search::{InputFiles, Sweep, SweepOutcome, SweepPoint};

use crate::support::Workdir;

fn seeds() -> std::ops::Range<u64> {
    0..scaled(1, 4, 80)
}

fn known_bugs() -> impl Iterator<Item = &'static str> {
    KNOWN_BUGS.iter().map(|bug| bug.id)
}

fn options(mutant: Option<&str>) -> Options {
    let mut options = Options::default();
    let overrides = &mut options.bug_overrides;
    overrides.without = known_bugs().map(str::to_owned).collect();
    overrides.with = Vec::from_iter(mutant.map(str::to_owned));
    options
}

/// The admin client's messages, the crashes and the other messages.
fn by_kind(points: &[SweepPoint]) -> [Vec<&SweepPoint>; 3] {
    let kind = |point: &SweepPoint| match point {
        SweepPoint::Loss { from, to, .. } if from.0 < 0 || to.0 < 0 => 0,
        SweepPoint::Crash { .. } => 1,
        SweepPoint::Loss { .. } => 2,
    };
    [0, 1, 2].map(|wanted| {
        points
            .iter()
            .filter(|point| kind(point) == wanted)
            .collect()
    })
}

#[test]
fn a_natural_scenario_passes_run_with_any_seed() {
    let folder = Workdir::new();
    for seed in seeds() {
        folder.write(&format!("{seed}.scenario"), generator::scenario(seed));
    }
    let mut args = vec![
        "run",
        folder.path().to_str().unwrap(),
        "--deny-warnings",
        "--jobs",
        "1",
    ];
    args.extend(["--seeds", by_tier("3", "3", "10")]);
    args.extend(known_bugs().flat_map(|bug| ["--without", bug]));
    let output = run_cli(&args);
    assert_eq!(output.code, 0, "{}{}", output.out, output.err);
}

#[test]
fn a_natural_scenario_survives_any_single_fault() {
    let (mut run_count, mut finding_count, mut failures) = (0, 0, BTreeMap::new());
    for seed in seeds() {
        let text = generator::scenario(seed);
        let (scenario, files) = (parse(&text).unwrap(), InputFiles::new());
        let sweep = Sweep::accepting(&scenario, &files, &options(None), None).unwrap();
        assert_eq!(sweep.without.outcome, SweepOutcome::Passed, "{text}");
        assert_eq!(sweep.unmet_liveness_property(), None, "{text}");
        // A whole sweep has thousands of runs, so each seed takes other ones.
        let counts = by_tier([1, 3, 1], [2, 20, 6], [4, 60, 16]);
        for (points, count) in by_kind(&sweep.points).into_iter().zip(counts) {
            let stride = points.len().div_ceil(count);
            for point in points
                .into_iter()
                .skip(seed as usize % stride)
                .step_by(stride)
            {
                let trial = sweep.judge(point);
                run_count += 1;
                let causes = trial
                    .outcome
                    .map_or_default(|outcome| outcome.judgement.causes());
                // Kafka's documented findings have no fix that could be switched on. `admin` retries, so no response counts as lost.
                if !causes.is_empty() && causes.iter().all(|cause| KnownBug::named(cause).is_err())
                {
                    finding_count += 1;
                } else if trial.run.outcome != SweepOutcome::Passed {
                    let description = format!(
                        "seed {seed}, {point}: {}\n{}",
                        trial.run.text, trial.scenario
                    );
                    failures.entry(trial.run.outcome).or_insert(description);
                }
            }
        }
    }
    println!("{run_count} runs, {finding_count} with a documented finding");
    assert!(run_count > by_tier(2, 80, 80) && finding_count * 200 <= run_count);
    assert!(
        failures.is_empty(),
        "{}",
        failures.into_values().collect::<Vec<_>>().join("\n")
    );
}

#[test]
#[cfg(feature = "full-tests")]
fn a_natural_scenario_survives_faults_from_its_first_request_on() {
    use engine::judge::{AcceptedBugs, RunResult};
    use search::exhaust::{Bounds, ExhaustiveSearch, SearchResult, Start};

    for seed in seeds() {
        let text = generator::scenario(seed);
        let (scenario, files) = (parse(&text).unwrap(), InputFiles::new());
        let start = Start::Line(
            text.lines()
                .position(|line| line.starts_with("admin"))
                .unwrap(),
        );
        let settings = (&options(None), Some(AcceptedBugs::All));
        let search =
            ExhaustiveSearch::beginning_at(start, &scenario, settings, &files, Bounds::default())
                .unwrap();
        // A whole search has thousands of paths, so each seed takes other ones.
        let stride = search.tasks().div_ceil(by_tier(10, 30, 60));
        let mut all = SearchResult::default();
        for task in (seed as usize % stride..search.tasks()).step_by(stride) {
            all.merge(search.search(1, task, &|| false));
        }
        let mut failed = all
            .outcomes
            .iter()
            .filter(|(end, _)| end.violated.is_some() || !end.failed_lines.is_empty());
        let failed = failed
            .next()
            .and_then(|(end, path)| Some(format!("{end:?}\n{}", path.script.as_ref()?.scenario)));
        assert!(
            all.paths > 5 && all.batch.as_one_run().result <= RunResult::KnownBug,
            "{}",
            failed.unwrap_or(text)
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_sweep_finds_the_loss_of_an_acknowledged_change() {
    let mut losses = 0;
    for seed in seeds() {
        let text = generator::scenario(seed);
        let (scenario, files) = (parse(&text).unwrap(), InputFiles::new());
        let mutated = options(Some("MUTANT-ANSWER-BEFORE-COMMIT"));
        let sweep = Sweep::accepting(&scenario, &files, &mutated, None).unwrap();
        // The change is lost if the leader crashes between its response and the append.
        let [admin_messages, crashes, _] = by_kind(&sweep.points);
        let responses = admin_messages.iter().filter_map(|point| match point {
            SweepPoint::Loss { from, to, at, .. } if to.0 < 0 => Some((*from, *at)),
            _ => None,
        });
        let mut candidates = responses.flat_map(|(leader, sent_at)| {
            let later = crashes.iter().filter(move |crash| {
                matches!(crash, SweepPoint::Crash { node, at, .. } if *node == leader && *at >= sent_at)
            });
            later.take(2)
        });
        let misses_change = |point: &&&SweepPoint| {
            let trial = sweep.judge(point);
            trial.run.outcome.is_failure()
                && trial
                    .outcome
                    .is_some_and(|outcome| !outcome.failures.is_empty())
        };
        let is_lost = candidates.any(|point| misses_change(&point));
        assert!(is_lost || sweep.without.outcome.is_failure(), "{text}");
        losses += u32::from(is_lost);
    }
    assert!(losses >= 3, "{losses}");
}
