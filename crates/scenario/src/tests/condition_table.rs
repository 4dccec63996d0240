//! Tests that the table `CONDITIONS` (the syntax and meaning of each condition) agrees with the parser and with the manual.

use std::collections::BTreeSet;

use winnow::stream::{Stateful, TokenSlice};

use crate::condition_syntax::condition;
use crate::condition_table::CONDITIONS;
use crate::furthest_failure::FurthestFailure;
use crate::{check, parse, parse_command, without_secrets};

fn example_value(placeholder: &str) -> &str {
    match placeholder {
        "NODE" | "ID" | "N" | "OFFSET" | "COUNT" => "1",
        "NODES" | "IDS" => "1 2",
        "RESOURCE" => "broker 1",
        "BINDING" => "allow User:a read topic t prefixed host h",
        "MECHANISM" => "SCRAM-SHA-512",
        "CODE" => "NONE",
        "TIME" => "5s",
        "VERSION" => "4.0-IV3",
        "FEATURE=N" => "group.version=1",
        "SOURCE" => "none",
        "TYPE" => "TopicRecord",
        "FILE" => "1:meta.properties",
        word => word,
    }
}

/// Returns two example conditions for `syntax`: one without its optional parts, and one with all of them.
fn examples(syntax: &str) -> [String; 2] {
    // After the split, every second part was in brackets, so a step of 2 skips the optional parts.
    [2, 1].map(|step| {
        let parts: String = syntax.split(['[', ']']).step_by(step).collect();
        let words = parts
            .split_whitespace()
            .filter_map(|word| word.split('|').next());
        words.map(example_value).collect::<Vec<_>>().join(" ")
    })
}

#[test]
fn every_documented_condition_round_trips() {
    for text in CONDITIONS.iter().flat_map(|(syntax, _)| examples(syntax)) {
        let command = parse_command(&format!("expect {text}")).expect(&text);
        assert_eq!(command.condition().unwrap().to_string(), text);
        assert_eq!(parse_command(&command.to_string()), Ok(command));
    }
}

#[test]
fn every_condition_keyword_is_documented() {
    let mut input = Stateful {
        input: TokenSlice::new(&[]),
        state: FurthestFailure::default(),
    };
    // On empty input, the parser fails and records every keyword that could start a condition.
    assert!(condition(&mut input).is_err());
    let first_words = CONDITIONS
        .iter()
        .filter_map(|(syntax, _)| syntax.split(' ').next());
    let names = first_words.flat_map(|word| word.split('|'));
    let documented: BTreeSet<_> = names.chain(["no"]).collect();
    assert_eq!(input.state.words().collect::<BTreeSet<_>>(), documented);
}

#[test]
fn the_manual_matches_the_condition_table() {
    let manual = include_str!("../../../../docs/scenarios.md");
    let table = manual
        .lines()
        .skip_while(|line| *line != "| condition | true if |");
    let rows: Vec<_> = table.skip(2).take_while(|line| !line.is_empty()).collect();
    let documented = CONDITIONS
        .iter()
        .map(|(syntax, meaning)| format!("| `{}` | {meaning} |", syntax.replace('|', "\\|")));
    assert_eq!(rows, documented.collect::<Vec<_>>());
}

#[test]
fn from_version_3_on_a_negated_group_needs_a_quantifier() {
    let is_valid = |version: u32, line: &str| {
        let text = format!("version {version}\ncontrollers 1 2\nbrokers 3\n{line}\n");
        check(&parse(&text).unwrap()).is_ok()
    };
    for ambiguous in [
        "never fenced brokers",
        "expect ready and no down 1 2",
        "at 1s never log-end 3 on followers",
        "when no metadata-version crash 1",
        "roll until no leader controllers",
        "expect running all brokers",
    ] {
        assert!(
            is_valid(2, ambiguous) && !is_valid(3, ambiguous),
            "{ambiguous}"
        );
    }
    for unambiguous in [
        "never fenced any of brokers",
        "never fenced any brokers",
        "never down all of 1, 2",
        "never exited all",
        "when no metadata-version on any of running crash 1",
        "when exited any crash 1",
        "expect running 1 2",
        "never same-log 1 2",
    ] {
        assert!(
            is_valid(1, unambiguous) && is_valid(3, unambiguous),
            "{unambiguous}"
        );
    }
}

#[test]
fn a_secret_in_a_condition_is_masked() {
    let masked = without_secrets("at 1s expect config broker 1 plugin.token=hunter2\n");
    assert_eq!(
        masked,
        "at 1s expect config broker 1 plugin.token=*******\n"
    );
}
