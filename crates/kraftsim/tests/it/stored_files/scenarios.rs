//! Scenarios keep their runs.

use std::fs;

use super::{RELEASES, files_of};
use crate::workdir::{list, repo_root};

/// The default tier runs one in so many of the short scenarios.
const SAMPLE_STEP: usize = 20;
const MAX_SAMPLE_EVENTS: u64 = 2_000;

fn table(name: &str) -> Vec<Vec<String>> {
    let text = fs::read_to_string(repo_root().join("tests/stored-files").join(name)).unwrap();
    let lines = text.lines().filter(|line| !line.starts_with('#'));
    lines
        .map(|line| line.split('\t').map(str::to_owned).collect())
        .collect()
}

#[test]
fn scenarios_keep_their_events() {
    let mut runs = table("runs.tsv");
    if !cfg!(feature = "full-tests") {
        runs.retain(|row| row[2].parse::<u64>().unwrap() <= MAX_SAMPLE_EVENTS);
        runs = runs.into_iter().step_by(SAMPLE_STEP).collect();
    }
    let mut problems = Vec::new();
    for release in RELEASES {
        let rows: Vec<_> = runs.iter().filter(|row| row[0] == release).collect();
        let names: Vec<&str> = rows.iter().map(|row| &*row[1]).collect();
        let document = files_of(release).json(&format!("run {}", names.join(" ")));
        assert_eq!(list(&document["scenarios"]).len(), rows.len(), "{release}");
        for (row, run) in rows.iter().zip(list(&document["scenarios"])) {
            let found = [&run["events"], &run["simulated_us"]].map(ToString::to_string);
            if found != row[2..4] {
                problems.push(format!("{row:?}: {found:?}"));
            }
        }
    }
    assert!(problems.is_empty(), "{}", problems.join("\n"));
}
