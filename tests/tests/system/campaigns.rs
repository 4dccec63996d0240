//! Tests `explore --shard` and `merge`.

use std::fs;
use std::path::Path;

use campaign::shard::ShardFile;
use kraftsim_tests::cli::{CliOutput, run_cli};
use tempfile::TempDir;

/// The command that the tests split into shards. Some of its seeds fail.
const CAMPAIGN: &str = "explore --profile setup --with KAFKA-17868 --seeds 1..13";

/// Runs a command line in which `@` stands for the path of `folder`.
fn run(folder: &Path, line: &str) -> CliOutput {
    let args = line
        .split(' ')
        .map(|arg| arg.replace('@', &format!("{}/", folder.display())));
    run_cli(&args.collect::<Vec<_>>())
}

fn run_shards() -> TempDir {
    let folder = TempDir::new().unwrap();
    for index in 1..=3 {
        let output = run(
            folder.path(),
            &format!("{CAMPAIGN} --shard {index}/3 --out @{index}"),
        );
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
    let result = |command: &str| {
        let output = run(
            folder.path(),
            &format!("{command} --json --effort 1 --failures @failures --coverage @reached"),
        );
        let failures = fs::read_dir(folder.path().join("failures")).unwrap();
        let mut failures: Vec<_> = failures
            .map(|entry| fs::read(entry.unwrap().path().join("shrunk.scenario")).unwrap())
            .collect();
        failures.sort();
        let coverage = fs::read(folder.path().join("reached")).unwrap();
        fs::remove_dir_all(folder.path().join("failures")).unwrap();
        fs::remove_file(folder.path().join("reached")).unwrap();
        (output.code, output.out, failures, coverage)
    };
    let merged = result("merge @3 @1 @2");
    assert!(merged.0 == 1 && !merged.2.is_empty(), "{}", merged.1);
    assert_eq!(merged, result(CAMPAIGN));
}

#[test]
fn missing_duplicate_and_foreign_shards_are_reported() {
    let folder = run_shards();
    let dir = folder.path();
    run(
        dir,
        &format!("{CAMPAIGN} --kafka 4.3.1 --shard 3/3 --out @other"),
    );
    let text = fs::read_to_string(dir.join("3")).unwrap();
    fs::write(dir.join("torn"), &text[..text.len() / 2]).unwrap();
    let mut file: serde_json::Value = serde_json::from_str(&text).unwrap();
    file["summary"]["hashes"]["9"][0] = 1.into();
    fs::write(dir.join("edited"), file.to_string()).unwrap();
    serde_json::from_value::<ShardFile>(file)
        .unwrap()
        .write(&dir.join("build"))
        .unwrap();
    for (files, expected) in [
        ("@1 @3", "missing: shard 2/3"),
        ("@1 @2 @3 @2", "duplicate: shard 2/3"),
        ("@1 @2 @other", "foreign"),
        ("@1 @2 @build", "another build"),
        ("@1 @2 @torn", "torn"),
        ("@1 @2 @edited", "checksum"),
    ] {
        let output = run(dir, &format!("merge --no-failures {files}"));
        assert!(
            output.code == 2 && output.out.is_empty() && output.err.contains(expected),
            "{files}: {}",
            output.err
        );
    }
}

#[test]
fn a_shard_never_replaces_another_file() {
    let folder = run_shards();
    fs::write(folder.path().join("notes"), "mine").unwrap();
    for name in ["1", "notes"] {
        let before = fs::read(folder.path().join(name)).unwrap();
        let line = format!("{CAMPAIGN} --shard 2/3 --out @{name}");
        assert_eq!(run(folder.path(), &line).code, 2);
        assert_eq!(fs::read(folder.path().join(name)).unwrap(), before);
    }
}
