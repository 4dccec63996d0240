//! What is excused as timing on real nodes. The model stands in for them.

use std::fs;

use simulator::scenario::run::{Mismatch, Options, run};
use simulator::scenario::{Scenario, parse};

fn no_files(_: &str) -> Result<simulator::scenario::run::Files, String> {
    Err(String::new())
}

fn shipped(name: &str) -> String {
    format!("{}/../../simulations/{name}", env!("CARGO_MANIFEST_DIR"))
}

#[test]
fn only_what_varies_between_schedules_is_excused() {
    let text = fs::read_to_string(shipped("quorum/first-election-dynamic.scenario")).unwrap();
    let scenario = parse(&text).unwrap();
    for (from, to, is_excused) in [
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
        outcome
            .printed
            .iter_mut()
            .flatten()
            .for_each(|line| *line = line.replace(from, to));
        outcome.mismatches = mismatches(&scenario, &outcome.printed);
        assert!(!outcome.mismatches.is_empty(), "{from}");
        outcome.excuse_timing(&scenario, &mut no_files);
        assert_eq!(outcome.mismatches.is_empty(), is_excused, "{to}");
    }
}

fn mismatches(scenario: &Scenario, printed: &[Vec<String>]) -> Vec<Mismatch> {
    let all = scenario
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
    all.filter(|mismatch| mismatch.expected != mismatch.printed)
        .collect()
}

/// Only the transcript of these scenarios shows their bug.
#[test]
fn a_fix_is_not_excused() {
    for (name, bug) in [
        ("findings/old-address-of-a-leader", "OLD-LEADER-ADDRESS"),
        ("findings/refused-upgrade", "REFUSED-UPGRADE"),
        ("museum/KAFKA-18979", "KAFKA-18979"),
        ("museum/KAFKA-20380", "KAFKA-20380"),
    ] {
        let scenario =
            parse(&fs::read_to_string(shipped(&format!("{name}.scenario"))).unwrap()).unwrap();
        let mut fixed = Options::default();
        fixed.quirks.without.push(bug.to_owned());
        let mut outcome = run(&scenario, &fixed, &mut no_files).unwrap();
        assert!(outcome.expectations_hold(), "{name}");
        outcome.mismatches = mismatches(&scenario, &outcome.printed);
        outcome.excuse_timing(&scenario, &mut no_files);
        assert!(!outcome.mismatches.is_empty(), "{name}");
    }
}
