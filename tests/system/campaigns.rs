//! Tests `explore --shard`, which runs a part of a seed range, and `merge`, which combines the result files of such shards.
#![cfg(feature = "full-tests")]

use std::fs;

use campaign::shard::ShardFile;

use crate::support::{Workdir, assert_bad_input, assert_contains};

/// The command that the tests split into shards. Some of its seeds fail. In command lines, `@name` is a path in the `Workdir`.
const CAMPAIGN: &str = "explore --profile setup --with KAFKA-17868 --seeds 1..13";

fn run_shards() -> Workdir {
    let folder = Workdir::new();
    for index in 1..=3 {
        let output = folder.run(&format!("{CAMPAIGN} --shard {index}/3 --out @{index}"));
        assert!(
            output.code < 2 && output.out.contains("4 of 4 seeds ran"),
            "{output:?}"
        );
    }
    folder
}

#[test]
fn merged_shards_equal_an_unsharded_run() {
    let folder = run_shards();
    let results_of = |command: &str| {
        let output = folder.run(&format!(
            "{command} --json --effort 1 --failures @failures --coverage @reached"
        ));
        let failures = fs::read_dir(folder.join("failures")).unwrap();
        let mut failures: Vec<_> = failures
            .map(|entry| fs::read(entry.unwrap().path().join("shrunk.scenario")).unwrap())
            .collect();
        failures.sort();
        let coverage = fs::read(folder.join("reached")).unwrap();
        fs::remove_dir_all(folder.join("failures")).unwrap();
        fs::remove_file(folder.join("reached")).unwrap();
        (output.code, output.out, failures, coverage)
    };
    let merged = results_of("merge @3 @1 @2");
    assert!(merged.0 == 1 && !merged.2.is_empty(), "{}", merged.1);
    assert_eq!(merged, results_of(CAMPAIGN));
}

#[test]
fn missing_duplicate_and_foreign_shards_are_reported() {
    let folder = run_shards();
    folder.run(&format!(
        "{CAMPAIGN} --kafka 4.3.1 --shard 3/3 --out @other"
    ));
    let text = fs::read_to_string(folder.join("3")).unwrap();
    folder.write("torn", &text[..text.len() / 2]);
    let mut file: serde_json::Value = serde_json::from_str(&text).unwrap();
    file["summary"]["hashes"]["9"][0] = 1.into();
    folder.write("edited", file.to_string());
    serde_json::from_value::<ShardFile>(file)
        .unwrap()
        .write(&folder.join("build"))
        .unwrap();
    for (files, expected) in [
        ("@1 @3", "missing: shard 2/3"),
        ("@1 @2 @3 @2", "duplicate: shard 2/3"),
        ("@1 @2 @other", "foreign"),
        ("@1 @2 @build", "another build"),
        ("@1 @2 @torn", "torn"),
        ("@1 @2 @edited", "checksum"),
    ] {
        let output = folder.run(&format!("merge --no-failures {files}"));
        assert_bad_input(&output, files);
        assert_contains(&output.err, expected);
    }
}

#[test]
fn a_shard_never_overwrites_an_unrelated_file() {
    let folder = run_shards();
    folder.write("notes", "mine");
    for name in ["1", "notes"] {
        let before = fs::read(folder.join(name)).unwrap();
        let line = format!("{CAMPAIGN} --shard 2/3 --out @{name}");
        assert_eq!(folder.run(&line).code, 2);
        assert_eq!(fs::read(folder.join(name)).unwrap(), before);
    }
}
