//! Compares `kraftsim format` with each release's real `kafka-storage`, on random configurations, arguments and directories.
//! `oracle/format-sweep` recorded the real results in `tests/kafka-recordings/samples/format-sweep`.

use std::collections::BTreeMap;
use std::fs;
use std::os::unix::fs::symlink;
use std::path::{Path, PathBuf};

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository;
use kraftsim_tests::tier;
use rayon::prelude::*;
use regex_lite::Regex;
use serde::Deserialize;

use crate::support::files;

/// A random case with the result of the real tool.
#[derive(Debug, Deserialize)]
struct Case {
    seed: u64,
    /// Latin-1 text. `@W@` means the working directory, and `@C@` the path of the configuration file.
    properties: String,
    before: Vec<SetupStep>,
    args: Vec<String>,
    /// kraftsim options that reproduce the ids and timestamps that kafka-storage generated.
    #[serde(rename = "given")]
    replay_options: Vec<String>,
    exit: i32,
    /// The kind of refusal, from `oracle/sweep/kinds.tsv`.
    kind: Option<String>,
    /// The created or changed files, in base64. A value is `None` if the bytes depend on random numbers.
    files: BTreeMap<String, Option<String>>,
    #[serde(rename = "gone")]
    deleted_files: Vec<String>,
}

/// A step that prepares the working directory before the tool runs.
#[derive(Debug, Deserialize)]
#[serde(untagged)]
enum SetupStep {
    Directory { mkdir: String },
    File { write: String, text: String },
    Link { link: String, to: String },
}

/// A row of `oracle/sweep/kinds.tsv`: a class of errors, and the pattern of kraftsim's message for it.
struct RefusalKind {
    name: String,
    pattern: Regex,
}

fn read_kinds() -> Vec<RefusalKind> {
    let table = fs::read_to_string(repository::root().join("oracle/sweep/kinds.tsv")).unwrap();
    let rows = table.lines().skip(1);
    let rows = rows.map(|row| row.split('\t').collect::<Vec<_>>());
    rows.filter(|row| row[2] != "-")
        .map(|row| RefusalKind {
            name: row[0].to_owned(),
            pattern: Regex::new(&format!("(?m){}", row[2])).unwrap(),
        })
        .collect()
}

/// Classifies an error message. Returns the name of the first matching kind, followed by the config keys that its pattern captured.
fn kind_of(kinds: &[RefusalKind], stderr: &str) -> String {
    // Long messages are wrapped.
    let stderr = &stderr
        .lines()
        .map(str::trim_start)
        .collect::<Vec<_>>()
        .join(" ");
    let mut matches = kinds
        .iter()
        .filter_map(|kind| Some((kind, kind.pattern.captures(stderr)?)));
    let Some((kind, captures)) = matches.next() else {
        return format!("? {stderr}");
    };
    let keys = captures.iter().skip(1).flatten();
    let keys = keys.map(|key| format!(" {}", key.as_str()));
    kind.name.clone() + &keys.collect::<String>()
}

/// Whether two results of [`kind_of`] match. kraftsim may report `node.id` where Kafka reports `broker.id`. An invalid-value error
/// for which Kafka reports no key matches any key.
fn is_same_refusal(kafka_kind: &str, kraftsim_kind: &str) -> bool {
    let kraftsim_kind = match kafka_kind {
        "value broker.id" => kraftsim_kind.replace("node.id", "broker.id"),
        _ => kraftsim_kind.to_owned(),
    };
    kafka_kind == kraftsim_kind || (kafka_kind == "value" && kraftsim_kind.starts_with("value "))
}

fn latin1(text: &str) -> Vec<u8> {
    let byte = |character: char| u8::try_from(character).unwrap_or(b'?');
    text.chars().map(byte).collect()
}

/// A temporary working directory with the files and symlinks that all cases share, and a `server.properties` next to it.
struct Sandbox {
    root: tempfile::TempDir,
}

impl Sandbox {
    fn new(case: &Case) -> Sandbox {
        let sandbox = Sandbox {
            root: tempfile::tempdir().unwrap(),
        };
        let work_dir = sandbox.work_dir();
        fs::create_dir(&work_dir).unwrap();
        let properties = latin1(&sandbox.expand_paths(&case.properties));
        fs::write(sandbox.config(), &properties).unwrap();
        fs::write(work_dir.join("server.properties"), &properties).unwrap();
        fs::write(work_dir.join("file"), "a file").unwrap();
        symlink("loop", work_dir.join("loop")).unwrap();
        symlink("nowhere", work_dir.join("dangling")).unwrap();
        fs::create_dir(work_dir.join("target")).unwrap();
        symlink("target", work_dir.join("link")).unwrap();
        for step in &case.before {
            // An earlier step may make this one impossible.
            let _ = sandbox.apply(step);
        }
        sandbox
    }

    fn apply(&self, step: &SetupStep) -> std::io::Result<()> {
        let work_dir = self.work_dir();
        match step {
            SetupStep::Directory { mkdir } => fs::create_dir_all(work_dir.join(mkdir)),
            SetupStep::Link { link, to } => symlink(to, work_dir.join(link)),
            SetupStep::File { write, text } => {
                let path = work_dir.join(write);
                path.parent().map_or(Ok(()), fs::create_dir_all)?;
                fs::write(path, latin1(&self.expand_paths(text)))
            }
        }
    }

    fn work_dir(&self) -> PathBuf {
        self.root.path().join("w")
    }

    fn config(&self) -> PathBuf {
        self.root.path().join("server.properties")
    }

    fn expand_paths(&self, text: &str) -> String {
        let (work_dir, config) = (self.work_dir(), self.config());
        text.replace("@W@", work_dir.to_str().unwrap())
            .replace("@C@", config.to_str().unwrap())
    }

    fn files(&self) -> BTreeMap<String, Vec<u8>> {
        let mut entries = BTreeMap::new();
        collect(&self.work_dir(), "", &mut entries);
        entries
    }
}

/// Collects files with their contents, directories with a `/` after the name, and links with their targets.
fn collect(folder: &Path, prefix: &str, entries: &mut BTreeMap<String, Vec<u8>>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = format!("{prefix}{}", path.file_name().unwrap().to_str().unwrap());
        if path.is_symlink() {
            let target = fs::read_link(&path).unwrap();
            entries.insert(name, format!("-> {}", target.display()).into_bytes());
        } else if path.is_dir() {
            let name = format!("{name}/");
            collect(&path, &name, entries);
            entries.insert(name, Vec::new());
        } else {
            entries.insert(name, fs::read(&path).unwrap());
        }
    }
}

fn compare(kinds: &[RefusalKind], release: &str, case: &Case) -> Result<(), String> {
    let sandbox = Sandbox::new(case);
    let before = sandbox.files();
    let mut args = vec!["format".to_owned()];
    let expand = |argument: &String| sandbox.expand_paths(argument);
    args.extend(case.args.iter().map(expand));
    args.extend(["--kafka".to_owned(), release.to_owned()]);
    args.extend(case.replay_options.iter().map(expand));
    let output = run_cli(&args);
    let printed = output.out + &output.err;
    if (output.code == 0) != (case.exit == 0) {
        return Err(format!(
            "exit {}, got {}: {printed}",
            case.exit, output.code
        ));
    }
    if let Some(kind) = &case.kind {
        let actual = kind_of(kinds, &output.err);
        if !is_same_refusal(kind, &actual) {
            return Err(format!("refused as {kind}, got {actual}: {printed}"));
        }
    }
    let mut expected = before;
    expected.retain(|name, _| !case.deleted_files.contains(name));
    let mut actual = sandbox.files();
    for (name, content) in &case.files {
        let content = content.as_ref().map(|text| STANDARD.decode(text).unwrap());
        // If the bytes depend on random numbers, any content is accepted.
        let content = content.or_else(|| actual.get(name).cloned());
        expected.insert(name.clone(), content.unwrap_or_default());
    }
    if expected == actual {
        return Ok(());
    }
    actual.retain(|name, content| expected.get(name) != Some(content));
    let names: Vec<&String> = actual.keys().collect();
    Err(format!("unexpected files or contents: {names:?}"))
}

#[test]
fn kraftsim_formats_and_refuses_as_the_releases_do() {
    let kinds = read_kinds();
    let folder = repository::root().join("tests/kafka-recordings/samples/format-sweep");
    let fixtures = files(&folder, "");
    assert_eq!(fixtures.len(), 6, "one file for each minor version");
    let mut cases = Vec::new();
    for path in &fixtures {
        let release = path.file_stem().unwrap().to_str().unwrap();
        let text = fs::read_to_string(path).unwrap();
        for line in text.lines() {
            cases.push((release, serde_json::from_str::<Case>(line).unwrap()));
        }
    }
    let (accepted, refused): (Vec<_>, Vec<_>) = cases.iter().partition(|(_, case)| case.exit == 0);
    assert!(
        accepted.len() >= 100 && refused.len() >= 300,
        "too few cases"
    );
    let differences: Vec<String> = tier::sample(60, &cases)
        .par_iter()
        .filter_map(|(release, case)| {
            let problem = compare(&kinds, release, case).err()?;
            Some(format!(
                "{release} seed {}: {problem}\n{}",
                case.seed, case.properties
            ))
        })
        .collect();
    assert!(differences.is_empty(), "{}", differences.join("\n"));
}
