//! `diagnose` and `rehearse` on the broken clusters of `tests/incidents`, against what real Kafka did with them.
#![cfg(feature = "cli")]

mod brokers;
mod collect;
mod collected_equals_whole;
mod equal_damage;
mod evidence;
mod less_evidence;
mod library;
mod named;
mod recorded;
mod replicas;

use std::fs;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use serde_json::Value;
use tempfile::TempDir;

fn root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

fn list(value: &Value) -> &[Value] {
    value.as_array().unwrap()
}

/// One key of each object in a list.
fn strings_at<'a>(value: &'a Value, key: &str) -> Vec<&'a str> {
    list(value)
        .iter()
        .filter_map(|entry| entry[key].as_str())
        .collect()
}

/// Checks the result of every recorded input: the first line is short without being cut, and no line below it is repeated.
fn assert_is_brief(output: &str) {
    let document: Value = serde_json::from_str(output).unwrap_or_default();
    let headline = document["verdict"]["headline"].as_str();
    let mut lines = headline.unwrap_or(output).lines();
    if headline.is_some() || output.contains("\n  not checked: ") {
        let first = lines.next().unwrap();
        assert!(
            first.chars().count() <= 160 && !first.contains(" …"),
            "{first}"
        );
        assert!(!first.starts_with("assum"), "{first}");
        let mut seen = std::collections::BTreeSet::new();
        for detail in lines.take_while(|line| line.starts_with("  ")) {
            assert!(detail.starts_with("   ") || seen.insert(detail), "{output}");
        }
    }
}

/// The unpacked files of an incident.
struct Incident(TempDir);

impl Incident {
    fn new(name: &str) -> Self {
        let (folder, archive) = (
            TempDir::new().unwrap(),
            root().join(format!("tests/incidents/{name}/input.tar.gz")),
        );
        tar::Archive::new(flate2::read::GzDecoder::new(
            fs::File::open(archive).unwrap(),
        ))
        .unpack(&folder)
        .unwrap();
        Incident(folder)
    }

    /// Without `-c`, all numbered configurations are given.
    fn run(&self, line: &str) -> Output {
        let mut command = Command::new(env!("CARGO_BIN_EXE_kraftsim"));
        command.args(line.split(' ')).current_dir(&self.0);
        for (option, value) in [("--now", "2026-12-26"), ("--seeds", "4")] {
            command.args([option, value].iter().filter(|_| !line.contains(option)));
        }
        let names = (1..=13).map(|id| format!("{id}.properties"));
        for name in names.filter(|name| !line.contains("-c ") && self.0.path().join(name).exists())
        {
            command.args(["-c", &name]);
        }
        let output = command.output().unwrap();
        assert_is_brief(&String::from_utf8_lossy(&output.stdout));
        output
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

    fn shell(&self, script: &str) {
        let output = Command::new("sh")
            .args(["-ec", script])
            .current_dir(&self.0)
            .output()
            .unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
    }
}
