use engine::ViolationFilter;
use engine::playback::{Options, ScenarioOutcome, no_files, run};
use scenario::{Scenario, parse};

use super::{
    DEFAULT_EVENT_BUDGET, Failure, FindFirst, InputFiles, ScenarioInputs, ShrunkScenario,
    find_sequentially, shrink_until,
};

/// Runs a scenario that loads no files.
pub(crate) fn run_text(text: &str) -> ScenarioOutcome {
    run(
        &parse(text).expect(text),
        &Options::default(),
        &mut no_files,
    )
    .expect(text)
}

fn try_shrink(
    scenario: &Scenario,
    find_first: &FindFirst<'_>,
    events: u64,
) -> Option<ShrunkScenario> {
    let (filter, files) = (ViolationFilter::AnyViolation, InputFiles::new());
    shrink_until(scenario, filter, &files, find_first, events).expect("the scenario runs")
}

/// A run in which a leader that lost its bootstrap records leads again, on a release with KAFKA-20839.
fn failing_scenario() -> Scenario {
    parse(include_str!(
        "../../../tests/scenarios/regressions/rare/leader-without-bootstrap-records.scenario"
    ))
    .unwrap()
}

fn run_shrink(scenario: &Scenario, event_budget: u64) -> ShrunkScenario {
    try_shrink(scenario, &find_sequentially, event_budget).expect("the run fails")
}

fn shrunk_text(text: &str) -> String {
    let shrunk = run_shrink(&parse(text).expect(text), 50_000);
    shrunk.scenario.to_string()
}

#[test]
fn an_exhausted_budget_preserves_the_failure() {
    let scenario = failing_scenario();
    let (unshrunk, partly_shrunk) = (run_shrink(&scenario, 0), run_shrink(&scenario, 20_000));
    assert_eq!(
        Failure::of(&unshrunk.violation),
        Failure::of(&partly_shrunk.violation)
    );
    assert!(partly_shrunk.commands < unshrunk.commands);
}

#[test]
fn a_passing_scenario_is_not_shrunk() {
    let scenario = parse("controllers 1\nstart-time 0s\nformat 1\nstart 1\nrun 2s\n").unwrap();
    let result = try_shrink(&scenario, &find_sequentially, DEFAULT_EVENT_BUDGET);
    assert_eq!(result, None);
}

#[test]
fn waits_are_replaced_by_timestamps() {
    let text = "environment ideal\ncontrollers 1 2 3\nrelease 4.4.0\nwith KAFKA-15489\nformat all\nstart all\n\
                run until quiet within 30s\nisolate leader\nrun 30s\n";
    let text = shrunk_text(text);
    assert_eq!(text.matches("run ").count(), 1, "{text}");
    assert!(text.contains("s isolate leader"), "{text}");
}

const POWER_LOSS_AFTER_FORMAT: &str = "controllers 1\nrelease 4.3.1\nenvironment lan sync 1ms..9ms\nstrict\nformat all\nstart all\n\
    at 1s pause 1 loader for 100ms\nat 2250ms lose-unsynced 1\nat 3s start 1\nrun 4s\n";

#[test]
fn only_a_power_loss_is_blamed_on_the_unsynced_bootstrap_file() {
    let causes = |text: &str| {
        let exit = ViolationFilter::Violation("EXIT-1", None);
        let options = Options::default();
        ScenarioInputs::new(&parse(text).unwrap(), &options, &InputFiles::new()).causes_of(exit)
    };
    assert_eq!(
        causes(POWER_LOSS_AFTER_FORMAT),
        Some(vec!["UNSYNCED-BOOTSTRAP"])
    );
    for (old, new) in [
        ("4.3.1", "4.4.0"),
        ("lan sync 1ms..9ms", "ideal"),
        ("strict", "strict\nwithout UNSYNCED-BOOTSTRAP"),
    ] {
        let text = POWER_LOSS_AFTER_FORMAT.replace(old, new);
        assert_eq!(causes(&text), None, "{new}");
    }
}

#[test]
fn shrinking_keeps_lan_if_the_failure_needs_it_and_drops_its_times() {
    let text = shrunk_text(POWER_LOSS_AFTER_FORMAT);
    assert!(text.contains("environment lan\n"), "{text}");
    assert!(!text.contains("pause"), "{text}");
}

/// A stop unwinds every run outside `find_first`, and with it the shortest scenario so far.
#[test]
fn a_stopped_search_makes_no_further_run() {
    use std::sync::atomic::{AtomicUsize, Ordering};

    static CALLS_LEFT: AtomicUsize = AtomicUsize::new(0);
    let is_stopped = || CALLS_LEFT.load(Ordering::Relaxed) == 0;
    let find_first = |count, fails: &(dyn Fn(usize) -> bool + Sync)| {
        let found = (!is_stopped()).then(|| find_sequentially(count, fails))?;
        CALLS_LEFT.fetch_sub(1, Ordering::Relaxed);
        found
    };
    let start = "version 5\nenvironment ideal\ncontrollers 1\nformat 1 scram alice\nstart 1\nrun until stable\nrestart 1\n\
                 run until stable\ncrash 1\n";
    let files = InputFiles::new();
    for calls in 1..30 {
        for end in ["expect active", "run until active within 1s else LIVE-1"] {
            let scenario = parse(&format!("{start}{end}\n")).unwrap();
            CALLS_LEFT.store(calls, Ordering::Relaxed);
            let has_result = determinism::unless_stopped(is_stopped, || {
                if end.ends_with("LIVE-1") {
                    try_shrink(&scenario, &find_first, 50_000).is_some()
                } else {
                    let shrunk = crate::shrink_expectation(&scenario, &files, &find_first, 50_000);
                    matches!(shrunk, Ok(Some(_)))
                }
            });
            assert_eq!(has_result, Some(true), "{end}, {calls}");
        }
    }
}

#[test]
fn a_shrunk_expectation_says_whenever_the_budget_has_cost_it_a_run() {
    let text = "version 5\nenvironment ideal\ncontrollers 1\nformat 1\nstart 1\nrun until stable\nheal\ncrash 1\nexpect active\n";
    let (scenario, files) = (parse(text).unwrap(), InputFiles::new());
    let shrink = |budget| {
        let shrunk = crate::shrink_expectation(&scenario, &files, &find_sequentially, budget);
        shrunk.unwrap().unwrap()
    };
    let complete = shrink(u64::MAX);
    let mut results = (0..20_000).step_by(100).map(shrink);
    let first_complete = results.find(|shrunk| !shrunk.is_cut_short);
    assert_eq!(first_complete, Some(complete));
}
