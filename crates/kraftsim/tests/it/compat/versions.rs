//! Tests that older file formats are migrated, and newer ones are refused.

use std::collections::BTreeSet;
use std::fs;
use std::path::Path;

use serde_json::Value;

use crate::compat::files::{Fixture, TESTS_DIR, decompress};
use crate::compat::groups::FAILURE_DIR;
use crate::compat::inputs::files_below;
use crate::compat::release::RELEASES;
use crate::compat::scenarios::{ScenarioFile, pins};
use crate::workdir::{Workdir, assert_contains};

/// Scenarios of version 0 whose expectations held only under the schedule that their seed produced in that version.
const TIMING_DEPENDENT: [&str; 3] = [
    "simulations/activation/crash-4-sync.scenario",
    "simulations/lived/l5-failover-3.9.2.scenario",
    "simulations/museum/KAFKA-15911.scenario",
];

/// Scenarios that version 0 passed although they violate an invariant.
const WRONGLY_PASSED: [(&str, &str); 2] = [
    // The leader keeps leading without a majority. That is the bug which the scenario injects, and which Kafka fixed in 3.7.
    (
        "simulations/museum/KAFKA-15489-planted.scenario",
        "violates LDR-4",
    ),
    // The leader commits without a majority of the voters in its log.
    (
        "simulations/museum/VOTERS-AFTER-TRUNCATION.scenario",
        "violates LOG-3",
    ),
];

/// The lines of a scenario, without those that a migration rewrites: the expected output (`|`), the version and the seed.
fn authored_lines(text: &str) -> Vec<&str> {
    let is_generated = |line: &str| {
        ["|", "version ", "seed "]
            .iter()
            .any(|start| line.trim_start().starts_with(start))
    };
    text.lines().filter(|line| !is_generated(line)).collect()
}

/// The scenarios of format version 0, with the recordings that some of them load.
fn extract_version_0() -> Fixture {
    let files = Fixture(Workdir::new());
    files.unpack(&decompress("scenarios-0.tar.xz"));
    std::os::unix::fs::symlink(TESTS_DIR, files.0.join("tests")).unwrap();
    files
}

/// Deletes the scenarios that 0.1.0 shipped with the same commands, and returns their number. Both are read as version 1, and a
/// migration only renews the transcript, so it would write a file that `scenarios.rs` checks.
fn remove_pinned_scenarios(files: &Fixture) -> usize {
    let released = Fixture::extract(&RELEASES[0]);
    let pins = pins(&RELEASES[0], &released, |_| true);
    let mut paths = files_below(files.0.path(), Path::new("simulations"));
    paths.retain(|path| {
        path.extension() == Some("scenario".as_ref()) && {
            let old = ScenarioFile::read(files, path.to_str().unwrap());
            pins.iter().any(|pin| pin.text.does_the_same_as(&old))
        }
    });
    for path in &paths {
        fs::remove_file(files.0.path().join(path)).unwrap();
    }
    paths.len()
}

#[test]
fn scenarios_of_version_0_pass_after_migration() {
    let (old, new) = (extract_version_0(), extract_version_0());
    let pinned_count = remove_pinned_scenarios(&new);
    let files_with_status = |text: &str, prefix: &str| -> BTreeSet<String> {
        let names = text.lines().filter_map(|line| line.strip_prefix(prefix));
        names.map(str::to_owned).collect()
    };
    let violating_files = WRONGLY_PASSED.map(|(name, _)| name);
    let (status, output) = new.output("migrate simulations");
    assert_eq!(status, Some(1), "{output}");
    let unmigrated = files_with_status(&output, "not migrated: ");
    let expected = TIMING_DEPENDENT.into_iter().chain(violating_files);
    assert_eq!(unmigrated, expected.map(str::to_owned).collect());
    for name in &unmigrated {
        assert_eq!(old.read(name), new.read(name));
    }

    let (_, output) = new.output(&format!(
        "migrate --reseed {} {}",
        TIMING_DEPENDENT.join(" "),
        violating_files.join(" ")
    ));
    assert_eq!(
        files_with_status(&output, "not migrated: "),
        violating_files.map(str::to_owned).into()
    );
    for (_, violation) in WRONGLY_PASSED {
        assert_contains(&output, violation);
    }

    let results: Value = serde_json::from_slice(&new.run("run --json simulations").stdout).unwrap();
    let results = results["scenarios"].as_array().unwrap();
    assert_eq!(pinned_count + results.len(), 153);
    // More than the exceptions must be left, or no ordinary migration is tested.
    assert!(results.len() >= 10);
    for result in results {
        let name = result["file"].as_str().unwrap();
        let passed = result["verdict"] == "held";
        assert_eq!(passed, !violating_files.contains(&name), "{name}");
        assert_eq!(
            authored_lines(&old.read(name)),
            authored_lines(&new.read(name)),
            "{name}"
        );
    }
}

#[test]
fn a_transcript_mismatch_is_reported_differently_from_a_failed_expectation() {
    let files = Fixture::extract(&RELEASES[0]);
    let only_transcript_differs = |last_line: &str| {
        let scenario = format!("controllers 1\nformat 1\n| other\n{last_line}");
        files.0.write("a.scenario", &scenario);
        let (status, text) = files.output("run a.scenario");
        assert_eq!(status, Some(1));
        text.contains("only the transcript differs")
    };
    assert!(only_transcript_differs("expect down 1\n"));
    assert!(!only_transcript_differs("expect active\n"));
}

#[test]
fn a_file_of_a_newer_version_is_refused_and_unchanged() {
    let failure = format!("failures/{FAILURE_DIR}/failure.json");
    for (file, line) in [
        ("small.scenario", "run --bless small.scenario"),
        ("small.scenario", "migrate small.scenario"),
        (
            "simulations/upgrades/restart.path",
            "rehearse --path simulations/upgrades/restart.path",
        ),
        (
            "profiles/tiny.toml",
            "explore --kafka 4.4.0 --seeds 1 --profile profiles/tiny.toml",
        ),
        (
            "coverage.tsv",
            "explore --profile bootstrap --kafka 4.4.0 --seeds 9 --coverage coverage.tsv",
        ),
        (
            "resumed/seeds-that-ran.txt",
            "explore --profile tiny --kafka 4.4.0 --seeds 9 --resume --failures resumed",
        ),
        (
            &failure,
            "explore --profile bootstrap --kafka 4.4.0 --with KAFKA-20839 --seeds 448 --effort 1",
        ),
        (
            "recording.json",
            "replay simulations/museum/KAFKA-20839.scenario --recorded recording.json",
        ),
    ] {
        let files = Fixture::extract(&RELEASES[0]);
        let old = files.read(file);
        let version = if file == "small.scenario" { 5 } else { 2 };
        let newer_text = match file.rsplit('.').next() {
            Some("json") => old.replacen('{', "{\"version\": 2,", 1),
            Some("toml") => format!("version = 2\n{old}"),
            _ => format!("version {version}\n{old}"),
        };
        files.0.write(file, &newer_text);
        let (status, text) = files.output(line);
        assert_eq!(status, Some(2), "{line}: {text}");
        assert_contains(&text, &format!("version {version}"));
        assert_contains(&text, "newer kraftsim");
        assert_eq!(files.read(file), newer_text);
    }
}
