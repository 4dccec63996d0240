//! `explain`, `inspect` and the other small commands.

use std::collections::BTreeSet;
use std::fs;

use itertools::Itertools as _;
use kraftsim::{Console, Exit, Style};
use serde_json::Value;

use super::{assert_fits, assert_snapshot, run, snapshot, snapshot_masked, without_numbers};
use crate::workdir::{PROGRAM, PROPERTIES, Workdir, assert_contains, repo_root};

const FORMAT: &str = "format -c 1.properties -t MkU3OEVBNTcwNTJENDM2Qg --kafka 4.3.1 --timestamp-ms 0 \
    --directory-id b8tRS7h4TJ2Vt43Dp85v2A";

#[test]
fn matrix() {
    let dir = Workdir::with_examples();
    snapshot(&dir, "matrix-green", "matrix --jobs 1 --kafka 4.4.0", 0);
    let line = "matrix --jobs 1 --kafka 4.3.1,4.4.0 --accept none";
    snapshot(&dir, "matrix-red", line, 1);
}

#[test]
fn explain() {
    let dir = Workdir::with_examples();
    snapshot(&dir, "explain-index", "explain", 0);
    snapshot(&dir, "explain-bug", "explain KAFKA-20839", 0);
    snapshot(&dir, "explain-command", "explain 'run until'", 0);
    let line = "explain 'UnsupportedVersionException: The current metadata version does not support SCRAM'";
    snapshot(&dir, "explain-message", line, 0);
    snapshot(&dir, "explain-unknown", "explain add-votr", 2);
}

#[test]
fn storage_commands_and_inspect() {
    let dir = Workdir::with_examples();
    dir.write("1.properties", PROPERTIES);
    snapshot(&dir, "info-red", "info -c 1.properties --kafka 4.3.1", 1);
    snapshot(&dir, "format-red", &format!("{FORMAT} --standalone"), 1);
    snapshot(&dir, "format-green", FORMAT, 0);
    snapshot(&dir, "info-green", "info -c 1.properties --kafka 4.3.1", 0);
    snapshot(&dir, "inspect-green", "inspect data --brief", 0);
    snapshot(&dir, "inspect-diff-green", "inspect data --diff data", 0);
    dir.shell("cp -r data other && sed s/node.id=1/node.id=2/ data/meta.properties > other/meta.properties");
    snapshot(&dir, "inspect-diff-red", "inspect data --diff other", 1);
    dir.shell("head -c 100 data/bootstrap.checkpoint > other/bootstrap.checkpoint");
    snapshot(&dir, "inspect-red", "inspect other --brief", 1);
    let line = "version-mapping --kafka 4.4.0 --release-version 9.9";
    snapshot(&dir, "version-mapping-red", line, 1);
    let line = "version-mapping --kafka 4.4.0";
    snapshot(&dir, "version-mapping-green", line, 0);
    let line = "feature-dependencies --kafka 4.4.0 --feature eligible.leader.replicas.version";
    snapshot(&dir, "feature-dependencies-green", &format!("{line}=1"), 0);
    snapshot(&dir, "feature-dependencies-red", &format!("{line}=9"), 1);
}

#[test]
fn bench() {
    let dir = Workdir::with_examples();
    let line = "bench activate3 --runs 1";
    snapshot_masked(&dir, "bench-green", line, 0, without_numbers);
    // A benchmark judges nothing, so only its arguments can be wrong.
    snapshot(&dir, "bench-red", "bench activate", 2);
}

#[test]
fn drive() {
    let dir = Workdir::with_examples();
    let election = r#"{"cmd":"init","nodes":[1,2,3],"clock":0}
{"cmd":"run","ms":3000}
"#;
    let two_lost_disks = r#"{"cmd":"crash","node":1}
{"cmd":"restart","node":2,"wipe":true}
{"cmd":"restart","node":3,"wipe":true}
{"cmd":"run","ms":4000}"#;
    for (name, faults) in [("drive-green", ""), ("drive-red", two_lost_disks)] {
        dir.write("schedule.jsonl", format!("{election}{faults}"));
        // The responses on standard output are data, and only the summary on standard error is compared.
        let line = format!("exec '{PROGRAM}' drive --kafka 4.4.0 <schedule.jsonl 2>&1 >/dev/null");
        let output = run(&dir, &["sh", "-c", &line], i32::from(!faults.is_empty()));
        assert_fits(&output, 100);
        assert_snapshot(name, &output);
    }
}

#[test]
fn each_help_fits_a_pipe_and_a_narrow_terminal() {
    let dir = Workdir::with_examples();
    let root = <cli::cli::Cli as clap::CommandFactory>::command();
    let names = root.get_subcommands().map(clap::Command::get_name);
    for arguments in names
        .map(|name| format!("{name} --help"))
        .chain(["--help-all".to_owned()])
    {
        let line = format!("exec '{PROGRAM}' {arguments}");
        assert_fits(&run(&dir, &["sh", "-c", &line], 0), 100);
        if cfg!(all(feature = "full-tests", target_os = "linux")) {
            let line = format!("stty cols 80 rows 24; {line}");
            let help = run(&dir, &["script", "-qec", &line, "/dev/null"], 0);
            // The synopsis is a command, which stays whole.
            assert_fits(&help.replace("Usage: ", ""), 80);
        }
    }
}

/// The output of `explain`; `None` if it does not know the query.
pub(super) fn explained(arguments: &[&str]) -> Option<String> {
    let (mut out, mut err) = (Vec::new(), Vec::new());
    let line = ["kraftsim", "explain"].iter().chain(arguments).copied();
    let exit = kraftsim::run(line, &mut Console::new(&mut out, &mut err, Style::Plain));
    (exit == Exit::Success).then(|| String::from_utf8(out).unwrap())
}

/// The text of each file at or below a path in `crates`, except for the files of tests.
pub(super) fn sources(path: &str) -> Vec<String> {
    let path = repo_root().join("crates").join(path);
    let Ok(entries) = fs::read_dir(&path) else {
        return vec![fs::read_to_string(path).unwrap()];
    };
    let entries = entries.map(Result::unwrap);
    let entries = entries.filter(|entry| !entry.file_name().to_string_lossy().contains("tests"));
    entries
        .flat_map(|entry| sources(entry.path().to_str().unwrap()))
        .collect()
}

fn source(path: &str) -> String {
    sources(path).concat()
}

#[test]
fn each_page_fits() {
    let index: Value = serde_json::from_str(&explained(&["--json"]).unwrap()).unwrap();
    let [lists, bugs] = [&index, &index["harms"]].map(|value| value.as_object().unwrap());
    let names = lists.values().filter_map(Value::as_array).flatten();
    let mut names: BTreeSet<&str> = names.filter_map(Value::as_str).collect();
    names.extend(bugs.keys().map(String::as_str));
    names.extend(["activation", "KIP-1170"]);
    for name in names {
        assert_fits(&explained(&[name]).expect(name), 100);
    }
    assert_fits(&explained(&["--verbose"]).unwrap(), 100);
    assert_fits(&explained(&["3.9.2", "4.4.0"]).unwrap(), 100);
}

#[test]
fn explain_knows_each_word_that_begins_a_command() {
    let code = source("scenario/src/verbs");
    let is_word = |text: &&str| {
        text.starts_with(char::is_lowercase)
            && text
                .bytes()
                .all(|byte| byte.is_ascii_lowercase() || byte == b'-')
    };
    let words: BTreeSet<&str> = code.split('"').filter(is_word).collect();
    let begins_command = |word: &&str| {
        scenario::parse_command(word)
            .err()
            .is_none_or(|problem| problem.span.start > 0)
    };
    let keywords: Vec<&str> = words.into_iter().filter(begins_command).collect();
    assert!(keywords.len() > 80, "{keywords:?}");
    let is_unknown =
        |word: &&str| !explained(&[word]).is_some_and(|page| page.contains("command: "));
    let words =
        keywords
            .into_iter()
            .chain(["try", "refused", "admin add-voter 4", "roll all to 4.4.0"]);
    assert_eq!(words.filter(is_unknown).collect::<Vec<_>>(), [""; 0]);
}

#[test]
fn explain_knows_each_error_code_of_the_model() {
    let code = [
        "raft/src",
        "quorum-controller/src",
        "protocol/src/controller.rs",
    ]
    .map(source)
    .concat();
    let is_name = |ch: char| ch.is_ascii_uppercase() || ch == '_';
    let used = code
        .split("Errors::")
        .skip(1)
        .filter_map(|rest| rest.split(|ch| !is_name(ch)).next());
    let table = source("protocol/src/message/errors.rs");
    let rows = table.lines().filter(|line| line.contains("Exception\","));
    let of_controller = rows.filter_map(|row| row.split_whitespace().next());
    let mut names: BTreeSet<&str> = used.chain(of_controller).collect();
    assert!(names.len() > 40, "{names:?}");
    names.retain(|name| !["", "NONE", "ALL"].contains(name) && explained(&[name]).is_none());
    assert_eq!(names, BTreeSet::new());
}

#[test]
fn explain_knows_the_message_of_each_typed_refusal() {
    let mut unknown = Vec::new();
    for (file, name) in [
        ("storage-tool/src/error.rs", "ValidationError"),
        ("storage-tool/src/scram.rs", "ScramError"),
        ("storage-tool/src/dynamic_voters.rs", "DynamicVotersError"),
        ("storage-tool/src/feature_queries.rs", "FeatureQueryError"),
        ("protocol/src/controller.rs", "RequestError"),
        ("quorum-controller/src/replica_placer.rs", "PlacementError"),
        ("quorum-controller/src/bootstrap.rs", "BootstrapError"),
        ("quorum-controller/src/activation.rs", "ActivationError"),
        ("config/src/server/error.rs", "ConfigError"),
        ("listener/src/raft_client.rs", "UpgradeError"),
        ("node/src/directories.rs", "DirectoryRefusal"),
    ] {
        let code = source(file);
        let (_, rest) = code.split_once(&format!("enum {name} {{")).unwrap();
        let variants = rest.split("\n}").next().unwrap().split("#[error(").skip(1);
        let formats = variants
            .filter_map(|variant| variant.trim_start().strip_prefix('"')?.split('"').next());
        // These have too few words of their own.
        let frames = [
            "{}",
            "unexpected: {0}",
            "{problem}: {remedy}",
            "{key} contains `{found}`: {expected}",
        ];
        for format in formats.filter(|format| !frames.contains(format)) {
            let mut words = format.split_whitespace().filter(|word| *word != "\\");
            let message = words.join(" ");
            unknown.extend(explained(&["--", &message]).is_none().then_some(message));
        }
    }
    assert_eq!(unknown, [""; 0]);
}

#[test]
fn the_message_decides_what_a_line_means() {
    for (line, part) in [
        (
            "UnsupportedVersionException: The current metadata version does not support SCRAM",
            "too old for SCRAM",
        ),
        (
            "controller.quorum.voters is not set on this controller, you must specify one of the following",
            "--standalone",
        ),
        (
            "Aborting add voter operation for 2 since it is lagging behind",
            "has not caught up",
        ),
        (
            "UnsupportedVersionException: a new message",
            "knows only the error code or the exception",
        ),
        (
            "ConfigException: the value is too long",
            "refuses a property",
        ),
    ] {
        assert_contains(&explained(&[line]).expect(line), part);
    }
}
