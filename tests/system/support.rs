//! Helpers that several test modules share.

use std::collections::BTreeMap;
use std::fs;
use std::path::{Path, PathBuf};

use engine::playback::{Options, ScenarioOutcome, run};
use kraftsim::{Console, Exit, Style};
use kraftsim_tests::cli::{CliOutput, run_cli, run_line};
use kraftsim_tests::repository::root;
use scenario::parse;
use serde_json::Value;
use snapbox::{Data, assert_data_eq};

#[path = "../../crates/kraftsim/tests/it/common.rs"]
mod common;

pub(crate) use common::{Workdir, assert_contains, list, strings_at};

impl Workdir {
    /// Runs a command line in which `@name` stands for the path of `name` in this folder.
    pub(crate) fn run(&self, line: &str) -> CliOutput {
        let prefix = format!("{}/", self.path().display());
        let args = line.split(' ').map(|arg| arg.replace('@', &prefix));
        run_cli(&args.collect::<Vec<_>>())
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

/// Asserts that `printed` matches the snapshot file `tests/expected-output/cli/<name>.txt`.
pub(crate) fn assert_snapshot(name: &str, printed: String) {
    // Where a line breaks depends on the length of the temporary folder's path.
    let may_wrap = printed.contains("<work>");
    assert_snapshot_wrapped(name, printed, may_wrap);
}

/// Like [`assert_snapshot`]. If the text `may_wrap`, its lines can break elsewhere.
pub(crate) fn assert_snapshot_wrapped(name: &str, printed: String, may_wrap: bool) {
    let path = root().join(format!("tests/expected-output/cli/{name}.txt"));
    // A snapshot is stored with a slash for each backslash.
    let words = |text: &str| {
        kraftsim_tests::cli::unwrapped(&text.replace("\nstderr:", "\n").replace('\\', "/"))
    };
    let is_same = |stored: String| words(&stored) == words(&printed);
    if may_wrap && fs::read_to_string(&path).is_ok_and(is_same) {
        return;
    }
    assert_data_eq!(printed, Data::read_from(&path, None));
}

#[track_caller]
pub(crate) fn assert_starts_with(text: &str, prefix: &str) {
    assert!(text.starts_with(prefix), "no leading `{prefix}`:\n{text}");
}

/// Reads a TSV file in `tests/kafka-recordings/tables`, which holds data extracted from Kafka releases. Each row maps column names to values.
pub(crate) fn fact_table(name: &str) -> Vec<BTreeMap<String, String>> {
    let text = fs::read_to_string(root().join("tests/kafka-recordings/tables").join(name)).unwrap();
    let mut rows = text.lines().map(|line| line.split('\t').map(str::to_owned));
    let header = rows.next().unwrap();
    rows.map(|row| header.clone().zip(row).collect()).collect()
}

/// Asserts that a command exited with status 2, and printed at most the JSON of its error. `context` identifies the case in a failure.
#[track_caller]
pub(crate) fn assert_bad_input(output: &CliOutput, context: impl std::fmt::Debug) {
    let has_only_error = || {
        let document = output.json();
        let keys = document.as_object().unwrap().keys();
        keys.eq(["passed", "result", "results", "known_bugs_hit", "errors"])
    };
    let is_rejected = output.code == 2 && (output.out.is_empty() || has_only_error());
    assert!(is_rejected, "{context:?}: {output:?}");
}

#[track_caller]
pub(crate) fn elements(value: &Value) -> std::slice::Iter<'_, Value> {
    list(value).iter()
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

pub(crate) fn get_property(file: impl AsRef<Path>, key: &str) -> Option<String> {
    let text = fs::read_to_string(file).ok()?;
    text.lines()
        .find_map(|line| Some(line.strip_prefix(key)?.strip_prefix('=')?.to_owned()))
}

pub(crate) fn set_property(file: impl AsRef<Path>, key: &str, value: &str) {
    let text = fs::read_to_string(&file).unwrap();
    let other_lines: Vec<&str> = text
        .lines()
        .filter(|line| !line.starts_with(&format!("{key}=")))
        .collect();
    fs::write(file, format!("{}\n{key}={value}\n", other_lines.join("\n"))).unwrap();
}

/// The entries of `folder` whose names end in `suffix`, sorted. A missing folder has none.
pub(crate) fn files(folder: &Path, suffix: &str) -> Vec<PathBuf> {
    let all = fs::read_dir(folder)
        .into_iter()
        .flatten()
        .map(|entry| entry.unwrap().path());
    let mut files: Vec<PathBuf> = all
        .filter(|path| path.to_str().unwrap().ends_with(suffix))
        .collect();
    files.sort();
    files
}

/// All files and folders below `folder`, sorted. Links are not followed.
pub(crate) fn all_paths(folder: &Path) -> Vec<String> {
    let mut paths = Vec::new();
    for entry in fs::read_dir(folder).unwrap().flatten() {
        let path = entry.path();
        paths.push(path.display().to_string());
        if path.is_dir() && !path.is_symlink() {
            paths.extend(all_paths(&path));
        }
    }
    paths.sort();
    paths
}

pub(crate) fn read_json(path: &Path) -> Value {
    serde_json::from_str(&fs::read_to_string(path).unwrap()).unwrap()
}

pub(crate) fn json_fixtures(folder: &str) -> Vec<Value> {
    let paths = files(
        &root().join("tests/kafka-recordings/samples").join(folder),
        "",
    );
    paths.iter().map(|path| read_json(path)).collect()
}

pub(crate) fn run_with_configs(args: &[&str], configs: &[String]) -> CliOutput {
    let mut args = args.to_vec();
    args.extend(configs.iter().flat_map(|config| ["-c", config]));
    run_cli(&args)
}

/// Runs a scenario through the library, with the default options. The scenario must not load files.
pub(crate) fn outcome_of(text: &str) -> ScenarioOutcome {
    let scenario = parse(text).expect("the scenario parses");
    run(&scenario, &Options::default(), &mut |_| Err(String::new())).expect("the scenario runs")
}

pub(crate) fn run_format(config: &str, cluster_id: &str, release: &str) -> CliOutput {
    run_cli(&["format", "-c", config, "-t", cluster_id, "--kafka", release])
}

/// An upgrade path, for `explore --steps`, that hits the finding `first-level-too-old` with every seed.
pub(crate) const PATH_WITH_OLD_FIRST_LEVEL: &str = "on 3.9.2; level 4; voters 1; history None; no-clients; upgrade metadata.version=3.9-IV0; roll 4.4.0";

/// Calls `check` with random inputs of up to `max_len` bytes, and shrinks one that fails. `PROPTEST_CASES` overrides `cases`.
#[cfg(feature = "full-tests")]
pub(crate) fn fuzz(cases: u32, max_len: usize, check: impl Fn(&[u8])) {
    use proptest::prelude::{ProptestConfig, any};

    let config = ProptestConfig {
        failure_persistence: None,
        ..ProptestConfig::with_cases(cases)
    };
    proptest::proptest!(config, |(input in proptest::collection::vec(any::<u8>(), 0..=max_len))| check(&input));
}
