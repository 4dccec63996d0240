//! Helpers that several test modules share.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use kraftsim::{Console, Exit, Style};
use kraftsim_tests::cli::{CliOutput, run_cli, run_line};
use kraftsim_tests::repository::root;
use serde_json::Value;
use snapbox::{Data, assert_data_eq};
use tempfile::TempDir;

/// A temporary folder, which is deleted on drop.
pub(crate) struct Workdir(TempDir);

impl Workdir {
    pub(crate) fn new() -> Self {
        Workdir(TempDir::new().unwrap())
    }

    pub(crate) fn path(&self) -> &Path {
        self.0.path()
    }

    pub(crate) fn join(&self, name: &str) -> PathBuf {
        self.path().join(name)
    }

    /// The path of `name` as a command-line argument.
    pub(crate) fn arg(&self, name: &str) -> String {
        self.join(name).display().to_string()
    }

    /// Writes a file, and returns its path as a command-line argument.
    pub(crate) fn write(&self, name: &str, content: impl AsRef<[u8]>) -> String {
        write_file(self.join(name), content);
        self.arg(name)
    }

    pub(crate) fn read(&self, name: &str) -> String {
        fs::read_to_string(self.join(name)).expect(name)
    }
}

/// Runs kraftsim in this process. Returns the exit status, stdout and stderr. Panics if the output is not UTF-8.
pub(crate) fn run_captured(args: &[&str]) -> (Exit, String, String) {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let command_line = ["kraftsim"].iter().chain(args);
    let exit = kraftsim::run(
        command_line,
        &mut Console::new(&mut out, &mut err, Style::Plain),
    );
    let text = |bytes| String::from_utf8(bytes).expect("the output is UTF-8");
    (exit, text(out), text(err))
}

/// Writes a scenario to `a.scenario` in a temporary folder, and runs `kraftsim run` on that file.
pub(crate) fn run_scenario(text: &str, options: &[&str]) -> CliOutput {
    let folder = Workdir::new();
    let path = folder.write("a.scenario", text);
    run_cli(&[&["run", &path], options].concat())
}

/// Asserts that `printed` matches the snapshot file `tests/cli/<name>.txt`.
pub(crate) fn assert_snapshot(name: &str, printed: String) {
    let path = root().join(format!("tests/cli/{name}.txt"));
    assert_data_eq!(printed, Data::read_from(&path, None));
}

#[track_caller]
pub(crate) fn assert_contains(text: &str, expected: &str) {
    assert!(text.contains(expected), "no `{expected}` in:\n{text}");
}

#[track_caller]
pub(crate) fn assert_starts_with(text: &str, prefix: &str) {
    assert!(text.starts_with(prefix), "no leading `{prefix}`:\n{text}");
}

/// Reads a TSV file in `tests/facts`, which holds data extracted from Kafka releases. Each row maps column names to values.
pub(crate) fn fact_table(name: &str) -> Vec<BTreeMap<String, String>> {
    let text = fs::read_to_string(root().join("tests/facts").join(name)).unwrap();
    let mut rows = text.lines().map(|line| line.split('\t').map(str::to_owned));
    let header = rows.next().unwrap();
    rows.map(|row| header.clone().zip(row).collect()).collect()
}

/// Asserts that a command exited with status 2 and an empty stdout. `context` identifies the case in a failure.
#[track_caller]
pub(crate) fn assert_bad_input(output: &CliOutput, context: impl std::fmt::Debug) {
    let is_rejected = output.code == 2 && output.out.is_empty();
    assert!(is_rejected, "{context:?}: {output:?}");
}

#[track_caller]
pub(crate) fn elements(value: &Value) -> std::slice::Iter<'_, Value> {
    list(value).iter()
}

/// The elements of a JSON array. Panics if `value` is not an array.
#[track_caller]
pub(crate) fn list(value: &Value) -> &[Value] {
    value.as_array().expect("the value is an array")
}

#[track_caller]
pub(crate) fn text(value: &Value) -> &str {
    value.as_str().expect("the value is a string")
}

pub(crate) fn read_repo_file(path: &str) -> String {
    fs::read_to_string(root().join(path)).expect(path)
}

#[track_caller]
pub(crate) fn write_file(path: impl AsRef<Path>, content: impl AsRef<[u8]>) {
    fs::write(path, content).expect("the file is writable");
}

/// Splits `line` at spaces, and appends `extra_args`, which may contain spaces.
pub(crate) fn split_args<'a>(line: &'a str, extra_args: &[&'a str]) -> Vec<&'a str> {
    line.split(' ').chain(extra_args.iter().copied()).collect()
}

/// Runs a command line whose arguments are separated by single spaces, and asserts its exit status.
#[track_caller]
pub(crate) fn assert_exit(line: &str, code: u8) {
    let output = run_line(line);
    assert_eq!(output.code, code, "{line}: {output:?}");
}
