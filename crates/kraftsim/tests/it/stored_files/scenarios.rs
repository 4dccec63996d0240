//! Scenarios keep their runs.

use std::collections::BTreeSet;

use serde_json::Value;

use super::{RELEASES, files_of};
use crate::workdir::{list, repo_file, repo_root};

/// The default tier runs one in so many of the short scenarios.
const SAMPLE_STEP: usize = 20;
const MAX_SAMPLE_EVENTS: u64 = 2_000;

fn table(name: &str) -> Vec<Vec<String>> {
    let text = repo_file(&format!("tests/inputs/stored-files/{name}"));
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines
        .map(|line| line.split('\t').map(str::to_owned).collect())
        .collect()
}

/// How a run differs from its row of `runs.tsv`, in the words of `changes.tsv`; empty if it does not.
fn change(row: &[String], run: &Value) -> String {
    let mut parts = BTreeSet::new();
    if [&run["events"], &run["simulated_us"]].map(ToString::to_string) != row[2..4] {
        parts.insert("events");
    }
    if !list(&run["mismatches"]).is_empty() {
        parts.insert("transcript");
    }
    match (row[4] == "passed", run["passed"] == true) {
        (true, false) if run["result"].is_null() => _ = parts.insert("no-verdict"),
        (true, false) => {
            let violations = list(&run["violations"]).iter();
            let unexpected = violations.filter(|violation| violation["expected"] == false);
            parts.extend(unexpected.filter_map(|violation| violation["id"].as_str()));
            parts.insert("fails");
        }
        (false, true) => _ = parts.insert("passes"),
        _ => {}
    }
    Vec::from_iter(parts).join(" ")
}

#[test]
#[cfg(feature = "full-tests")]
fn scenarios_keep_their_events_transcripts_and_verdicts() {
    let (mut runs, changes) = (table("runs.tsv"), table("changes.tsv"));
    if !cfg!(feature = "full-tests") {
        runs.retain(|row| row[2].parse::<u64>().unwrap() <= MAX_SAMPLE_EVENTS);
        runs = runs.into_iter().step_by(SAMPLE_STEP).collect();
    }
    let mut problems = Vec::new();
    for release in RELEASES {
        let rows: Vec<_> = runs.iter().filter(|row| row[0] == release).collect();
        let names: Vec<&str> = rows.iter().map(|row| &*row[1]).collect();
        let files = files_of(release);
        let document = files.json(&format!("run {}", names.join(" ")));
        assert_eq!(list(&document["scenarios"]).len(), rows.len(), "{release}");
        for (row, run) in rows.iter().zip(list(&document["scenarios"])) {
            let is_of_row = |entry: &&Vec<String>| {
                entry[0].split(' ').any(|name| name == release) && entry[1] == row[1]
            };
            let entry = changes.iter().find(is_of_row);
            let (listed, reason) = entry.map_or(("", ""), |entry| (&entry[2], &entry[3]));
            let found = change(row, run);
            if found != listed {
                problems.push(format!(
                    "{release}\t{}\t{found}\t(listed: {listed})",
                    row[1]
                ));
            }
            // A file without a `version` line can be read as current. The line must then restore its run.
            let text = files.read(&row[1]);
            let has_version = text.lines().any(|line| line.starts_with("version "));
            if found.contains("events") && !has_version && !reason.contains("KAFKA-21629") {
                files.write(&row[1], format!("version 1\n{text}"));
                if change(row, &files.run_result(&row[1])).contains("events") {
                    problems.push(format!("`version 1` does not restore {row:?}"));
                }
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}

#[test]
fn each_kind_of_change_is_noticed() {
    let (files, runs) = (files_of("0.1.0"), table("runs.tsv"));
    let name = "simulations/activation/format-3.9-start-newer.scenario";
    let row = runs.iter().find(|row| row[1] == name).unwrap();
    let text = format!("version 1\n{}", files.read(name));
    for (edited, expected) in [
        (text.clone(), ""),
        (format!("{text}run 1ms\n"), "events"),
        (
            format!("{text}expect active\n| other\n"),
            "fails transcript",
        ),
    ] {
        files.write(name, edited);
        assert_eq!(change(row, &files.run_result(name)), expected);
    }
}

#[test]
fn migrate_accepts_a_stopped_check_on_request() {
    let files = files_of("0.1.3");
    let name = "simulations/museum/PARTIAL-BOOTSTRAP.scenario";
    for (option, status) in [("", 2), ("--expect-violations", 0)] {
        files.run_ok(&format!("migrate {option} {name}"));
        files.expect(&format!("run {name}"), status, &[]);
    }
}

/// Their seeds had other runs, so their events are not compared.
#[test]
#[cfg(feature = "full-tests")]
fn scenarios_of_version_0_pass_after_migration() {
    let files = crate::workdir::Workdir::new();
    super::unpack("scenarios-0", &files);
    // The scenarios read the recordings at the place where that release had them.
    std::fs::create_dir(files.join("tests")).unwrap();
    for (old, new) in [("lived", "histories"), ("golden", "restarts")] {
        let recordings = repo_root().join("tests/kafka-recordings").join(new);
        std::os::unix::fs::symlink(recordings, files.join("tests").join(old)).unwrap();
    }
    files.run_ok("migrate --reseed simulations");
    let document = files.json("run simulations");
    let runs = list(&document["scenarios"]);
    assert_eq!(runs.len(), 153);
    let failed = runs.iter().filter(|run| run["passed"] == false);
    let failed: BTreeSet<_> = failed.map(|run| run["file"].as_str().unwrap()).collect();
    let changes = table("changes.tsv");
    let listed = changes
        .iter()
        .filter(|entry| entry[0].split(' ').any(|name| name == "0"));
    assert_eq!(failed, listed.map(|entry| &*entry[1]).collect());
}
