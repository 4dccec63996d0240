//! Tests `remove_timing_mismatches`, which excuses a difference between a scenario's expected output and the output of real Kafka
//! nodes if timing alone can explain it. The tests use simulated nodes, so they need no JVM.
#![cfg(feature = "full-tests")]

use engine::playback::{Mismatch, Options, no_files, run};
use scenario::{Scenario, parse};

fn load_scenario(name: &str) -> Scenario {
    let text = crate::workdir::repo_file(&format!("simulations/{name}.scenario"));
    parse(&text).unwrap()
}

#[test]
fn only_schedule_dependent_differences_are_ignored() {
    let scenario = load_scenario("quorum/first-election-dynamic");
    for (from, to, is_ignored) in [
        ("19  standby", "20  standby", true),
        (
            "kraft.version 1, voters {1, 2, 3}, observers",
            "kraft.version 0, voters {1, 2, 3}, observers",
            false,
        ),
        ("4     4.4.0", "4     4.3.1", false),
        ("20  active", "20  standby", false),
    ] {
        let mut outcome = run(&scenario, &Options::default(), &mut no_files).unwrap();
        for line in outcome.printed.iter_mut().flatten() {
            *line = line.replace(from, to);
        }
        outcome.mismatches = mismatches(&scenario, &outcome.printed);
        assert!(!outcome.mismatches.is_empty(), "{from}");
        outcome.remove_timing_mismatches(&scenario, &mut no_files);
        assert_eq!(outcome.mismatches.is_empty(), is_ignored, "{to}");
    }
}

fn mismatches(scenario: &Scenario, printed: &[Vec<String>]) -> Vec<Mismatch> {
    let candidates = scenario
        .statements()
        .zip(printed)
        .map(|(statement, printed)| Mismatch {
            span: statement.command.span.clone(),
            expected: statement.expected.value.clone(),
            printed: printed
                .iter()
                .map(|line| line.trim_end().to_owned())
                .collect(),
        });
    candidates
        .filter(|mismatch| mismatch.expected != mismatch.printed)
        .collect()
}

/// The bugs in these scenarios change only the printed output, and fail no expectation.
#[test]
fn a_difference_caused_by_a_bug_fix_is_reported() {
    for (name, bug) in [
        ("findings/old-address-of-a-leader", "OLD-LEADER-ADDRESS"),
        ("museum/KAFKA-18979", "KAFKA-18979"),
        ("museum/KAFKA-20380", "KAFKA-20380"),
    ] {
        let scenario = load_scenario(name);
        let mut options = Options::default();
        options.bug_overrides.without.push(bug.to_owned());
        let mut outcome = run(&scenario, &options, &mut no_files).unwrap();
        assert!(outcome.expectations_hold(), "{name}");
        outcome.mismatches = mismatches(&scenario, &outcome.printed);
        outcome.remove_timing_mismatches(&scenario, &mut no_files);
        assert!(!outcome.mismatches.is_empty(), "{name}");
    }
}
