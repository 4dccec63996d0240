//! Tests the results of scenarios: expectations, output, warnings and violations.

use std::collections::BTreeSet;

use bytes::Bytes;
use invariants::one_line::joined;
use releases::Release;
use scenario::{Problem, parse};

use super::{Options, ScenarioOutcome, run};
use crate::run::BugOverrides;

pub(super) fn no_files(_: &str) -> Result<crate::run::Files, String> {
    Err("there is nothing".to_owned())
}

/// The text of a scenario in the ideal environment. `;` ends a line.
pub(super) fn ideal(lines: &str) -> String {
    format!("version 5;environment ideal;{lines};").replace(';', "\n")
}

pub(super) fn outcome(text: &str) -> ScenarioOutcome {
    with_options(text, &Options::default())
}

pub(super) fn with_options(text: &str, options: &Options) -> ScenarioOutcome {
    parse(text)
        .and_then(|scenario| run(&scenario, options, &mut no_files))
        .unwrap_or_else(|problem| panic!("{}", problem.render("s", text)))
}

pub(super) fn on_release(release: Release) -> Options {
    Options {
        release: Some(release),
        ..Options::default()
    }
}

pub(super) fn input_error(text: &str) -> Problem {
    let scenario = parse(text).unwrap();
    run(&scenario, &Options::default(), &mut no_files).unwrap_err()
}

#[test]
fn an_invalid_property_is_reported_where_it_was_set() {
    let text = "controllers 1\nset metadata.log.segment.bytes 0\nset controller.quorum.fetch.timeout.ms \
                1500\nset 1 metadata.max.idle.interval.ms 0\nstart 1\n";
    let problem = input_error(text);
    assert_eq!(problem.position(text).line, 2, "{problem:?}");
}

const SINGLE_NODE: &str = "controllers 1\nstart-time 0s\nformat 1\n| node 1: formatted with metadata.version 4.4-IV2\nstart 1\n| node 1 leads epoch \
                   1\n";

#[test]
fn a_valid_scenario_passes_and_is_deterministic() {
    let text = format!("{SINGLE_NODE}run until active 1 within 1s\nexpect active 1\n");
    let (first, second) = (outcome(&text), outcome(&text));
    assert_eq!((first.failures.len(), first.violations.len()), (0, 0));
    assert_eq!(first.hash, second.hash);
    assert_ne!(first.hash, outcome(&format!("{text}run 1s\n")).hash);
    assert!(
        !first.passed(),
        "the output of `run until` is not in the text"
    );
    assert_eq!(first.mismatches.len(), 1);
    let with_expected_output = parse(&text).unwrap().bless(&text, &first.printed);
    assert!(outcome(&with_expected_output).passed());
}

fn without_times(failures: &[Problem]) -> Vec<&str> {
    let messages = failures.iter().map(|problem| {
        problem
            .message
            .rsplit_once(" (after ")
            .expect("a failure has its time")
    });
    messages
        .map(|(message, time)| {
            assert!(time.ends_with("s)"), "{time}");
            message
        })
        .collect()
}

#[test]
fn an_unmet_condition_is_a_failure_with_its_reason() {
    let result = outcome(&format!(
        "{SINGLE_NODE}run until active 2 within 1s\nexpect metadata-version 4.3-IV0\nexpect violation LOG-1\n"
    ).replace("controllers 1", "controllers 1 2"));
    assert_eq!(
        without_times(&result.failures),
        [
            "`active 2` did not hold within 1s: no node is active",
            "expected metadata-version 4.3-IV0; node 1: no metadata.version",
            "expected a violation of LOG-1; there was none",
        ]
    );
    let never = outcome(&format!("{SINGLE_NODE}never active\nrun 1s\n"));
    assert_eq!(
        without_times(&never.failures),
        ["`active` must never hold, but it held: active: node 1"]
    );
}

#[test]
fn a_command_without_effect_fails_with_its_reason() {
    let result = outcome(&format!(
        "{SINGLE_NODE}start 1\nresume 1\nstop old-leader\nat 0s crash 1\ncrash 1\ncrash 1\nisolate leader\ndrop any 1 to 1\nwhen \
         active crash 1\ncrash 1 at sync 99 of partition.metadata\nat 9s crash 1\n"
    ));
    let failures = joined(result.failures.iter().map(|problem| &problem.message));
    for reason in [
        "node 1 runs already",
        "node 1 is not paused",
        "no node is `old-leader` now",
        "node 1 is down",
        "no node is `leader` now",
        "there is no link from 1 to 1",
        "the run ended before the condition or time for `crash 1` was reached",
        "node 1 never did this operation",
    ] {
        assert!(failures.contains(reason), "{reason}: {failures}");
    }
}

#[test]
fn impossible_commands_are_input_errors() {
    let problem = input_error(&format!("{SINGLE_NODE}wipe 1\n"));
    assert_eq!(problem.message, "node 1 is running on this disk");
    let problem = input_error("controllers 1\nload 1 from ../x\n");
    assert_eq!(problem.message, "cannot load: there is nothing");
    assert_eq!(problem.span, 26..30);
    let problem = input_error("controllers 1\nformat 1\ncopy 1:bootstrap.chekpoint as x\n");
    assert_eq!(problem.message, "1:bootstrap.chekpoint does not exist");
    let problem = input_error("controllers 1\nset process.roles nothing\nformat 1\n");
    assert_eq!(problem.span, 14..39, "the line that configures: {problem}");
}

#[test]
fn a_release_or_a_known_bug_can_be_forced() {
    let text = "controllers 1\nformat 1 with 4.3.1\nstart 1 on 4.3.1\nrun until active within 9s\n";
    let forced = with_options(text, &on_release(Release::V4_4_0));
    assert_eq!(forced.activations[0].release, Release::V4_4_0);
    assert_eq!(forced.mismatches, []);
    assert_eq!(outcome(text).activations[0].release, Release::V4_3_1);
    let stale_bootstrap =
        "controllers 1\nformat 1 with 3.9.2 metadata-version 3.3-IV0\nstart 1 on 4.0.0\n";
    let without_bug = Options {
        bug_overrides: BugOverrides {
            with: Vec::new(),
            without: vec!["KAFKA-19192".to_owned()],
        },
        ..Options::default()
    };
    let result = outcome(&format!("{stale_bootstrap}expect exited 1 \"level 4\"\n"));
    assert_eq!(result.failures, []);
    let text = format!("{stale_bootstrap}expect running 1\n");
    assert_eq!(with_options(&text, &without_bug).failures, []);
}

#[test]
fn a_loaded_directory_is_found_wherever_its_files_are() {
    let text = "controllers 1\nload 1 from x\nexpect file 1:meta.properties\nexpect file 1:a/b\n";
    for prefix in ["", "data/", "node-1/data/"] {
        let files = vec![
            (format!("{prefix}a/b"), "x".into()),
            (format!("{prefix}meta.properties"), "version=1\n".into()),
            ("server.properties".to_owned(), Bytes::new()),
        ];
        let scenario = parse(text).unwrap();
        let result = run(&scenario, &Options::default(), &mut |_| Ok(files.clone())).unwrap();
        assert_eq!(result.failures, [], "{prefix}");
    }
}

#[test]
fn an_injected_bug_is_a_violation_that_fails_unless_it_is_expected() {
    let text = "controllers 1 2 3\nset 1 controller.quorum.election.timeout.ms 200\nformat all\nisolate 3\nstart all\nrun \
                until committed at-least 10 on 2 within 10s\ncrash all\nheal\nwipe 2\nformat 2\nstart 2 3\nrun until active \
                within 20s\n";
    let result = outcome(text);
    let violations = result.unexpected_violations();
    let unexpected: BTreeSet<_> = violations.map(|violation| violation.id).collect();
    assert!(unexpected.contains("LOG-1"), "{unexpected:?}");
    let result = outcome(&crate::with_expected_violations(text, &unexpected));
    assert_eq!(result.unexpected_violations().count(), 0);
    assert!(result.failures.is_empty());
}

#[test]
fn only_the_backup_of_a_running_node_lacks_unsynced_files() {
    let has_file = |lines: &str| {
        let text = format!(
            "version 5\nenvironment ideal\ncontrollers 1\nbrokers 11\nformat all\nstart all\nrun until unfenced brokers within 30s\n\
             create-topic orders partitions 1\nrun 3s\n{lines}\ntry restore b to 11\n\
             expect file 11:orders-0/partition.metadata\n"
        );
        outcome(&text).failures.is_empty()
    };
    assert!(has_file("stop 11\nback-up 11 as b"));
    assert!(has_file("crash 11\nback-up 11 as b"));
    assert!(!has_file("back-up 11 as b\nstop 11"));
}

#[test]
fn properties_that_depend_on_each_other_are_validated_by_the_next_start() {
    let start = "version 5\nenvironment ideal\ncontrollers 1\nformat 1 standalone\nstart 1\nrun until writable within 10s\n";
    let lines = [
        "set listener.security.protocol.map CONTROLLER:PLAINTEXT,SECURE:PLAINTEXT\n",
        "set 1 controller.listener.names CONTROLLER,SECURE\n",
        "set 1 listeners CONTROLLER://node-1:9093,SECURE://node-1:9094\n",
    ];
    let end = "restart 1\nrun until voter 1 port 9094 within 10s\n";
    for order in [[0, 1, 2], [0, 2, 1], [2, 1, 0]] {
        let changes = order.map(|index| lines[index]).join("run 1s\n");
        assert_eq!(outcome(&format!("{start}{changes}{end}")).failures, []);
    }
    for end in [end, ""] {
        let text = format!("{start}{}{}{end}", lines[0], lines[2]);
        assert_eq!(input_error(&text).position(&text).line, 8, "{end}");
    }
}

#[test]
fn a_value_that_no_release_accepts_is_refused_at_once() {
    let mut sim = super::Sim::begin("controllers 1\nformat 1\n").unwrap();
    let result = sim.enter("set controller.quorum.fetch.timeout.ms soon", &mut no_files);
    assert!(result.is_err());
}
