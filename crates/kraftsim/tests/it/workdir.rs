//! Helpers that run the `kraftsim` binary in a temporary directory, and check its output.

use std::fs;
use std::io::Read as _;
use std::path::{Path, PathBuf};
use std::process::{Command, Output};

use flate2::read::GzDecoder;
use itertools::Itertools as _;
use serde_json::Value;

pub(crate) use crate::common::{Workdir, assert_contains, list, strings_at};

pub(crate) const PROGRAM: &str = env!("CARGO_BIN_EXE_kraftsim");
pub(crate) const CLUSTER_ID: &str = "a3JhZnRzaW0tb3JhY2xlMQ";
/// The first six lines of a scenario, after which three controllers are stable.
pub(crate) const STABLE_QUORUM: &str =
    "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n";
/// The configuration of a sole controller.
pub(crate) const PROPERTIES: &str = "process.roles=controller
node.id=1
controller.quorum.voters=1@localhost:9093
listeners=CONTROLLER://localhost:9093
controller.listener.names=CONTROLLER
log.dirs=data
";

pub(crate) fn repo_root() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("../..")
}

pub(crate) fn repo_file(path: &str) -> String {
    fs::read_to_string(repo_root().join(path)).expect(path)
}

/// The options that name the configurations of these nodes after [`Workdir::after`].
pub(crate) fn kept_nodes(ids: &[i32]) -> String {
    let option = |id| format!("-c kept/a/node-{id}/server.properties");
    ids.iter().map(option).join(" ")
}

pub(crate) fn gunzip(archive: &[u8]) -> Option<Vec<u8>> {
    let mut bytes = Vec::new();
    GzDecoder::new(archive).read_to_end(&mut bytes).ok()?;
    Some(bytes)
}

/// The objects of a JSON array in which `key` has this value.
pub(crate) fn rows_with(rows: &Value, key: &str, value: impl Into<Value>) -> Value {
    let (rows, value) = (list(rows).iter(), value.into());
    rows.filter(|row| row[key] == value).cloned().collect()
}

/// What a JSON pointer leads to in each element of an array.
pub(crate) fn column(rows: &Value, pointer: &str) -> Value {
    let rows = list(rows).iter();
    rows.map(|row| row.pointer(pointer).cloned()).collect()
}

/// Whether a JSON array has an object in which each of these keys has its value.
pub(crate) fn has_row(rows: &Value, fields: &[(&str, &str)]) -> bool {
    let matches = |row: &Value| fields.iter().all(|(key, value)| row[key] == *value);
    list(rows).iter().any(matches)
}

/// Whether a JSON array, such as the `problems` of a verdict, has an entry of this kind.
pub(crate) fn has_kind(entries: &Value, kind: &str) -> bool {
    strings_at(entries, "kind").contains(&kind)
}

pub(crate) fn causes(diagnosis: &Value) -> Vec<&str> {
    strings_at(&diagnosis["findings"], "cause")
}

impl Workdir {
    /// A folder with the file `a.scenario`.
    pub(crate) fn with_scenario(text: &str) -> Self {
        let dir = Workdir::new();
        dir.write("a.scenario", text);
        dir
    }

    /// A folder in which `simulations` leads to the examples.
    pub(crate) fn with_examples() -> Self {
        let dir = Workdir::new();
        std::os::unix::fs::symlink(repo_root().join("simulations"), dir.join("simulations"))
            .unwrap();
        dir
    }

    /// A copy of a folder of the repository.
    pub(crate) fn copy_of(folder: &str) -> Self {
        let dir = Workdir::new();
        dir.shell(&format!("cp -R '{}'/{folder}/. .", repo_root().display()));
        dir
    }

    /// The input files of a recording in `tests/kafka-recordings`.
    pub(crate) fn recorded(name: &str) -> Self {
        let dir = Workdir::new();
        let path = repo_root().join(format!("tests/kafka-recordings/{name}/input.tar.gz"));
        let decoder = GzDecoder::new(fs::File::open(path).unwrap());
        tar::Archive::new(decoder).unpack(dir.path()).unwrap();
        dir
    }

    /// Runs a scenario, which must pass, and keeps the files of each node in `kept/a/node-ID`.
    #[track_caller]
    pub(crate) fn after(scenario: &str) -> Self {
        Workdir::after_with(scenario, "")
    }

    #[track_caller]
    pub(crate) fn after_with(scenario: &str, options: &str) -> Self {
        let dir = Workdir::with_scenario(scenario);
        let output = dir.run(&format!("run a.scenario --keep kept {options}"));
        assert!(output.status.success(), "{scenario}\n{output:?}");
        dir
    }

    /// Collects each of these kept nodes into `ID.tar.gz`.
    pub(crate) fn collect_kept(&self, ids: &[i32]) {
        for id in ids {
            self.run_ok(&format!("collect {} -o {id}.tar.gz", kept_nodes(&[*id])));
        }
    }

    pub(crate) fn read_bytes(&self, name: &str) -> Vec<u8> {
        fs::read(self.join(name)).expect(name)
    }

    pub(crate) fn read_json(&self, name: &str) -> Value {
        serde_json::from_str(&self.read(name)).expect(name)
    }

    /// Builds a `kraftsim` command from arguments that are quoted as in a shell.
    pub(crate) fn command(&self, arguments: &str) -> Command {
        let mut command = Command::new(PROGRAM);
        command.args(shlex::split(arguments).unwrap());
        command.current_dir(self.path());
        command
    }

    pub(crate) fn run(&self, arguments: &str) -> Output {
        self.command(arguments).output().unwrap()
    }

    pub(crate) fn status(&self, arguments: &str) -> i32 {
        self.run(arguments).status.code().unwrap()
    }

    pub(crate) fn stdout(&self, arguments: &str) -> String {
        String::from_utf8(self.run(arguments).stdout).unwrap()
    }

    pub(crate) fn stderr(&self, arguments: &str) -> String {
        String::from_utf8(self.run(arguments).stderr).unwrap()
    }

    /// The exit status of a command, and its stdout followed by its stderr.
    pub(crate) fn output(&self, arguments: &str) -> (i32, String) {
        let output = self.run(arguments);
        let text = String::from_utf8([output.stdout, output.stderr].concat());
        (output.status.code().unwrap(), text.unwrap())
    }

    /// Asserts the exit status of a command, and that its output contains all `parts`. Returns that output.
    #[track_caller]
    pub(crate) fn expect(&self, arguments: &str, status: i32, parts: &[&str]) -> String {
        let (actual, text) = self.output(arguments);
        assert_eq!(actual, status, "{arguments}: {text}");
        for part in parts {
            assert_contains(&text, part);
        }
        text
    }

    /// Asserts that a command exits with 2, and that its standard error contains all `parts`.
    #[track_caller]
    pub(crate) fn expect_error(&self, arguments: &str, parts: &[&str]) {
        let output = self.run(arguments);
        assert_eq!(output.status.code(), Some(2), "{arguments}: {output:?}");
        for part in parts {
            assert_contains(&String::from_utf8_lossy(&output.stderr), part);
        }
    }

    pub(crate) fn json(&self, arguments: &str) -> Value {
        let output = self.run(&format!("{arguments} --json"));
        serde_json::from_slice(&output.stdout).unwrap_or_else(|_| panic!("{arguments}: {output:?}"))
    }

    /// The verdict of `rehearse` or `diagnose`.
    pub(crate) fn verdict(&self, arguments: &str) -> Value {
        self.json(arguments)["verdict"].take()
    }

    /// The result of the first scenario of `run`.
    pub(crate) fn run_result(&self, arguments: &str) -> Value {
        self.json(&format!("run {arguments}"))["scenarios"][0].take()
    }

    /// The standard output of a command that must succeed.
    #[track_caller]
    pub(crate) fn stdout_ok(&self, arguments: &str) -> String {
        String::from_utf8(self.run_ok(arguments).stdout).unwrap()
    }

    pub(crate) fn shell(&self, script: &str) {
        let mut shell = Command::new("sh");
        shell.args(["-ec", script]).current_dir(self.path());
        let output = shell.output().unwrap();
        assert!(output.status.success(), "{script}: {output:?}");
    }

    #[track_caller]
    pub(crate) fn run_ok(&self, arguments: &str) -> Output {
        let output = self.run(arguments);
        assert!(output.status.success(), "{arguments}: {output:?}");
        output
    }
}
