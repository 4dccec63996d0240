//! Runs `diagnose` and `rehearse` on incidents, the broken clusters in `tests/kafka-recordings/incidents`, and compares the results with real Kafka.
#![cfg(feature = "cli")]

mod answers;
mod archive_equivalence;
mod brokers;
mod clusters;
mod collect;
mod collected_configurations;
mod copies;
mod damaged_replicas;
mod evidence;
mod hosts;
mod identical_damage;
mod incomplete_input;
mod inspected_logs;
mod kept;
mod known_bugs;
mod library;
mod masked_archives;
mod min_isr;
mod new_clusters;
mod offline_partitions;
mod pitfalls;
mod recorded;
mod replicas;
mod returning_brokers;
mod runbooks;
mod secured_listeners;
mod stable_steps;
mod statuses;
mod stranded;
mod unsafe_procedures;

use std::fs;
use std::process::Output;

use itertools::Itertools as _;
use serde_json::{Value, json};

use crate::workdir::{Workdir, causes, list, repo_root, strings_at};

/// Reads the recorded result of real Kafka for an incident, or returns `None` if the incident has none.
fn read_recording(name: &str) -> Option<Value> {
    let bytes = fs::read(repo_root().join(format!(
        "tests/kafka-recordings/incidents/{name}/result.json"
    )))
    .ok()?;
    Some(serde_json::from_slice(&bytes).unwrap())
}

/// The arguments of `diagnose` with which an incident was recorded.
fn recorded_arguments(name: &str) -> String {
    strings(&read_recording(name).unwrap()["arguments"]).join(" ")
}

fn strings(array: &Value) -> impl Iterator<Item = &str> {
    list(array).iter().map(|item| item.as_str().unwrap())
}

/// The commands of a procedure that have this action.
fn commands(procedure: &Value, action: &str) -> Value {
    crate::workdir::rows_with(&procedure["commands"], "action", action)
}

/// The state of the topic messages in the verdict of a report.
fn message_state(report: &Value) -> &Value {
    &report["verdict"]["messages"]["state"]
}

/// The replicas whose messages the verdict of a report can call neither kept nor lost.
fn unknown_replicas(report: &Value) -> &Value {
    &report["verdict"]["messages"]["unknown"]
}

#[track_caller]
fn assert_no_procedure(diagnosis: &Value) {
    assert_eq!(diagnosis["procedures"], json!([]));
}

/// Whether every given message is shown to be kept. For killed brokers, the state is `unchecked` even then.
fn keeps_given_messages(messages: &Value) -> bool {
    let reasons = strings_at(&messages["unknown"], "reason");
    let are_only_killed =
        !reasons.is_empty() && reasons.iter().all(|reason| *reason == "no-clean-shutdown");
    messages["state"] == "kept" || messages["state"] == "unchecked" && are_only_killed
}

fn incidents_with(file: &str) -> Vec<String> {
    let entries = fs::read_dir(repo_root().join("tests/kafka-recordings/incidents")).unwrap();
    entries
        .map(Result::unwrap)
        .filter(|folder| folder.path().join(file).exists())
        .map(|folder| folder.file_name().into_string().unwrap())
        .collect()
}

/// Asserts that the headline in the JSON is short without being truncated, and that a text repeats none of its problems.
fn assert_is_brief(output: &str) {
    let document: Value = serde_json::from_str(output).unwrap_or_default();
    if let Some(headline) = document["verdict"]["headline"].as_str() {
        assert!(
            headline.chars().count() <= 160 && !headline.contains(" …"),
            "{headline}"
        );
        assert!(!headline.starts_with("assum"), "{headline}");
    } else if output.contains("\n--verbose adds: ") {
        let mut seen = std::collections::BTreeSet::new();
        assert!(
            output.split("\n\n").all(|part| seen.insert(part)),
            "{output}"
        );
    }
}

/// The unpacked files of an incident.
struct Incident(Workdir);

impl Incident {
    fn new(name: &str) -> Self {
        Incident(Workdir::recorded(&format!("incidents/{name}")))
    }

    /// The files of an incident after a shell script.
    fn after(name: &str, script: &str) -> Self {
        let incident = Incident::new(name);
        incident.shell(script);
        incident
    }

    fn config_files(&self) -> impl Iterator<Item = String> {
        let names = (1..=13).map(|id| format!("{id}.properties"));
        names.filter(|name| self.0.join(name).exists())
    }

    /// Runs `kraftsim`, adding defaults for `--now`, `--seeds` and `-c` unless `line` has these options.
    fn run(&self, line: &str) -> Output {
        let mut command = self.0.command(line);
        for (option, value) in [("--now", "2026-12-26"), ("--seeds", "4")] {
            command.args([option, value].iter().filter(|_| !line.contains(option)));
        }
        for name in self.config_files().filter(|_| !line.contains("-c ")) {
            command.args(["-c", &name]);
        }
        let output = command.output().unwrap();
        assert_is_brief(&String::from_utf8_lossy(&output.stdout));
        output
    }

    fn exit_code(&self, line: &str) -> Option<i32> {
        self.run(line).status.code()
    }

    fn text(&self, line: &str) -> String {
        String::from_utf8(self.run(line).stdout).unwrap()
    }

    fn json(&self, line: &str) -> Value {
        let output = self.run(&format!("{line} --json"));
        let document: Value =
            serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{line}: {output:?}"));
        assert_eq!(
            document["verdict"]["exit_status"],
            output.status.code().unwrap()
        );
        document
    }

    fn verdict(&self, line: &str) -> Value {
        self.json(line)["verdict"].take()
    }

    /// Runs the commands of the first procedure that this diagnosis offers.
    fn repair(&self, line: &str) {
        self.shell(&self.text(&format!("{line} --procedure 1")));
    }

    /// Collects each node into `host-ID.tar.gz`, and returns these names as arguments.
    fn collect(&self, nodes: &[i32]) -> String {
        let mut archives = nodes.iter().map(|id| {
            let line = format!("collect -c {id}.properties -o host-{id}.tar.gz");
            assert!(self.0.run_ok(&line).stdout.is_empty());
            format!("host-{id}.tar.gz")
        });
        archives.join(" ")
    }

    fn shell(&self, script: &str) {
        self.0.shell(script);
    }
}
