//! Runs each command of the program once, on a small input, and checks one fact of its result.
#![cfg(all(feature = "cli", feature = "mutants"))]

use std::collections::BTreeSet;
use std::fs::File;

use clap::CommandFactory as _;
use cli::cli::Cli;
use serde_json::Value;

use crate::workdir::{PROPERTIES, Workdir, assert_contains};

const CLUSTER_ID: &str = "MkU3OEVBNTcwNTJENDM2Qg";
const FORMATTED: &str = "version 3\ncontrollers 1\nformat all\n";

/// What shows that a command did its job.
enum Proof {
    /// With `--json`, this pointer leads to this JSON value.
    Json(&'static str, &'static str),
    Output(&'static str),
    /// This file contains this text.
    File(&'static str, &'static str),
    /// A later command reads what this one wrote.
    ReadLater,
}

/// Command lines with their exit statuses. They share one folder.
#[rustfmt::skip]
const COMMANDS: [(&str, i32, Proof); 25] = [
    ("examples write demo", 0, Proof::ReadLater),
    ("run one.scenario", 0, Proof::Json("/scenarios/0/activations/0/bootstrap_source", r#""zero-checkpoint""#)),
    ("sweep one.scenario", 0, Proof::Json("/outcomes/0/bootstrap_source", r#""zero-checkpoint""#)),
    ("exhaust formatted.scenario --drops 0", 0, Proof::Json("/complete_up_to_faults", "1")),
    ("replay one.scenario --kafka 4.3.1", 1, Proof::Json("/identical", "false")),
    ("migrate old.scenario", 0, Proof::File("old.scenario", "version 6\n")),
    ("explore --new-only --seeds 1..3 --shard 1/1 --out shard.json", 0, Proof::ReadLater),
    ("merge shard.json", 0, Proof::Json("/ran", "2")),
    ("shrink one.scenario --with MUTANT-BOOTSTRAP-LACKS-A-RECORD --effort 500", 0, Proof::Json("/violation/id", r#""BOOT-3""#)),
    ("matrix --kafka 4.4.0", 0, Proof::Json("/states/0/bootstrap_source", r#""default""#)),
    ("test-plan --only controls", 0, Proof::Json("/tests/0/violated/0", r#""BOOT-3""#)),
    ("explain KAFKA-20839", 0, Proof::Json("/decides", r#""controller.empty_log_test""#)),
    ("format -c 1.properties -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.3.1", 0, Proof::File("data/meta.properties", CLUSTER_ID)),
    ("info -c 1.properties --kafka 4.3.1", 0, Proof::Json("/metadata/node.id", r#""1""#)),
    ("inspect data", 0, Proof::Json("/files/0/path", r#""bootstrap.checkpoint""#)),
    ("collect -c 1.properties -o host-1.tar.gz", 0, Proof::ReadLater),
    ("diagnose host-1.tar.gz --on 4.3.1 --seeds 1", 0, Proof::Json("/now/led_by/1", "1")),
    ("rehearse --path demo/upgrades/to-4.4.path --seeds 1", 0, Proof::Json("/phases/0/outcome", r#""active""#)),
    ("drive --kafka 4.4.0", 0, Proof::Output(r#""ok":true"#)),
    ("random-uuid", 0, Proof::Output("\n")),
    ("version-mapping --kafka 4.4.0", 0, Proof::Json("/metadata_version", "33")),
    ("feature-dependencies --kafka 4.4.0 --feature eligible.leader.replicas.version=1", 0, Proof::Json("/features/0/requires/0/level", "23")),
    ("bench activate3 --runs 1", 0, Proof::Json("/voters", "3")),
    ("completions bash", 0, Proof::Output("rehearse")),
    ("man", 0, Proof::Output(".TH kraftsim 1")),
];

#[test]
fn each_command_gives_its_result() {
    let dir = Workdir::new();
    let started = format!("{FORMATTED}start all\nrun until active within 10s\n");
    dir.write("formatted.scenario", FORMATTED);
    dir.write("one.scenario", started);
    dir.write("old.scenario", "version 2\ncontrollers 1\nformat all\n");
    dir.write("1.properties", PROPERTIES);
    let schedule = r#"{"cmd":"init","nodes":[1],"quorum":"static"}"#;
    let stdin = dir.write("schedule.jsonl", schedule);
    for (line, status, proof) in &COMMANDS {
        let mut command = dir.command(line);
        command.args(matches!(proof, Proof::Json(..)).then_some("--json"));
        let output = command.stdin(File::open(&stdin).unwrap()).output().unwrap();
        assert_eq!(output.status.code(), Some(*status), "{line}: {output:?}");
        let printed = String::from_utf8(output.stdout).unwrap();
        match proof {
            Proof::Json(pointer, expected) => {
                let document: Value = serde_json::from_str(&printed).unwrap();
                let actual = document.pointer(pointer).map(Value::to_string);
                assert_eq!(actual.as_deref(), Some(*expected), "{line}: {pointer}");
            }
            Proof::Output(text) => assert_contains(&printed, text),
            Proof::File(name, text) => assert_contains(&dir.read(name), text),
            Proof::ReadLater => {}
        }
    }
}

#[test]
fn no_command_is_left_out() {
    // `step` needs a terminal and `live` needs sockets, so they have their own modules. Only a build for pages has `playground`.
    let tested_elsewhere = ["step", "live", "playground"];
    let lines = COMMANDS.iter().map(|(line, ..)| *line);
    let tested: BTreeSet<&str> = lines
        .filter_map(|line| line.split(' ').next())
        .chain(tested_elsewhere)
        .collect();
    for command in Cli::command().get_subcommands() {
        assert!(tested.contains(command.get_name()), "{command}");
    }
}
