//! A test case: a temporary copy of a fixture in `tests/inputs/misconfigured-clusters`, in which shell commands run.

use std::path::{Path, PathBuf};
use std::process::Command;
use std::{env, fs};

use itertools::Itertools as _;
use serde_json::Value;
use tempfile::TempDir;

use crate::workdir::repo_root;

pub(super) struct Case(TempDir);

/// The output of `kraftsim rehearse --json`.
#[derive(Debug)]
pub(super) struct Report(pub(super) Value);

impl Report {
    /// Whether a controller is active after the last step.
    pub(super) fn is_active(&self) -> bool {
        self.0["phases"].as_array().unwrap().last().unwrap()["outcome"] == "active"
    }

    /// Returns the entries of `kind` in the verdict's `list` (`problems` or `not_checked`) as JSON text, or an empty string.
    pub(super) fn entries(&self, list: &str, kind: &str) -> String {
        let entries = self.0["verdict"][list].as_array().unwrap().iter();
        let entries = entries.filter(|entry| entry["kind"] == kind);
        entries.map(Value::to_string).collect()
    }

    /// The problems that report an exit of a container's entry point or a start script, as JSON text.
    pub(super) fn startup_errors(&self) -> String {
        self.entries("problems", "entry-point-exits")
    }
}

impl Case {
    pub(super) fn empty() -> Self {
        Case(tempfile::tempdir().unwrap())
    }

    pub(super) fn new(name: &str) -> Self {
        let case = Case::empty();
        case.sh(&format!(
            "cp -R \"$ROOT\"/tests/inputs/misconfigured-clusters/{name}/. ."
        ));
        case
    }

    /// Creates the properties files of controllers 1 to 3. `quorum`, such as `voters=…`, is appended to `controller.quorum.`.
    pub(super) fn with_controllers(quorum: &str) -> Self {
        let case = Case::empty();
        for id in 1..=3 {
            let properties = format!(
                "process.roles=controller\nnode.id={id}\nlisteners=CONTROLLER://c{id}:9093\nlog.dirs=data-{id}\n\
                 controller.listener.names=CONTROLLER\ncontroller.quorum.{quorum}\n"
            );
            case.write(&format!("{id}.properties"), properties);
        }
        case
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.path().join(name)
    }

    pub(super) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        fs::write(self.path(name), content).unwrap();
    }

    #[track_caller]
    pub(super) fn sh(&self, script: &str) -> String {
        self.expect(script, 0, &[])
    }

    /// Runs a shell script, and asserts its exit status and that its output contains all `parts`. Returns the output, with
    /// whitespace collapsed.
    #[track_caller]
    pub(super) fn expect(&self, script: &str, status: i32, parts: &[&str]) -> String {
        let bin_dir = Path::new(env!("CARGO_BIN_EXE_kraftsim")).parent().unwrap();
        let output = Command::new("sh")
            .args(["-ec", script])
            .current_dir(self.0.path())
            .env_clear()
            .env(
                "PATH",
                format!("{}:{}", bin_dir.display(), env::var("PATH").unwrap()),
            )
            .env("ROOT", repo_root())
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(status), "{script}\n{text}");
        let normalized_text = text.split_whitespace().join(" ");
        for part in parts {
            assert!(
                normalized_text.contains(part),
                "{script}: no `{part}` in\n{text}"
            );
        }
        normalized_text
    }

    /// Runs a shell script, asserts its exit status, and parses its output as JSON.
    #[track_caller]
    pub(super) fn json(&self, script: &str, status: i32) -> Value {
        serde_json::from_str(&self.expect(script, status, &[])).unwrap()
    }

    #[track_caller]
    pub(super) fn rehearse(&self, options: &str, status: i32, parts: &[&str]) -> String {
        let common = "kraftsim rehearse --on 4.4.0 --seeds 1 --now 2026-12-26 --require active";
        self.expect(&format!("{common} {options}"), status, parts)
    }

    #[track_caller]
    pub(super) fn report(&self, options: &str, status: i32) -> Report {
        let common = "kraftsim rehearse --on 4.4.0 --seeds 1 --now 2026-12-26 --json";
        self.expect(&format!("{common} {options} > report.json"), status, &[]);
        Report(serde_json::from_slice(&fs::read(self.path("report.json")).unwrap()).unwrap())
    }
}
