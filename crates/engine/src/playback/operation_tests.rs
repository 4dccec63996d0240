//! Tests `roll`, `resolve`, `format` and `make-leader`, and that a converted file of an earlier version keeps its run.

use records::NodeId;
use scenario::{check, parse, parse_command};

use super::tests::{no_files, outcome};
use super::{Options, Refusals, ScenarioOutcome, convert_scenario};
use crate::observer::EventDetail;

const VOTERS: &str = "controllers 1 2 3;format all;start all;run until stable";

/// `;` ends a line.
fn text(version: u32, lines: &str) -> String {
    format!("version {version};{lines};").replace(';', "\n")
}

fn passing(version: u32, lines: &str) -> ScenarioOutcome {
    let outcome = outcome(&text(version, lines));
    assert!(outcome.passed(), "{lines}: {}", outcome.judgement);
    outcome
}

/// The message of the only failure.
fn failure(version: u32, lines: &str) -> String {
    let failures = outcome(&text(version, lines)).failures;
    assert_eq!(failures.len(), 1, "{lines}: {failures:?}");
    failures[0].message.clone()
}

fn restarts(outcome: &ScenarioOutcome) -> Vec<i32> {
    let entries = outcome.journal.iter();
    let restarts =
        entries.filter(|entry| matches!(entry.detail.as_deref(), Some(EventDetail::Restart(_))));
    restarts.map(|entry| entry.node.unwrap().0).collect()
}

#[test]
fn a_roll_keeps_the_written_order() {
    for (nodes, order) in [
        ("3 1 2", [3, 1, 2]),
        ("leader followers", [2, 1, 3]),
        ("all", [1, 3, 2]),
        ("3 controllers", [3, 1, 2]),
    ] {
        let outcome = passing(5, &format!("{VOTERS};make-leader 2;roll {nodes}"));
        assert_eq!(restarts(&outcome), order, "{nodes}");
    }
}

#[test]
fn leader_last_and_an_older_roll_ignore_the_written_order() {
    for (version, roll) in [(5, "roll 2 3 1 leader-last"), (3, "roll 2 3 1")] {
        let outcome = passing(version, &format!("{VOTERS};make-leader 2;{roll}"));
        assert_eq!(restarts(&outcome), [3, 1, 2], "{roll}");
    }
}

#[test]
fn only_synced_only_drops_what_a_killed_node_has_not_synced() {
    let size = |version, option| {
        let lines = format!(
            "environment ideal;controllers 1;format 1;start 1;run until stable;ignore 1 at sync of *.log;run 600ms;crash 1;\
             back-up 1 as a{option};restore a to 1;files 1"
        );
        outcome(&text(version, &lines)).printed.pop().unwrap()
    };
    assert_ne!(size(5, ""), size(5, " synced-only"));
    assert_eq!(size(2, ""), size(5, " synced-only"));
}

#[test]
fn an_unexpected_exit_fails_in_every_version() {
    for version in 1..=scenario::VERSION {
        let lines = "controllers 1;format 1;start 1;run 2s;upgrade 1 to 4.0.2;run 5s";
        assert!(!outcome(&text(version, lines)).passed());
    }
}

#[test]
fn a_roll_skips_the_stopped_nodes_of_a_group() {
    let start =
        "release 3.9.2;controllers 1;brokers 12 13;format all;start all;run until stable;stop 13";
    let upgrade = "admin upgrade-feature release-version 4.4";
    let lines = format!(
        "{start};roll all to 4.4.0;run until stable;refused {upgrade};admin unregister-broker 13;{upgrade}"
    );
    let outcome = passing(5, &lines);
    assert_eq!(restarts(&outcome), [1, 12]);
    let note = &outcome.judgement.notes()[0].message;
    assert_eq!(note, "the roll skips node 13, which is down");
    assert!(outcome.printed.concat().contains(note));
    assert!(failure(5, &format!("{start};roll 12 13")).ends_with("node 13 is down"));
}

#[test]
fn a_scram_value_in_quotes_is_no_user_name() {
    let lines = |value| {
        format!(
            "controllers 1;format 1 scram {value};start 1;run until stable;expect scram-user alice"
        )
    };
    let quoted = "'SCRAM-SHA-512=[name=alice,password=example]'";
    let _ = passing(5, &format!("{} SCRAM-SHA-512", lines(quoted)));
    let _ = passing(5, &lines("'alice'"));
    let spaced = lines(r#"'SCRAM-SHA-512=[name="alice",password="an example"]'"#);
    let _ = passing(5, &spaced);
    let masked = scenario::without_secrets(&text(5, &spaced));
    assert!(!masked.contains("example") && parse(&masked).is_ok());
    assert!(!outcome(&text(3, &lines("'alice'"))).expectations_hold());
    for value in [
        &quoted[..quoted.len() - 1],
        "“alice”",
        "'alice",
        "scram-sha-256=[name=alice]",
    ] {
        let checked = parse(&text(5, &lines(value))).and_then(|scenario| check(&scenario));
        assert!(checked.is_err(), "{value}");
    }
}

#[test]
fn a_combined_node_needs_its_own_name() {
    let lines = "release 3.9.2;controllers 1;brokers 1;format all;resolve 1 to nothing;start all;run 50s;expect running 1;run 40s";
    let _ = passing(5, &format!("{lines};expect exited 1"));
    let repaired = lines.replace("run 40s", "resolve 1 to 1;run 40s;expect unfenced 1");
    let _ = passing(5, &repaired);
    let spared = lines.replace("nothing", "nothing except-itself");
    assert!(failure(5, &spared).contains("has no effect"));
    assert!(failure(3, lines).contains("has no effect"));
}

#[test]
fn transcripts_show_fencing_restarts_and_the_kraft_version() {
    let lines = "environment ideal;release 4.3.1;controllers 1;brokers 11;format all standalone;start all;run until stable;\
                 crash 11;run until stable;start 11 on 4.4.0;run until stable;\
                 pause 11 for 20s;run until stable;admin describe-features 1";
    let printed = passing(5, lines).printed.concat();
    for (words, count) in [
        ("broker 11 is fenced", 2),
        ("node 11 restarts on 4.4.0, after running 4.3.1", 1),
        ("broker 11 is unfenced", 2),
        ("broker 11 is no longer fenced", 1),
        ("; kraft.version 1", 1),
    ] {
        let lines = printed.iter().filter(|line| line.ends_with(words));
        assert_eq!(lines.count(), count, "{words}");
    }
}

#[test]
fn a_migrated_file_keeps_its_run() {
    let combined = "controllers 1 2 3;brokers 1 2 3;format all;start all;run until stable";
    for (version, lines) in [
        (3, format!("{VOTERS};roll leader followers")),
        (3, format!("{VOTERS};repeat 2;roll 1 2 3;end")),
        (3, format!("{VOTERS};roll leader follower")),
        (
            3,
            format!("environment lan;{VOTERS};crash leader;run until stable"),
        ),
        (3, format!("{combined};resolve 1 to nothing;run 3s")),
        (
            3,
            "controllers 1;format 1 scram 'a';start 1;run 1s;expect scram-user \"'a'\"".to_owned(),
        ),
        (
            2,
            format!("{combined};admin create-topic t partitions 3 replication-factor 2;roll"),
        ),
        (1, format!("{VOTERS};crash 3;roll 2 3;start 2")),
    ] {
        let old = text(version, &lines);
        let options = Options::default();
        let new = convert_scenario(&old, &options, Refusals::AsWritten, &mut no_files).unwrap();
        assert!(new.starts_with("version 6\n"), "{new}");
        let [before, after] = [&old, &new].map(|text| outcome(text));
        assert_eq!((after.hash, after.passed()), (before.hash, true), "{new}");
    }
}

#[test]
fn format_takes_its_options_in_any_order() {
    let parsed = |options: &[&str]| parse_command(&format!("format 1 {}", options.join(" ")));
    for voters in [
        "standalone",
        "initial-controllers",
        "initial-controllers with no-port",
    ] {
        let mut options = [
            "with 4.3.1",
            voters,
            "cluster-id a",
            "metadata-version 4.0",
            "scram b",
            "again",
        ];
        let expected = parsed(&options).unwrap();
        options[3] = "release-version 4.0";
        options.reverse();
        for _ in 0..options.len() {
            options.rotate_left(1);
            assert_eq!(parsed(&options).as_ref(), Ok(&expected), "{options:?}");
        }
    }
    for options in [
        ["standalone", "no-initial-controllers"],
        ["again", "ignore-formatted"],
        ["with 4.3.1", "with 4.4.0"],
        ["metadata-version 4.0", "release-version 4.1"],
    ] {
        assert!(parsed(&options).is_err(), "{options:?}");
    }
}

#[test]
fn add_voter_takes_a_directory() {
    let start = "environment ideal;controllers 1;observers 2;format 1 standalone;format 2 no-initial-controllers;start all;run until stable;files 2";
    for lines in [
        "admin add-voter 2 directory \"<dir 2>\";expect voter 2",
        "add-voter 2 directory b3RoZXItZGlyZWN0b3J5MQ;run until requests-completed within 60s;expect response REQUEST_TIMED_OUT;expect non-voter 2",
    ] {
        let _ = passing(5, &format!("{start};{lines}"));
    }
}

#[test]
fn the_chosen_voter_is_the_next_leader() {
    let led = format!("{VOTERS};make-leader 1");
    let situations = [
        ("controllers 1 2 3;format all;start all", 0),
        (&led, 1),
        (&format!("{led};run until stable;crash 1"), 1),
        (&format!("{led};run until stable;isolate 1"), 1),
        // The old leader's own vote is needed.
        (&format!("{led};crash 2"), 1),
    ];
    for release in ["3.9.2", "4.4.0"] {
        for environment in ["ideal", "lan"] {
            for (seed, (lines, previous)) in (1..).zip(situations) {
                let lines = format!(
                    "seed {seed};release {release};environment {environment};{lines};make-leader 3;expect active 3;\
                     mark-leader;run 5s;expect leader-unchanged"
                );
                let activations = passing(5, &lines).activations;
                let mut leaders: Vec<NodeId> = activations.iter().map(|row| row.node).collect();
                leaders.dedup();
                leaders.pop();
                assert_eq!(leaders.last().map_or(0, |id| id.0), previous, "{lines}");
            }
        }
    }
}

#[test]
fn a_node_that_cannot_win_is_reported() {
    let start = "controllers 1 2 3;brokers 11;format all;start all;make-leader 1;run until stable";
    for (lines, reason) in [
        ("make-leader 11", "it is no voter"),
        ("crash 3;make-leader 3", "it is down"),
        ("pause 3;run 1s;make-leader 3", "it is paused"),
        (
            "isolate 3;make-leader 3 within 5s",
            "it reaches only 1 of 3 voters, itself included",
        ),
        (
            "crash 3;run 2s;crash 1;start 3;make-leader 3 within 5s",
            "its log is behind that of node 2",
        ),
    ] {
        let message = failure(5, &format!("{start};{lines}"));
        assert!(message.ends_with(reason), "{message}");
    }
}
