//! Tests that `shrink`, `sweep`, `explain` and the causal trace of a violation identify the cause of a failure.
#![cfg(feature = "full-tests")]

use engine::observer::JournalEvent;
use engine::playback as scenarios;
use kraftsim_tests::cli::run_cli;
use scenario::parse;
use search::cause_of_violation;
use serde_json::Value;

use crate::support::{Workdir, assert_contains};

fn run_json(command: &[&str], scenario: &str) -> (u8, Value) {
    let folder = Workdir::new();
    let file = folder.write("case.scenario", scenario);
    let output = run_cli(&[command, &[&file, "--json"]].concat());
    (output.code, output.json())
}

const START_CLUSTER: &str =
    "controllers 1 2 3\nformat all\nstart all\nrun until working within 20s\n";
const IRRELEVANT_COMMANDS: &str = "cut 1 2\nrun 1s\nheal\nrun 1s\ncreate-topic noise\nrun 1s\nexpect running all\n\
                     crash 3\nrun until down 3 within 1s\nstart 3\nrun 3s\n";

/// Shrinks a scenario, asserts that the result fails like the original, and returns the remaining commands.
fn shrink(scenario: &str) -> Vec<String> {
    let (code, document) = run_json(&["shrink"], scenario);
    assert_eq!((code, &document["violation"]), (0, &Value::Null));
    let text = document["scenario"].as_str().unwrap();
    let expectation = document["expectation"].as_str().unwrap();
    // The shrunk scenario uses language version 3, which has a different message for a timed-out wait.
    let version_3_message = expectation.replace("nobody is active", "no node is active");
    for (text, expected) in [(scenario, expectation), (text, version_3_message.as_str())] {
        let failure = &kraftsim::play(text).unwrap().failures[0].message;
        assert!(failure.starts_with(expected), "{failure}\n{text}");
    }
    let is_command = |line: &&str| !line.starts_with(['#', '|']) && !line.starts_with("version");
    text.lines().filter(is_command).map(str::to_owned).collect()
}

#[test]
fn shrinking_keeps_the_commands_that_make_an_expectation_fail() {
    for last_commands in [
        "crash 1\ncrash 2\nrun 10s\nexpect active",
        "crash 1\ncrash 2\nrun 10s\nrun until active within 5s",
        "never down all of 1 2\ncrash 1\ncrash 2\nrun 10s",
    ] {
        let remaining = shrink(&format!(
            "{START_CLUSTER}{IRRELEVANT_COMMANDS}{last_commands}\nstart 1\nrun 1s\n"
        ));
        let has_command = |line: &str| remaining.iter().any(|command| command == line);
        assert!(
            ["start all", "crash 1", "crash 2"].map(has_command) == [true; 3],
            "{remaining:#?}"
        );
        assert!(
            remaining.len() <= 9 && !has_command("heal") && !has_command("crash 3"),
            "{remaining:#?}"
        );
    }
}

#[test]
fn shrinking_keeps_the_request_that_an_expectation_depends_on() {
    let remaining = shrink(&format!(
        "{START_CLUSTER}{IRRELEVANT_COMMANDS}remove-voter 3\nrun 1s\nrun 2s\nexpect non-voter 3\n"
    ));
    assert_eq!(
        remaining[remaining.len() - 3..],
        ["try remove-voter 3", "run 3s", "expect non-voter 3"]
    );
    assert!(remaining.len() <= 7, "{remaining:#?}");
}

#[test]
fn a_sweep_continues_runs_that_end_before_their_restart() {
    let sweep_outcomes = |scenario: &str| {
        let (code, document) = run_json(&["sweep", "--only", "crashes"], scenario);
        // `endings` has one row per distinct outcome.
        let rows = document["endings"].as_array().unwrap().iter();
        let rows = rows.map(|row| (row["passed"] == true, row["failed"] == true));
        (code, rows.collect::<Vec<_>>())
    };
    let (passed, failed) = ((true, false), (false, true));
    let start = "controllers 1\nformat 1 with 4.3.1 scram alice\nstart 1 on 4.4.0\n";
    let quiescent_scenario = format!("{start}run until quiet within 20s\nrun 2s\n");
    for last_commands in ["expect records FeatureLevelRecord 6\n", ""] {
        assert_eq!(
            sweep_outcomes(&format!("{quiescent_scenario}{last_commands}")),
            (0, vec![passed])
        );
    }
    assert_eq!(
        sweep_outcomes(&format!("{start}run 500ms\n")),
        (0, vec![passed])
    );
    // The scenario restarts the node itself, so the expectation after the restart is checked.
    let (code, rows) = sweep_outcomes(&format!(
        "start-time 0s\n{start}run 300ms\nstop 1\nstart 1\nrun 300ms\nexpect epoch 2\n"
    ));
    assert!(code == 1 && rows.contains(&failed), "{rows:?}");
}

#[test]
fn the_causal_trace_includes_the_injected_fault() {
    let start = "controllers 1 2 3\nsmall appends 3\nset controller.quorum.fetch.max.bytes 100\n\
                 format all with 4.3.1 scram alice\nstart all on 4.4.0\nwhen log-end at-least 4 on 2";
    let mut options = scenarios::Options::default();
    (options.detail.messages, options.states) = (true, scenarios::States::Recorded);
    for (fault, effect_kind) in [("crash", "exit"), ("isolate", "message")] {
        let text = format!("{start} {fault} leader\nrun 15s\n");
        let outcome = scenarios::run(
            &parse(&text).unwrap(),
            &options,
            &mut |_| Err(String::new()),
        );
        let journal = outcome.unwrap().journal;
        let command = format!("{fault} leader");
        let is_command =
            |index: &usize| journal[*index].what.as_command() == Some(command.as_str());
        let causes = cause_of_violation(&journal);
        let command_index = causes.iter().position(is_command).unwrap();
        let effect = causes[command_index + 1..]
            .iter()
            .map(|index| &journal[*index])
            .find(|entry| {
                let is_exit = matches!(entry.what, JournalEvent::Ended(_));
                is_exit || matches!(entry.what.as_trace(), Some(world::TraceEvent::Lost { .. }))
            });
        let effect = effect.unwrap();
        assert_eq!(effect.what.kind(), effect_kind);
        let (_, document) = run_json(&["run"], &text);
        let printed = format!("{}  {effect}", effect.at);
        assert_contains(&document.to_string(), &printed);
    }
}

#[test]
fn rule_descriptions_do_not_answer_open_questions_with_yes_or_no() {
    let yes_no_prefixes = [
        "Yes",
        "No;",
        "It does.",
        "It does not.",
        "It can.",
        "It cannot.",
    ];
    let question_words = [
        "How many", "What", "Which", "When", "Where", "To which", "At which",
    ];
    for row in kraftsim::Release::V4_4_0.rules().rows() {
        let is_open = question_words
            .iter()
            .any(|word| row.question.starts_with(word));
        for answer in row.behaviours.iter().map(|behaviour| behaviour.description) {
            let is_yes_or_no = yes_no_prefixes
                .iter()
                .any(|prefix| answer.starts_with(prefix));
            assert!(!(is_open && is_yes_or_no), "{} {answer}", row.question);
            assert!(!answer.contains("[`"), "contains a rustdoc link: {answer}");
        }
    }
}
