//! Tests backward compatibility with the files, output and API of past kraftsim releases. The fixtures are frozen, which means
//! that they are never regenerated: see `tests/compat/README.md`.
#![cfg(all(unix, feature = "cli", feature = "mutants", feature = "proptest"))]

mod commands;
mod files;
mod flags;
mod json;
mod library;
mod release;
mod shards;
mod versions;

use std::collections::BTreeMap;
use std::fs;

use clap::CommandFactory as _;
use commands::{RecordedCommand, incompatibilities};
use files::{Fixture, read_frozen};
use kraftsim::cli::Cli;
use release::{RELEASES, Release};
use sha2::{Digest as _, Sha256};

/// The folder that past releases wrote below `failures`, named after the violated invariant and its message.
const FAILURE_DIR: &str = "BOOT-1-it-is-active-in-epoch-all-that-it-wrote-is-committed";
const SCENARIOS_0_SHA256: &str = "1924fff8813351500c60021e89529b055e231898d9bc87ca67850d54331beac0";

/// Reruns each release's recorded commands in `group`, and asserts that the output is compatible. Returns the releases that have the
/// group, each with the files that its commands left.
fn assert_compatible(group: &str) -> Vec<(&'static Release, Fixture)> {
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
fn the_frozen_files_are_unchanged() {
    let version_0 = ("scenarios-0.tar.xz".to_owned(), SCENARIOS_0_SHA256);
    for (name, sum) in RELEASES
        .iter()
        .flat_map(Release::frozen_files)
        .chain([version_0])
    {
        let digits: Vec<String> = Sha256::digest(read_frozen(&name))
            .iter()
            .map(|byte| format!("{byte:02x}"))
            .collect();
        assert_eq!(digits.concat(), sum, "restore {name}: it must never change");
    }
}

#[test]
fn scenarios_keep_their_output_and_hashes() {
    assert_compatible("scenarios");
}

#[test]
fn results_that_were_wrong_in_a_release_are_now_correct() {
    for release in &RELEASES {
        let files = Fixture::extract(release);
        for (line, corrections) in release.corrected_commands {
            let (_, text) = files.output(line);
            for correction in *corrections {
                assert!(text.contains(correction), "{text}");
            }
        }
        for (file, correction) in release.corrected_scenarios {
            let (status, text) = files.output(&format!("run {file}"));
            assert!(status == Some(1) && text.contains(correction), "{text}");
        }
    }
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
            let document = serde_json::from_slice::<serde_json::Value>(&files.run(line).stdout);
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
        files.run(release::GROUPED_FAILURES_COMMAND.0);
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

#[test]
fn commands_keep_their_flags() {
    for release in &RELEASES {
        let recorded_flags = Fixture::extract(release).read("flags.txt");
        assert!(release.is_incremental || recorded_flags.contains("run --json"));
        assert_eq!(
            flags::missing_flag_specs(&recorded_flags, Cli::command()),
            [""; 0]
        );
    }

    let recorded_flags = Fixture::extract(&RELEASES[0]).read("flags.txt");
    let missing_after = |change: fn(clap::Arg) -> clap::Arg| {
        flags::missing_flag_specs(
            &recorded_flags,
            Cli::command().mut_subcommand("bench", |bench| bench.mut_arg("times", change)),
        )
    };
    assert_eq!(
        missing_after(|arg| arg.default_value("2")),
        ["bench --times defaults to 1"]
    );
    assert!(missing_after(|arg| arg.long("repeat")).contains(&"bench --times with a value"));
    assert_eq!(
        missing_after(|arg| arg.long("repeat").alias("times")),
        [""; 0]
    );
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
        let files = Fixture::extract(&RELEASES[0]);
        let text = files.read(file);
        assert!(text.contains(from), "{file}");
        fs::write(files.0.join(file), text.replace(from, to)).unwrap();
        let mut records = RecordedCommand::load(&files);
        records.retain(|record| record.line.contains(command));
        assert!(
            !incompatibilities(&RELEASES[0], &files, records).is_empty(),
            "{file}"
        );
    }
}
