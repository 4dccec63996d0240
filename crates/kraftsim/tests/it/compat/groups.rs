//! One test for each group of the commands that past releases recorded.

use std::collections::BTreeMap;
use std::fs;

use crate::compat::commands::{RecordedCommand, incompatibilities};
use crate::compat::corrections::GROUPED_FAILURES_COMMAND;
use crate::compat::files::Fixture;
use crate::compat::json;
use crate::compat::release::{RELEASES, Release};

/// The folder that past releases wrote below `failures`, named after the violated invariant and its message.
pub(crate) const FAILURE_DIR: &str = "BOOT-1-it-is-active-in-epoch-all-that-it-wrote-is-committed";

/// Reruns each release's recorded commands in `group`, and asserts that the output is compatible. Returns the releases that have the
/// group, each with the files that its commands left.
pub(crate) fn assert_compatible(group: &str) -> Vec<(&'static Release, Fixture)> {
    let mut results = Vec::new();
    for release in &RELEASES {
        let files = Fixture::extract(release);
        let mut records = RecordedCommand::load(&files);
        records.retain(|record| record.group == group);
        if records.is_empty() {
            assert!(
                results.is_empty() || release.is_incremental,
                "{} lacks the group {group}",
                release.name
            );
            continue;
        }
        let incompatibilities = incompatibilities(release, &files, records);
        assert!(
            incompatibilities.is_empty(),
            "{}:\n{}",
            release.name,
            incompatibilities.join("\n")
        );
        results.push((release, files));
    }
    assert!(!results.is_empty(), "no release has the group {group}");
    results
}

#[test]
fn run_keeps_its_results_and_json_keys() {
    assert_compatible("scenarios");
}

#[test]
fn upgrade_path_files_keep_their_meaning() {
    assert_compatible("paths");
}

#[test]
fn profile_files_give_the_same_runs() {
    assert_compatible("profiles");
}

#[test]
fn rule_sets_give_the_same_runs() {
    assert_compatible("rule-sets");
}

#[test]
fn upgrade_properties_give_the_same_runs() {
    assert_compatible("properties");
}

#[test]
fn collected_archives_give_the_same_verdicts_but_for_unverified_batches() {
    for (_, files) in assert_compatible("archives") {
        let verdict = || {
            let line =
                "diagnose --seeds 1 --on 4.4.0 host-1.tar.gz host-2.tar.gz host-3.tar.gz --json";
            let document =
                serde_json::from_slice::<serde_json::Value>(&files.run_once(line).stdout);
            document.unwrap_or_default()["verdict"].clone()
        };
        let whole = verdict();
        assert_eq!(whole["status"], "passed");
        assert_eq!(whole["metadata"]["state"], "kept");
        let unknown = whole["messages"]["unknown"].as_array().unwrap();
        assert!(
            unknown
                .iter()
                .all(|replica| replica["reason"] == "unverified-batches")
        );
        // Check that the verdict rests on the archives: with one node twice, a voter is missing.
        fs::copy(files.0.join("host-1.tar.gz"), files.0.join("host-2.tar.gz")).unwrap();
        assert_ne!(verdict()["metadata"]["state"], "kept");
    }
}

#[test]
fn a_resume_file_skips_its_seeds() {
    assert_compatible("resume");
}

#[test]
fn a_recording_replays_without_a_difference() {
    assert_compatible("recording");
}

#[test]
fn commands_keep_their_json_keys() {
    assert_compatible("json");
}

#[test]
fn live_recordings_replay_without_a_difference() {
    for (_, files) in assert_compatible("live") {
        // A replay that stopped early would find no difference either, so check that a wrong hash in the last step is detected.
        let text = files.read("live/1.jsonl");
        let (steps, _last_hash) = text.rsplit_once(',').unwrap();
        fs::write(files.0.join("live/1.jsonl"), format!("{steps},0]\n")).unwrap();
        assert_eq!(files.output("live --replay live/1.jsonl").0, Some(1));
    }
}

#[test]
fn an_old_coverage_file_accumulates_new_counts() {
    let counts = |files: &Fixture| -> BTreeMap<String, u64> {
        let text = files.read("coverage.tsv");
        let rows = text.lines().filter_map(|line| line.split_once('\t'));
        rows.map(|(count, key)| (key.to_owned(), count.parse().unwrap()))
            .collect()
    };
    for (release, files) in assert_compatible("coverage") {
        let (before, after) = (counts(&Fixture::extract(release)), counts(&files));
        assert!(before.iter().all(|(key, count)| after[key] >= *count));
        // Every seed heals the network once: the release ran three seeds, and this test adds two.
        assert_eq!((before["action\theal"], after["action\theal"]), (3, 5));
    }
}

#[test]
fn a_failure_folder_reproduces_and_keeps_its_layout() {
    for (_, files) in assert_compatible("failures") {
        files.run_once(GROUPED_FAILURES_COMMAND.0);
        // The name of the folder depends on the release.
        let [old, new] = ["failures", "new-failures"].map(|folder| {
            let mut entries = fs::read_dir(files.0.join(folder)).unwrap().flatten();
            let is_boot_1 = |name: &str| name.starts_with("BOOT-1");
            let entry = entries.find(|entry| entry.file_name().to_str().is_some_and(is_boot_1));
            entry.unwrap().path()
        });
        for file in fs::read_dir(&old).unwrap() {
            let new = new.join(file.unwrap().file_name());
            assert!(new.is_file(), "{}", new.display());
        }
        let [old, new] = [old, new]
            .map(|folder| json::flatten(&fs::read_to_string(folder.join("failure.json")).unwrap()));
        assert_eq!(json::missing_paths(&old, &new), [""; 0]);
    }
}

/// Checks that these tests can fail. Editing a fixture has the same effect as a regression in the code that parses it.
#[test]
fn an_edited_fixture_is_reported_as_incompatible() {
    let shrunk_file = format!("failures/{FAILURE_DIR}/shrunk.scenario");
    for (command, file, from, to) in [
        (
            "run written",
            "written/ending-1.scenario",
            "seed 1",
            "seed 2",
        ),
        (
            "restart.path",
            "simulations/upgrades/restart.path",
            "on 3.9.2",
            "on 4.0.2",
        ),
        (
            "restart.path",
            "simulations/upgrades/three-controllers/node-1/server.properties",
            "node.id=1",
            "node.id=7",
        ),
        (
            "--profile profiles/calm.toml",
            "profiles/calm.toml",
            "longest-pause",
            "max-delay",
        ),
        (
            "--failures resumed",
            "resumed/seeds-that-ran.txt",
            "1..3",
            "1..2",
        ),
        ("--coverage", "coverage.tsv", "\t", ","),
        ("run failures", &shrunk_file, "with KAFKA", "without KAFKA"),
        ("--recorded", "recording.json", "epoch 1", "epoch 9"),
    ] {
        // The unedited run comes first, to show that it is not taken for the edited one.
        for (replacement, is_compatible) in [(from, true), (to, false)] {
            let files = Fixture::extract(&RELEASES[0]);
            let text = files.read(file);
            assert!(text.contains(from), "{file}");
            fs::write(files.0.join(file), text.replace(from, replacement)).unwrap();
            let mut records = RecordedCommand::load(&files);
            records.retain(|record| record.line.contains(command));
            let found = incompatibilities(&RELEASES[0], &files, records);
            assert_eq!(found.is_empty(), is_compatible, "{file}: {found:?}");
        }
    }
}
