//! A test case: a temporary copy of a fixture in `tests/inputs/misconfigured-clusters`, in which shell commands run.

use std::env;
use std::path::{Path, PathBuf};
use std::process::Command;

use serde_json::Value;

use crate::common::unwrapped;
use crate::workdir::{PROGRAM, Workdir, list, repo_root};

pub(super) struct Case(pub(super) Workdir);

/// The output of `kraftsim rehearse --json`.
#[derive(Debug)]
pub(super) struct Report(pub(super) Value);

impl Report {
    /// Whether a controller is active after the last step.
    pub(super) fn is_active(&self) -> bool {
        list(&self.0["phases"]).last().unwrap()["outcome"] == "active"
    }

    /// Returns the entries of `kind` in the verdict's list `key` (`problems` or `not_checked`) as JSON text, or an empty string.
    pub(super) fn entries(&self, key: &str, kind: &str) -> String {
        let entries = list(&self.0["verdict"][key]).iter();
        let entries = entries.filter(|entry| entry["kind"] == kind);
        entries.map(Value::to_string).collect()
    }

    /// The problems that report an exit of a container's entry point or a start script, as JSON text.
    pub(super) fn startup_errors(&self) -> String {
        self.entries("problems", "entry-point-exits")
    }
}

/// The properties of a controller, followed by `lines`.
pub(super) fn controller_properties(id: i32, lines: &str) -> String {
    format!(
        "process.roles=controller\nnode.id={id}\nlisteners=CONTROLLER://c{id}:9093\nlog.dirs=data-{id}\n\
         controller.listener.names=CONTROLLER\n{lines}\n"
    )
}

impl Case {
    pub(super) fn empty() -> Self {
        Case(Workdir::new())
    }

    pub(super) fn new(name: &str) -> Self {
        let folder = format!("tests/inputs/misconfigured-clusters/{name}");
        Case(Workdir::copy_of(&folder))
    }

    /// Creates `compose.yml` with the services for the nodes 1 to 3. In `service`, `#` stands for the node id.
    pub(super) fn with_services(service: &str) -> Self {
        let case = Case::empty();
        let services = ["1", "2", "3"].map(|id| service.replace('#', id));
        case.write("compose.yml", format!("services:\n{}", services.concat()));
        case
    }

    /// Creates the properties files of controllers 1 to 3. `quorum`, such as `voters=…`, is appended to `controller.quorum.`.
    pub(super) fn with_controllers(quorum: &str) -> Self {
        let case = Case::empty();
        for id in 1..=3 {
            let properties = controller_properties(id, &format!("controller.quorum.{quorum}"));
            case.write(&format!("{id}.properties"), properties);
        }
        case
    }

    pub(super) fn path(&self, name: &str) -> PathBuf {
        self.0.join(name)
    }

    pub(super) fn write(&self, name: &str, content: impl AsRef<[u8]>) {
        self.0.write(name, content);
    }

    #[track_caller]
    pub(super) fn sh(&self, script: &str) -> String {
        self.expect(script, 0, &[])
    }

    /// Runs a shell script, and asserts its exit status and that its output contains all `parts`. Returns the output, with
    /// whitespace collapsed.
    #[track_caller]
    pub(super) fn expect(&self, script: &str, status: i32, parts: &[&str]) -> String {
        let bin_dir = Path::new(PROGRAM).parent().unwrap();
        let path = format!("{}:{}", bin_dir.display(), env::var("PATH").unwrap());
        let output = Command::new("sh")
            .args(["-ec", script])
            .current_dir(self.0.path())
            .env_clear()
            .env("PATH", path)
            .env("ROOT", repo_root())
            .output()
            .unwrap();
        let text = String::from_utf8([output.stdout, output.stderr].concat()).unwrap();
        assert_eq!(output.status.code(), Some(status), "{script}\n{text}");
        let words = unwrapped(&text);
        for part in parts {
            assert!(words.contains(part), "{script}: no `{part}` in\n{text}");
        }
        words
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
        Report(self.0.read_json("report.json"))
    }

    /// Runs `diagnose`, asserts the verdict's `status` and the exit status that belongs to it, and returns the JSON.
    #[track_caller]
    pub(super) fn diagnose(&self, options: &str, status: &str) -> Value {
        let exit = match status {
            "passed" | "warning" => 0,
            "no-verdict" => 2,
            _ => 1,
        };
        let command = format!("kraftsim diagnose --seeds 2 --json {options} 2>/dev/null");
        let document = self.json(&command, exit);
        let verdict = &document["verdict"];
        assert_eq!(verdict["status"], status, "{options}: {document}");
        document
    }
}
