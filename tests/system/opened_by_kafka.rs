//! Tests that real Kafka can start on the directories of three simulated controllers. `tests/kafka-recordings/opened-by-kafka/record` recorded the
//! results in `tests/kafka-recordings/samples/opened-by-kafka`. This test compares them with the current kraftsim.
//! In a fixture, `dumped` counts what Kafka's `DumpLogSegments` read from the simulated files.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::path::{Path, PathBuf};

use kraftsim::Exit;
use kraftsim_tests::agree::files_below;
use kraftsim_tests::checksum::sha256;
use kraftsim_tests::repository;
use kraftsim_tests::tier;
use rayon::prelude::*;
use serde_json::{Value, json};

use crate::support::{Workdir, json_fixtures, run_captured, text};

const RERECORD_HINT: &str = "real Kafka has not seen these bytes: let it open them, which needs Java, by \
     `cargo build --release -p kraftsim && tests/kafka-recordings/opened-by-kafka/record target/release/kraftsim --write`";

fn tests_dir() -> PathBuf {
    repository::root().join("tests/kafka-recordings")
}

fn fixtures() -> Vec<Value> {
    let fixtures = json_fixtures("opened-by-kafka");
    assert_eq!(fixtures.len(), 20, "four scenarios on five releases");
    fixtures
}

fn number(value: &Value) -> i64 {
    value.as_i64().unwrap()
}

/// Runs a scenario, and returns the size and SHA-256 of each resulting file, by node and file name.
fn simulated_file_hashes(
    scenario: &str,
    release: &str,
) -> BTreeMap<String, BTreeMap<String, String>> {
    let path = tests_dir().join(format!("opened-by-kafka/{scenario}.scenario"));
    let source = fs::read_to_string(path).unwrap();
    let lines = source.lines().map(|line| match line {
        line if line.starts_with("release ") => format!("release {release}\n"),
        line => format!("{line}\n"),
    });
    let folder = Workdir::new();
    let copy = folder.write(&format!("{scenario}.scenario"), lines.collect::<String>());
    let output_dir = folder.arg("kept");
    let (exit, out, _) = run_captured(&["run", &copy, "--kafka", release, "--keep", &output_dir]);
    assert_eq!(exit, Exit::Success, "{out}");

    let mut nodes: BTreeMap<String, BTreeMap<String, String>> = BTreeMap::new();
    for (name, path) in files_below(&Path::new(&output_dir).join(scenario)) {
        if let Some((node, name)) = name.split_once("/data/") {
            let bytes = fs::read(path).unwrap();
            let summary = format!("{} {}", bytes.len(), sha256(&bytes));
            nodes
                .entry(node.to_owned())
                .or_default()
                .insert(name.to_owned(), summary);
        }
    }
    nodes
}

#[test]
fn simulated_files_equal_those_that_real_kafka_opened() {
    tier::sample(3, fixtures()).par_iter().for_each(|fixture| {
        let (scenario, release) = (text(&fixture["scenario"]), text(&fixture["release"]));
        let nodes = simulated_file_hashes(scenario, release);
        let changed_files: Vec<String> = nodes
            .iter()
            .flat_map(|(node, files)| {
                files
                    .iter()
                    .map(move |(name, summary)| (node, name, summary))
            })
            .filter(|(node, name, summary)| fixture["simulated"][node][name] != **summary)
            .map(|(node, name, _)| format!("{node}/{name}"))
            .collect();
        assert!(
            changed_files.is_empty(),
            "{scenario} {release}: {changed_files:?}; {RERECORD_HINT}"
        );
        assert_eq!(
            fixture["simulated"],
            json!(nodes),
            "{scenario} {release}; {RERECORD_HINT}"
        );
    });
}

/// Each recorded restart must have elected a leader in a higher epoch, kept the existing batches and appended more. The restarts
/// are `together` (all nodes on real Kafka), `alone` (a single real voter) and `taken_back` (kraftsim on the files of real Kafka).
#[test]
fn real_kafka_continued_the_simulated_log() {
    for fixture in fixtures() {
        let name = format!("{} {}", fixture["scenario"], fixture["release"]);
        assert!(number(&fixture["dumped"]["batches"]) > 10, "{name}");
        let single_voter = ["static", "one-voter"].contains(&text(&fixture["scenario"]));
        assert_eq!(fixture.get("alone").is_some(), single_voter, "{name}");
        for continuation in ["together", "taken_back"]
            .into_iter()
            .chain(single_voter.then_some("alone"))
        {
            let recorded = &fixture[continuation];
            assert!(
                number(&recorded["epoch"]) > number(&recorded["epoch_before"]),
                "{name} {continuation}"
            );
            for key in ["kept_batches", "appended_batches"] {
                assert!(number(&recorded[key]) > 0, "{name} {continuation}: {key}");
            }
        }
        let (real, resimulated) = (&fixture["together"], &fixture["taken_back"]);
        assert!(
            number(&resimulated["epoch_before"]) >= number(&real["epoch"]),
            "{name}"
        );
    }
}

#[test]
fn the_scenarios_pass() {
    let folder = tests_dir().join("opened-by-kafka").display().to_string();
    let (exit, out, _) = run_captured(&["run", &folder]);
    assert_eq!(exit, Exit::Success, "{out}");
}

/// The table in `docs/generated/opened-by-kafka.md` must match the fixtures. `UPDATE_EXPECT=1` regenerates it.
#[test]
fn the_generated_table_matches_the_fixtures() {
    let mut table = String::from(
        "| scenario | release | equal files, batches, records | last simulated epoch | epoch of the real leader | batches kept \
         | single voter | kraftsim afterwards |\n|---|---|--:|--:|--:|--:|---|--:|\n",
    );
    for fixture in fixtures() {
        let (dumped, real) = (&fixture["dumped"], &fixture["together"]);
        let single_voter = match fixture.get("alone") {
            Some(recorded) => format!("epoch {}", recorded["epoch"]),
            None => String::new(),
        };
        let (scenario, release) = (text(&fixture["scenario"]), text(&fixture["release"]));
        writeln!(
            table,
            "| {scenario} | {release} | {}, {}, {} | {} | {} | {} | {single_voter} | epoch {} |",
            dumped["files"],
            dumped["batches"],
            dumped["records"],
            real["epoch_before"],
            real["epoch"],
            real["kept_batches"],
            fixture["taken_back"]["epoch"],
        )
        .unwrap();
    }
    let path = repository::root().join("docs/generated/opened-by-kafka.md");
    let page = fs::read_to_string(&path).unwrap();
    let (above, actual) = page.split_once("## Recorded results\n\n").unwrap();
    if std::env::var_os("UPDATE_EXPECT").is_some() {
        fs::write(&path, format!("{above}## Recorded results\n\n{table}")).unwrap();
        return;
    }
    assert_eq!(actual, table);
}

#[test]
fn the_keep_option_does_not_overwrite_files() {
    let folder = Workdir::new();
    let output_dir = folder.path().display().to_string();
    let scenario = tests_dir()
        .join("opened-by-kafka/dynamic.scenario")
        .display()
        .to_string();
    let run = || run_captured(&["run", &scenario, "--keep", &output_dir]).0;
    assert_eq!(run(), Exit::Success);
    let config = folder.write("dynamic/node-1/server.properties", "mine");
    assert_eq!(run(), Exit::BadInput);
    assert_eq!(fs::read_to_string(&config).unwrap(), "mine");
}
