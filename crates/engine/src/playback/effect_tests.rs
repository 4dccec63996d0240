//! Tests that commands must have an effect and conditions can be unknown.

use itertools::Itertools as _;
use raft_log::SourceKind;
use releases::Release;
use scenario::{ExpectedOutcome, Problem, parse};

use super::tests::{no_files, on_release, outcome, with_options};
use super::{Options, Refusals, convert_scenario};
use crate::observer::JournalEvent;

/// A six-line preamble that starts an idle quorum with node 1 as leader.
const PREAMBLE: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until quiet within 10s\n";

fn line_numbers<'a>(text: &str, problems: impl IntoIterator<Item = &'a Problem>) -> Vec<usize> {
    let line = |problem: &Problem| problem.position(text).line;
    problems.into_iter().map(line).sorted().collect()
}

/// Runs `commands` after `PREAMBLE`, and checks the 1-based positions of those that fail. `;` separates commands.
fn assert_failures(commands: &str, expected: &[usize]) {
    let text = format!("{PREAMBLE}{}\n", commands.replace("; ", "\n"));
    let failed = line_numbers(&text, &outcome(&text).failures);
    let actual: Vec<_> = failed.into_iter().map(|line| line - 6).collect();
    assert_eq!(actual, expected, "{commands}");
}

#[test]
fn a_never_assertion_takes_effect_at_its_own_line() {
    assert_failures("never active; crash all; run 1s", &[1]);
    assert_failures("crash all; never active; run 1s", &[]);
}

#[test]
fn never_is_checked_before_deferred_commands_run() {
    let commands = "crash 1; never claimed; when claimed crash leader; run 4s";
    assert_failures(commands, &[2]);
}

#[test]
fn an_unknown_condition_does_not_pass() {
    let offline = "partitions offline at-least 1";
    let commands = format!("crash all; expect no {offline}; never {offline}; run 1s");
    assert_failures(&commands, &[2, 3]);
    let text = format!("{PREAMBLE}never {offline}\ncrash all\nrun 1s\n");
    let result = outcome(&text);
    assert!(result.passed());
    assert_eq!(line_numbers(&text, &result.warnings), [7]);
}

#[test]
fn the_working_condition_implies_an_active_controller() {
    let commands = "crash leader; run until working within 20s; expect active";
    assert_failures(commands, &[]);
}

#[test]
fn commands_without_effect_fail() {
    let text = format!(
        "{PREAMBLE}drop fetch-snapshot-response\nflip 2 at read of *.log\nset metadata.max.idle.interval.ms 0\n\
         with KAFKA-20839\nwhen epoch at-least 7 crash leader\ncrash 2 at truncate of *.log\nrun 2s\n"
    );
    let expected = [7, 8, 9, 10, 11, 12];
    assert_eq!(line_numbers(&text, &outcome(&text).failures), expected);
}

#[test]
fn a_setting_overridden_before_any_node_reads_it_fails() {
    let idle = "metadata.max.idle.interval.ms";
    assert_failures("with KAFKA-19192; without KAFKA-19192; restart 2", &[1]);
    let settings = format!("set {idle} 900; set 2 {idle} 400");
    assert_failures(&format!("{settings}; restart 2"), &[1]);
    assert_failures(&format!("{settings}; restart 2 3"), &[]);
    assert_failures("release 4.3.1; restart 2", &[1]);
    let commands = "release 4.2.1; release 4.3.1; crash 2; format 2 again";
    assert_failures(commands, &[1]);
}

#[test]
fn a_group_command_needs_an_effect_on_only_one_node() {
    assert_failures("pause 2; pause all; pause all; pause 2; run 1ms", &[3, 4]);
    let commands = "clock 2 gains 5ms; run 1s; clock all steady; clock all steady";
    assert_failures(commands, &[4]);
}

#[test]
fn try_allows_anything_and_refused_demands_a_refusal() {
    let tried = "start 1; try start 1; try delete-topic t; try crash 2; run 1s";
    assert_failures(tried, &[1]);
    let requests = "delete-topic t; refused delete-topic t; refused describe-quorum; run 1s";
    assert_failures(requests, &[1, 3]);
    let starts = "refused start 1; crash 2; refused format 2; refused start 2";
    assert_failures(starts, &[1, 4]);
}

#[test]
fn an_assertion_permits_only_the_matching_rejection() {
    for (condition, lines) in [
        ("answered", &[1, 2][..]),
        ("no response NONE", &[1, 2]),
        ("response UNKNOWN_TOPIC_OR_PARTITION", &[1]),
    ] {
        let commands = format!("delete-topic a; delete-topic b; run 1s; expect {condition}");
        assert_failures(&commands, lines);
    }
    let starts = "crash 2 3; wipe 2 3; start 2; start 3; expect exited 3";
    assert_failures(starts, &[3]);
}

#[test]
fn a_request_that_another_release_refuses_fails() {
    let text = "version 5\nenvironment ideal\ncontrollers 1\nformat 1 metadata-version 4.0-IV3\nstart 1\nrun until quiet within 10s\n\
                upgrade-feature metadata.version 4.3-IV0\nrun until answered within 10s\n";
    assert!(outcome(text).passed());
    let older = with_options(text, &on_release(Release::V4_1_2));
    assert_eq!(line_numbers(text, &older.failures), [7]);
    assert!(older.ineffective[0].is_refusal());
}

#[test]
fn a_forced_release_selects_the_storage_tool_except_in_version_1() {
    let source = |header: &str| {
        let text =
            format!("{header}controllers 1\nformat 1\nstart 1\nrun until active within 10s\n");
        with_options(&text, &on_release(Release::V4_3_1)).activations[0].source
    };
    assert_eq!(source("version 1\n"), SourceKind::Default);
    assert_eq!(source(""), SourceKind::LegacyFile);
}

#[test]
fn a_timeout_is_not_a_refusal() {
    let wait = "run until answered within 60s";
    assert_failures(&format!("refused create-topic t; {wait}"), &[]);
    let request = format!("alter-config cluster set log.retention.ms 1; {wait}");
    assert_failures(&format!("isolate 1; refused {request}"), &[2]);
    assert_failures(&format!("isolate 1; {request}"), &[2]);
    let expected = format!("isolate 1; {request}; expect response NOT_CONTROLLER");
    assert_failures(&expected, &[]);
}

#[test]
fn commands_that_change_nothing_fail() {
    for (commands, lines) in [
        ("pause 2; resume 2; run 1s", &[1][..]),
        ("pause 2; crash 2; run 1s", &[1]),
        ("clock 2 gains 0ms; disk 2 slow 0ms; run 1s", &[1, 2]),
        ("clock 2 gains 5ms; clock 2 gains 5ms; run 1s", &[2]),
        ("clock 2 gains 5ms; clock 2 steady; run 1s", &[1]),
        (
            "limit 1 to 2 to 10 bytes per second; limit 1 to 2 to 9000 bytes per second; run 2s",
            &[1],
        ),
        ("resolve 1 to 1; run 1s", &[1]),
        ("meet-bug; run 1s", &[]),
        ("pause 1; meet-bug; run 1s", &[2]),
        ("pause 2; run 1s; resume 2", &[]),
        ("crash 2; disk 2 full; run 1s", &[2]),
        ("disk 2 full; run 2s", &[]),
        ("crash 3; roll 2 3", &[2]),
    ] {
        assert_failures(commands, lines);
    }
}

#[test]
fn kraft_version_and_metadata_version_are_features() {
    let commands = "expect feature metadata.version=33; never feature kraft.version=1 on all of running; run 10s; upgrade-feature kraft.version 1; run until feature kraft.version=1 within 5s; run 1s";
    assert_failures(commands, &[2]);
}

#[test]
fn the_file_condition_matches_directories() {
    let check = "expect no file 1:__cluster_metadata-0";
    assert_failures(&format!("{check}; crash 1; wipe 1; {check}"), &[1]);
}

#[test]
fn weak_assertions_get_a_warning() {
    for (commands, expected) in [
        ("never down all; crash 2", &[7][..]),
        ("never down all; run 1s", &[]),
        (
            "crash 2; expect no down all; expect no down any of 1 3; expect running 1 3",
            &[8],
        ),
        ("try at 1h expect down 1; try at 0s expect down 1", &[7, 8]),
        ("repeat 0; expect down 1; end", &[7]),
    ] {
        let text = format!("{PREAMBLE}{}\n", commands.replace("; ", "\n"));
        let warnings = outcome(&text).warnings;
        assert_eq!(line_numbers(&text, &warnings), expected, "{commands}");
    }
}

#[test]
fn constant_conditions_fail() {
    assert_failures("expect same-log 1; expect same-log 1 2", &[1]);
    assert_failures("never exited any of followers", &[1]);
}

/// Runs `commands` and then `roll` (a rolling restart). Returns the restarted nodes in order, and the numbers of the failing lines.
fn roll_after(commands: &str) -> (Vec<i32>, Vec<usize>) {
    let text = PREAMBLE.replace("format", "brokers 0\nformat") + commands + "\nroll\n";
    let result = outcome(&text);
    let entries = result.journal[*result.began.last().unwrap()..].iter();
    let starts = entries.filter(|entry| matches!(entry.what, JournalEvent::Started(_)));
    let nodes = starts.map(|entry| entry.node.unwrap().0).collect();
    (nodes, line_numbers(&text, &result.failures))
}

#[test]
fn a_roll_restarts_followers_then_the_leader_then_brokers() {
    assert_eq!(roll_after("expect leader 1"), (vec![2, 3, 1, 0], vec![]));
}

#[test]
fn a_roll_ends_at_a_node_that_does_not_come_back() {
    assert_eq!(roll_after("isolate 3"), (vec![2, 3], vec![9]));
}

#[test]
fn a_transcript_is_absent_or_complete() {
    assert!(outcome(PREAMBLE).passed());
    let recorded = parse(PREAMBLE)
        .unwrap()
        .bless(PREAMBLE, &outcome(PREAMBLE).printed);
    assert!(outcome(&recorded).passed());
    assert_eq!(outcome(&format!("{recorded}crash 2\n")).mismatches.len(), 1);
}

#[test]
fn a_saved_scenario_has_the_same_run_and_only_the_prefixes_that_it_needs() {
    let old = "controllers 1 2\ntry format all\nstart 1\nstart 1\nheal\nrun 1s\n";
    for (refusals, expected, passes) in [
        (Refusals::Allowed, [false, false, true, true, false], true),
        (
            Refusals::AsWritten,
            [true, false, false, false, false],
            false,
        ),
    ] {
        let new = convert_scenario(old, &Options::default(), refusals, &mut no_files).unwrap();
        assert_eq!(outcome(&new).hash, outcome(old).hash);
        let scenario = parse(&new).unwrap();
        let commands = scenario.statements().skip(2);
        let has_try =
            commands.map(|statement| statement.expected_outcome() == ExpectedOutcome::Any);
        assert_eq!(has_try.collect::<Vec<_>>(), expected);
        assert_eq!(outcome(&new).passed(), passes);
    }
}
