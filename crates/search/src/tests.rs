use engine::playback::{Options, run};
use releases::Release;
use scenario::{Scenario, parse};

use super::{EFFORT, Failure, Given, Shrunk, one_by_one, shrink};
use crate::explore::{BugOverrides, Exploration, Profile};

/// A run in which a leader that lost its bootstrap records leads again, on a release with KAFKA-20839.
fn failing_seed() -> Scenario {
    let releases = [Release::V4_0_2];
    let exploration = Exploration::new(Profile::Bootstrap, &releases, BugOverrides::default());
    exploration
        .expect("no known bug is named")
        .seed(1677)
        .scenario()
}

fn shrunk(scenario: &Scenario, effort: u64) -> Shrunk {
    let shrunk = shrink(scenario, &Given::new(), &one_by_one, effort);
    shrunk.expect("it can be run").expect("it fails")
}

#[test]
fn a_failing_seed_becomes_a_short_scenario() {
    let shrunk = shrunk(&failing_seed(), EFFORT / 30);
    let text = shrunk.scenario.to_string();
    assert!(shrunk.commands <= 15, "{text}");
    assert_eq!(shrunk.violation.id, "BOOT-1");
    let again = parse(&text).expect("it can be read");
    let mut nothing = |_: &str| Err("nothing is loaded".to_owned());
    let outcome = run(&again, &Options::default(), &mut nothing).expect("it can be run");
    assert_eq!(outcome.violations.first(), Some(&shrunk.violation));
    let on_another = Options {
        release: Some(Release::V4_1_2),
        ..Options::default()
    };
    let outcome = run(&again, &on_another, &mut nothing).expect("it can be run");
    assert_eq!(
        outcome.violations,
        [],
        "4.1.2 does not have the bug:\n{text}"
    );
}

#[test]
fn an_exhausted_budget_preserves_the_failure() {
    let scenario = failing_seed();
    let (first, other) = (shrunk(&scenario, 0), shrunk(&scenario, 20_000));
    assert_eq!(Failure::of(&first.violation), Failure::of(&other.violation));
    assert!(other.commands < first.commands);
}

#[test]
fn the_result_is_never_longer_than_the_given_scenario() {
    // Written out, this `repeat` has 40 commands.
    let repeated = "repeat 20\ncut 1 2\nmend 1 2\nend\n";
    let text = shrunk(&failing_seed(), EFFORT / 30).scenario.to_string();
    let start = text.find("start").expect("a node starts");
    let line = text[..start].rfind('\n').map_or(0, |end| end + 1);
    let text = format!("{}{repeated}{}", &text[..line], &text[line..]);
    let scenario = parse(&text).expect("it can be read");
    for effort in [0, 2_000, 20_000, 200_000] {
        let shrunk = shrunk(&scenario, effort);
        assert!(shrunk.commands <= shrunk.commands_before, "{effort}");
        let lines = shrunk.scenario.to_string().lines().count();
        assert!(lines <= text.lines().count(), "{effort}");
        assert_eq!(shrunk.is_given, shrunk.scenario == scenario, "{effort}");
        assert!(effort > 0 || shrunk.is_given);
    }
}

#[test]
fn a_passing_scenario_is_not_shrunk() {
    let scenario = parse("controllers 1\nformat 1\nstart 1\nrun 2s\n").unwrap();
    let shrunk = shrink(&scenario, &Given::new(), &one_by_one, EFFORT);
    assert_eq!(shrunk, Ok(None));
}

#[test]
fn waits_between_actions_become_times() {
    let text = "controllers 1 2 3\nrelease 4.4.0\nwith KAFKA-15489\nformat all\nstart all\n\
                run until quiet within 30s\nisolate leader\nrun 30s\n";
    let text = shrunk(&parse(text).expect("it can be read"), 50_000)
        .scenario
        .to_string();
    assert_eq!(text.matches("run ").count(), 1, "{text}");
    assert!(text.contains("s isolate leader"), "{text}");
}
