//! Shrinks the run of a seed to the end.

use engine::playback::{Options, run};
use releases::Release;
use scenario::{Scenario, parse};
use search::{DEFAULT_EVENT_BUDGET, InputFiles, ShrunkScenario, find_sequentially, shrink_until};

/// A run in which a leader that lost its bootstrap records leads again, on a release with KAFKA-20839.
fn failing_scenario() -> Scenario {
    parse(&crate::stored::text_of(
        "rare/leader-without-bootstrap-records",
    ))
    .unwrap()
}

fn run_shrink(scenario: &Scenario, event_budget: u64) -> ShrunkScenario {
    let result = shrink_until(
        scenario,
        engine::ViolationFilter::AnyViolation,
        &InputFiles::new(),
        &find_sequentially,
        event_budget,
    );
    result.expect("the scenario runs").expect("the run fails")
}

#[test]
fn a_failing_seed_becomes_a_short_scenario() {
    let result = run_shrink(&failing_scenario(), DEFAULT_EVENT_BUDGET / 30);
    let text = result.scenario.to_string();
    assert!(result.commands <= 15, "{text}");
    assert_eq!(result.violation.id, "BOOT-1");
    let reparsed = parse(&text).expect("the scenario parses");
    let mut no_files = |_: &str| Err("nothing is loaded".to_owned());
    let outcome = run(&reparsed, &Options::default(), &mut no_files).expect("the scenario runs");
    assert_eq!(outcome.violations.first(), Some(&result.violation));
    let on_fixed_release = Options {
        release: Some(Release::V4_1_2),
        ..Options::default()
    };
    let outcome = run(&reparsed, &on_fixed_release, &mut no_files).expect("the scenario runs");
    assert_eq!(
        outcome.violations,
        [],
        "4.1.2 does not have the bug:\n{text}"
    );
}

#[test]
fn the_result_is_never_longer_than_the_input() {
    // Unrolled, this `repeat` has 40 commands.
    let repeated = "repeat 20\ncut 1 2\nrepair 1 2\nend\n";
    let text = run_shrink(&failing_scenario(), DEFAULT_EVENT_BUDGET / 30)
        .scenario
        .to_string();
    let start = text.find("start").expect("a node starts");
    let line = text[..start].rfind('\n').map_or(0, |end| end + 1);
    let text = format!("{}{repeated}{}", &text[..line], &text[line..]);
    let scenario = parse(&text).expect("the scenario parses");
    for event_budget in [0, 2_000, 20_000, 200_000] {
        let result = run_shrink(&scenario, event_budget);
        assert!(result.commands <= result.commands_before, "{event_budget}");
        let lines = result.scenario.to_string().lines().count();
        assert!(lines <= text.lines().count(), "{event_budget}");
        let is_original = result.is_given;
        assert_eq!(is_original, result.scenario == scenario, "{event_budget}");
        assert!(event_budget > 0 || is_original);
    }
}
