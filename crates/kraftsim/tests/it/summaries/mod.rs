//! Snapshots of a green and a red output of each command, in `tests/expected-output/cli/summaries`. `UPDATE_EXPECT=1` rewrites them.

mod clusters;
#[cfg(feature = "full-tests")]
mod explore;
#[cfg(feature = "full-tests")]
mod failed_lines;
#[cfg(feature = "full-tests")]
mod refusals;
mod scenarios;
#[cfg(feature = "full-tests")]
mod searches;
#[cfg(feature = "full-tests")]
mod tools;

use std::process::Command;

use crate::workdir::{PROGRAM, Workdir, repo_root};

/// Runs a command line in a pipe, and compares its output with the snapshot `name`. The full tier also runs it in a narrow terminal.
#[track_caller]
fn snapshot(dir: &Workdir, name: &str, arguments: &str, status: i32) {
    snapshot_masked(dir, name, arguments, status, str::to_owned);
}

/// Like [`snapshot`], in a new folder with the examples.
#[track_caller]
fn snapshot_alone(name: &str, arguments: &str, status: i32) {
    snapshot(&Workdir::with_examples(), name, arguments, status);
}

/// Like [`snapshot`]. `mask` replaces what differs from run to run, such as a wall-clock time.
#[track_caller]
pub(crate) fn snapshot_masked(
    dir: &Workdir,
    name: &str,
    arguments: &str,
    status: i32,
    mask: fn(&str) -> String,
) {
    let line = format!("exec '{PROGRAM}' {arguments} 2>&1");
    if cfg!(all(feature = "full-tests", target_os = "linux")) {
        // The command can write files, so it gets a copy of the folder.
        let copy = Workdir::new();
        copy.shell(&format!("cp -a '{}'/. .", dir.path().display()));
        let line = format!("stty cols 80 rows 24; exec '{PROGRAM}' {arguments} 2>/dev/null");
        let output = run(&copy, &["script", "-qec", &line, "/dev/null"], status);
        assert_fits(&output, 80);
    }
    let output = run(dir, &["sh", "-c", &line], status);
    assert_fits(&output, 100);
    let output = mask(&output.replace(&dir.path().display().to_string(), "<work>"));
    assert_snapshot(name, &format!("$ kraftsim {arguments}\n{output}"));
}

fn assert_snapshot(name: &str, text: &str) {
    let file = repo_root().join(format!("tests/expected-output/cli/summaries/{name}.txt"));
    expect_test::expect_file![file].assert_eq(text);
}

/// Masks each word that is a measured number, a time or a hash.
pub(crate) fn without_numbers(text: &str) -> String {
    let words = text.split_inclusive([' ', ',', ')', '\n']).map(|part| {
        let word = part.trim_end_matches([' ', ',', ')', '\n']);
        let is_hash = word.len() == 16 && word.bytes().all(|byte| byte.is_ascii_hexdigit());
        if is_hash || word == "?" || word.trim_end_matches('s').parse::<f64>().is_ok() {
            part.replacen(word, "#", 1)
        } else {
            part.to_owned()
        }
    });
    words.collect()
}

#[track_caller]
fn run(dir: &Workdir, words: &[&str], status: i32) -> String {
    let mut command = Command::new(words[0]);
    let command = command.args(&words[1..]).current_dir(dir.path());
    let output = command.env("NO_COLOR", "1").output().unwrap();
    let text = String::from_utf8(output.stdout).unwrap();
    assert_eq!(output.status.code(), Some(status), "{words:?}\n{text}");
    text
}

/// Only a command to paste or a single word, such as a path, may be wider, alone or after a label. So may the line of metadata
/// that `info` prints as Kafka does.
fn is_too_wide(line: &str, width: usize) -> bool {
    let line = line.trim_end();
    let content = line.trim_start();
    let content = content
        .split_once("  ")
        .map_or(content, |(_, rest)| rest.trim_start());
    let is_whole = |text: &str| {
        let starts = ["kraftsim ", "kafka-", "--accept ", "Found metadata: "];
        let is_quoted = text.starts_with('`') && text.rfind('`') >= text.rfind(' ');
        !text.contains(' ') || is_quoted || starts.iter().any(|start| text.starts_with(start))
    };
    line.chars().count() > width && !is_whole(content) && !is_whole(line.trim_start())
}

#[track_caller]
fn assert_fits(output: &str, width: usize) {
    let wide: Vec<&str> = output
        .lines()
        .filter(|line| is_too_wide(line, width))
        .collect();
    assert!(wide.is_empty(), "wider than {width}: {wide:#?}");
}

#[test]
fn only_commands_and_paths_may_be_too_wide() {
    assert!(is_too_wide("  cause  a sentence that is long", 20));
    assert!(is_too_wide("see `kraftsim explain` for more", 20));
    assert!(!is_too_wide(
        "  repeat  kraftsim run --seed 1 a.scenario",
        20
    ));
    assert!(!is_too_wide("  at:  /a/long/path/without/a/space", 20));
}
