//! Tests user-defined rule sets, which override a release's behaviour, and the bootstrap outcomes that commands report for them.
#![cfg(feature = "full-tests")]

use std::fs;

use serde_json::{Value, json};

use crate::workdir::{Workdir, column, list};

const MY_RULE_SET: &str = "version = 1\nbase = \"4.4.0\"\n[rules]\nboth_files = \"LegacyFile\"\n";
/// Prepares a disk with a legacy bootstrap.checkpoint and a zero checkpoint (the snapshot at offset 0). Only the latter has user alice.
const BOTH_FILES: &str = "version 2\ncontrollers 1\nformat 1 with 4.3.1 metadata-version 4.0-IV3\ncopy 1:bootstrap.checkpoint as old\n\
                       format 1 with 4.4.0 scram alice again\nput old at 1:bootstrap.checkpoint\n";
const START: &str = "start 1\nrun 3s\n";

/// A working directory with the rule set `my.toml`, two scenarios, and a link to the repository's `simulations`.
fn folder() -> Workdir {
    folder_with(&format!("{BOTH_FILES}{START}"))
}

/// Like [`folder`], with this text in `a.scenario`.
fn folder_with(scenario: &str) -> Workdir {
    let folder = Workdir::with_examples();
    fs::create_dir(folder.join("sub")).unwrap();
    folder.write("my.toml", MY_RULE_SET);
    folder.write("state.scenario", BOTH_FILES);
    folder.write("a.scenario", scenario);
    folder
}

impl Workdir {
    /// Runs a command with `--json`, and returns its exit status and its JSON output, which is null if there is none.
    fn status_and_json(&self, line: &str) -> (i32, Value) {
        let output = self.run(&format!("{line} --json"));
        let document = serde_json::from_slice(&output.stdout).unwrap_or_default();
        (output.status.code().unwrap(), document)
    }

    fn outcome(&self, line: &str) -> Value {
        self.json(line)["scenarios"][0]["outcome"].take()
    }
}

fn bootstrap_source(scenario: &str) -> Value {
    let folder = Workdir::with_scenario(scenario);
    folder.outcome("run a.scenario")["bootstrap_source"].take()
}

fn loses_alice(outcome: &Value) -> bool {
    list(&outcome["lost"]).contains(&json!("SCRAM user alice"))
}

#[test]
fn every_way_to_select_a_rule_set_gives_the_same_outcome() {
    let scenario = format!("{BOTH_FILES}start 1 on ../my.toml\nrun 3s\nexpect violation BOOT-4\n");
    let folder = folder();
    folder.write("sub/b.scenario", scenario);
    assert!(!loses_alice(&folder.outcome("run a.scenario")));
    let expected = folder.outcome("run sub/b.scenario");
    assert!(loses_alice(&expected) && expected["bootstrap_source"] == "legacy-file");
    for options in [
        "--kafka my.toml",
        "--with my.toml",
        "--rule both-files=legacy-file",
        "--kafka 4.4.0+both_files=LegacyFile",
    ] {
        let outcome = folder.outcome(&format!("run a.scenario {options}"));
        assert_eq!(outcome, expected, "{options}");
        folder.expect(&format!("run a.scenario {options} --json"), 1, &[]);
    }
    folder.run_ok("run sub/b.scenario --bless --json");
    let blessed_text = folder.read("sub/b.scenario");
    assert!(blessed_text.contains("start 1 on ../my.toml\n| "));
}

#[test]
fn a_stale_credential_is_reported_as_replacing_the_formatted_one() {
    let formats = BOTH_FILES
        .replace("4.0-IV3", "4.0-IV3 scram alice")
        .replace("4.4.0 scram", "4.4.0 metadata-version 4.0-IV3 scram");
    let folder = folder_with(&format!("{formats}{START}"));
    assert_eq!(folder.outcome("run a.scenario")["replaced"], json!([]));
    let outcome = folder.outcome("run a.scenario --kafka my.toml");
    assert_eq!(outcome["replaced"][0]["formatted"], "SCRAM user alice");
}

#[test]
fn each_outcome_has_a_command_that_reproduces_it() {
    let three_nodes = "version 2\ncontrollers 1 2 3\nformat 1 2 scram alice\nformat 3 scram bob\nstart all\nrun 5s\n";
    let folder = folder();
    folder.write("three.scenario", three_nodes);
    let schedules = folder.run_result("three.scenario --seeds 12")["seeds"].take();
    let commands = [
        "sweep a.scenario --only crashes --kafka my.toml",
        "exhaust state.scenario --drops 0 --rule both_files=LegacyFile",
        "exhaust state.scenario --rule both_files=Refused",
    ];
    assert_eq!(list(&schedules["outcomes"]).len(), 2);
    let documents = commands.map(|line| folder.json(line));
    for document in documents.into_iter().chain([schedules]) {
        let rows = list(&document["outcomes"]);
        assert!(!rows.is_empty());
        for row in rows {
            let rerun_command = row["again"].as_str().unwrap();
            let rerun = folder.outcome(rerun_command.trim_start_matches("kraftsim "));
            for (key, value) in rerun.as_object().unwrap() {
                assert_eq!(&row[key], value, "{row}");
            }
        }
    }
}

/// `kraftsim matrix` tabulates the bootstrap outcome by disk state. It finds a loss by the source of the records, and `run` by comparing them.
#[test]
fn outcomes_agree_with_the_matrix_in_every_state() {
    let zero_checkpoint = "1:__cluster_metadata-0/00000000000000000000-0000000000.checkpoint";
    let old = "version 2\ncontrollers 1\nformat 1 with 3.9.2 metadata-version 3.8-IV0\n";
    let new = "format 1 with 4.4.0 metadata-version 3.9-IV0 again\n";
    // The numbers are the matrix's disk states: only the legacy file (1), only the zero checkpoint (3), and both (4).
    let states = [
        (1, old.to_owned()),
        (3, format!("{old}{new}")),
        (
            4,
            format!(
                "{old}copy 1:bootstrap.checkpoint as old\n{new}put old at 1:bootstrap.checkpoint\nexpect file {zero_checkpoint}\n"
            ),
        ),
    ];
    let releases = [
        "4.2.1",
        "4.3.1",
        "4.4.0",
        "my.toml",
        "4.4.0+both_files=Refused",
        "simulations/kip-1170/final.toml",
    ];
    let mut lossy_count = 0;
    for (state, commands) in states {
        let folder = folder_with(&format!("{commands}try {START}"));
        for release in releases {
            let matrix = folder.json(&format!("matrix --kafka {release}"));
            let mut cells = list(&matrix["states"]).iter();
            let cell = cells
                .find(|cell| cell["state"] == state && cell["quorum"] == "static")
                .unwrap();
            let outcome = folder.outcome(&format!("run a.scenario --kafka {release}"));
            let loses_records = outcome["lost"] != json!([]) || outcome["replaced"] != json!([]);
            let case = format!("{state} {release}");
            assert_eq!(cell["loses_formatted_records"], loses_records, "{case}");
            let has_exited = outcome["exited"] == json!([1]);
            assert_eq!(cell["outcome"] == "exited", has_exited, "{case}");
            lossy_count += usize::from(loses_records);
        }
    }
    assert_eq!(lossy_count, 5);
}

#[test]
fn a_redundant_rule_changes_nothing_and_is_reported() {
    let folder = folder();
    let redundant_rule = "bootstrap.both_files=ZeroCheckpoint";
    for base in ["3.9.2", "4.3.1"] {
        let line = format!("explore --seeds 1..13 --new-only --no-failures --kafka {base}");
        let plain = folder.json(&line);
        let custom = folder.json(&format!("{line}+{redundant_rule}"));
        assert!(plain["events"].as_u64() > Some(1_000));
        assert_eq!(plain["events"], custom["events"]);
        assert_eq!(plain["messages"], custom["messages"]);
        assert_eq!(custom["rules_not_consulted"], json!([redundant_rule]));
    }
    let rehearse = "rehearse --path simulations/upgrades/to-4.4.path --seeds 1";
    for line in [
        "run a.scenario --seeds 2",
        "sweep a.scenario --only crashes",
        "exhaust state.scenario --drops 0",
        rehearse,
    ] {
        let line =
            format!("{line} --rule {redundant_rule} --rule legacy_file_deletion=AfterCommit");
        let unused_rules = &folder.json(&line)["rules_not_consulted"];
        assert_eq!(*unused_rules, json!([redundant_rule]), "{line}");
    }
}

#[test]
fn explore_counts_a_rule_as_consulted_even_if_the_hash_is_unchanged() {
    let folder = folder();
    let line =
        "explore --profile directories --seeds 17..25 --new-only --no-failures --kafka 4.4.0";
    let plain = folder.json(line);
    let mut has_equal_hash = false;
    for rule in [
        "legacy_file_deletion=AfterCommit",
        "default_source=Configured",
    ] {
        let custom = folder.json(&format!("{line}+{rule}"));
        has_equal_hash |= custom["hash"] == plain["hash"];
        assert_eq!(custom["rules_not_consulted"], json!([]), "{rule}");
    }
    assert!(has_equal_hash);
}

#[test]
fn exhaust_checks_the_last_expectations_at_the_end_of_every_path() {
    let status = |version: u32, expectation: &str, options: &str| {
        let text = BOTH_FILES.replace("version 2", &format!("version {version}")) + expectation;
        let line = format!("exhaust a.scenario --drops 0 {options} --json");
        folder_with(&text).status(&line)
    };
    let expect_alice = "expect records UserScramCredentialRecord 1\n";
    for version in [1, 2] {
        assert_eq!(status(version, expect_alice, ""), 0);
        assert_eq!(status(version, expect_alice, "--kafka my.toml"), 1);
        // This expectation holds on the fault-free path, but not on every path.
        assert_eq!(status(version, "expect epoch at-most 1\n", ""), 1);
    }
    assert_eq!(status(1, "expect down 1\n", ""), 1);
    assert_eq!(status(2, "expect down 1\n", ""), 1);
}

#[test]
fn the_legacy_file_is_deleted_at_the_configured_stage() {
    let has_file = |deletion: &str, commands: &str| {
        let text = format!(
            "version 2\ncontrollers 1 2 3\nset metadata.log.max.record.bytes.between.snapshots 200\nformat all with 4.3.1\n{commands}\nexpect file 1:bootstrap.checkpoint\n"
        );
        let folder = folder_with(&text);
        let line = format!("run a.scenario --with simulations/deletion/{deletion}.toml");
        // If the file stays, the rule has changed nothing, and there is no verdict.
        let (status, report) = folder.status_and_json(&line);
        assert!(status != 2 || report["doubts"].is_array(), "{report}");
        status != 1
    };
    let stages = [
        "start 1\nrun 5s",
        "start all\nrun 5s",
        "start all\nrun 5s\nroll",
    ];
    let keeps_file = |deletion| stages.map(|commands| has_file(deletion, commands));
    assert_eq!(keeps_file("after-commit"), [true, false, false]);
    assert_eq!(keeps_file("after-snapshot"), [true, true, false]);
}

#[test]
fn a_written_scenario_needs_no_rule_set_file() {
    let scenario =
        format!("{BOTH_FILES}start 1 on my.toml\nrun 3s\nexpect source zero-checkpoint\n");
    let path =
        "version 1\nconfig ../simulations/upgrades/three-controllers/node-1/server.properties\n";
    let folder = folder_with(&scenario);
    folder.write("sub/p.path", format!("{path}new-cluster\non ../my.toml\n"));
    let rehearse = "rehearse --path sub/p.path --seeds 1 --json";
    assert_ne!(folder.status(rehearse), 2);
    folder.run("shrink a.scenario --write small.scenario --json");
    fs::remove_file(folder.join("my.toml")).unwrap();
    let outcome = folder.outcome("run small.scenario");
    assert_eq!(outcome["bootstrap_source"], "legacy-file");
    assert_eq!(folder.status("run a.scenario --json"), 2);
}

#[test]
fn every_command_rejects_invalid_rules() {
    let folder = folder();
    folder.write("bad.toml", MY_RULE_SET.replace("4.4.0", "4.0.0"));
    let rehearse = "rehearse --path simulations/upgrades/to-4.4.path";
    for command in [
        "run a.scenario",
        "sweep a.scenario",
        "exhaust a.scenario",
        "explore --seeds 1",
        "matrix",
        rehearse,
    ] {
        for options in [
            "--kafka bad.toml",
            "--kafka none.toml",
            "--rule both_files=Newer",
            "--rule listener.zero_checkpoint=LoadSnapshot",
        ] {
            folder.expect(&format!("{command} {options} --json"), 2, &[]);
        }
    }
}

/// 3.7 plans a transaction for the records of 3.8, and exits before it has written any of them.
#[test]
fn the_matrix_names_the_write_that_an_exit_prevents() {
    let matrix = Workdir::new().json("matrix --kafka 3.7.2,3.8.1");
    let mut cells = list(&matrix["formatters"]).iter();
    let exited = cells.find(|cell| cell["outcome"] == "exited").unwrap();
    assert_eq!(exited["write"], "transaction");
}

#[test]
fn a_matrix_needs_releases_that_can_format() {
    for (rule, reason) in [
        ("storage.format_options=Basic", "the kafka-storage"),
        ("config.quorum_addresses=StaticVoters", "is not set"),
    ] {
        let line = format!("matrix --rule raft.voter_records=Unsupported --rule {rule}");
        let (status, text) = Workdir::new().output(&line);
        let text = Vec::from_iter(text.split_whitespace()).join(" ");
        assert_eq!(status, 2, "{text}");
        assert!(
            text.contains("cannot format a controller") && text.contains(reason),
            "{text}"
        );
    }
}

#[test]
fn explain_lists_only_the_rules_that_differ() {
    let folder = folder();
    let rules = |line| list(&column(&folder.json(line)["rules"], "/rule")).to_vec();
    assert_eq!(rules("explain 4.4.0 my.toml"), ["bootstrap.both_files"]);
    assert_eq!(rules("explain 4.4.0 4.4.0"), [""; 0]);
    assert!(rules("explain KIP-1170").contains(&json!("bootstrap.legacy_file_deletion")));
    assert_eq!(rules("explain activation").len(), 16);
}

/// Checks the table on legacy file deletion in docs/findings/README.md, except for its crash cases.
#[test]
fn deleting_the_legacy_file_matters_only_for_a_lost_log_and_a_stale_file() {
    let folder = folder();
    let affected_scenarios = |options: &str| -> Vec<(String, bool)> {
        let (status, document) =
            folder.status_and_json(&format!("run simulations/deletion {options}"));
        // Only a deletion loses the formatted records.
        assert_eq!(status, i32::from(!options.is_empty()));
        let outcomes = list(&document["scenarios"]).iter().filter_map(|scenario| {
            let name = scenario["file"].as_str()?.rsplit('/').next()?;
            let exits = scenario["outcome"]["exited"] != json!([]);
            (exits || scenario["outcome"]["lost"] != json!([])).then(|| (name.to_owned(), exits))
        });
        outcomes.collect()
    };
    assert_eq!(
        affected_scenarios(""),
        [("rollback-4.0.0-stale-file.scenario".to_owned(), true)]
    );
    for rules in ["after-commit", "after-snapshot"] {
        let options = format!("--with simulations/deletion/{rules}.toml");
        assert_eq!(
            affected_scenarios(&options),
            [("only-log-lost.scenario".to_owned(), false)]
        );
    }
}

#[test]
fn the_outcome_refers_to_the_latest_format() {
    let first = "version 2\ncontrollers 1\nformat 1\nstart 1\nrun 1s\nstop 1\nformat 1 metadata-version 4.0-IV3 scram alice again\n";
    let older = format!("{first}start 1 on 4.2.0\nrun 1s\n");
    let folder = folder_with(first);
    folder.write("older.scenario", older);
    assert!(folder.outcome("run a.scenario")["bootstrap_source"].is_null());
    assert!(loses_alice(&folder.outcome("run older.scenario")));
}

#[test]
fn a_scenario_written_by_exhaust_reproduces_the_failure_without_the_rule_option() {
    let text = format!("{BOTH_FILES}expect source zero-checkpoint\nfiles 1\n");
    let folder = folder_with(&text);
    for behaviour in ["Refused", "LegacyFile"] {
        let line = format!(
            "exhaust a.scenario --crashes 0 --drops 0 --rule both_files={behaviour} --write {behaviour}.scenario"
        );
        assert_eq!(folder.status_and_json(&line).0, 1);
        let (status, rerun) = folder.status_and_json(&format!("run {behaviour}.scenario"));
        assert_eq!(status, 1);
        assert_eq!(rerun["scenarios"][0]["only_output_differs"], false);
    }
}

#[test]
fn there_is_no_bootstrap_source_after_all_logs_are_lost() {
    let source_after_loss = |nodes: &str| {
        let remove = |id| format!("remove {id}:__cluster_metadata-0\n");
        let removals: String = nodes.chars().map(remove).collect();
        let text = format!(
            "version 2\ncontrollers 1 2\nformat all with 4.3.1\nstart all\nrun 5s\nstop all\n{removals}"
        );
        bootstrap_source(&text)
    };
    assert_eq!(source_after_loss("1"), "legacy-file");
    assert!(source_after_loss("12").is_null());
}

#[test]
fn a_sweep_without_runs_does_not_pass() {
    let folder = folder_with(&format!("{BOTH_FILES}try start 1\nrun 1s\n"));
    let (status, document) = folder.status_and_json("sweep a.scenario --rule both_files=Refused");
    assert_eq!((status, &document["rules_not_consulted"]), (1, &json!([])));
}

#[test]
fn a_log_restored_from_an_earlier_format_has_no_bootstrap_source() {
    let source = |backup: &str| {
        let run_with_user = |user: &str| {
            format!("format 1 scram {user} again\nstart 1\nrun 2s\nstop 1\nback-up 1 as {user}\n")
        };
        let runs = ["bob", "alice"].map(run_with_user).concat();
        let text = format!("version 2\ncontrollers 1\n{runs}restore {backup} to 1\n{START}");
        bootstrap_source(&text)
    };
    assert_eq!(source("alice"), "zero-checkpoint");
    assert!(source("bob").is_null());
}
