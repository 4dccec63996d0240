//! Runs all scenarios in `simulations/`. Each must pass, print its expected output, be deterministic, and cite its source.

use std::path::{Path, PathBuf};

use kraftsim::Exit;
use kraftsim_tests::repository;
use kraftsim_tests::tier::{self, by_tier};
use rayon::prelude::*;
use serde_json::Value;

use crate::support::run_captured;

/// The folders and scenarios that the default tier leaves out, one in each line.
const LONG_SCENARIOS: &str = include_str!("../scenarios/long-scenarios.txt");
/// The most events that a scenario of the default tier may have. That tier is not optimised.
const MAX_SHORT_EVENTS: u64 = 4_000;

fn scenarios() -> Vec<PathBuf> {
    let paths = repository::files(&repository::root().join("simulations"), &[".scenario"]);
    assert!(
        paths.len() > 50,
        "simulations/ holds only {} scenarios",
        paths.len()
    );
    paths
}

fn is_long(path: &Path) -> bool {
    let folder = repository::root().join("simulations");
    let mut names = LONG_SCENARIOS.lines();
    names.any(|name| path.starts_with(folder.join(name)))
}

/// The default tier runs the scenarios about activation, and every eighth of the other short ones.
fn is_in_default_tier(index: usize, path: &Path) -> bool {
    let is_in = |folder| path.parent().unwrap().ends_with(folder);
    !is_long(path) && (is_in("kip-1170") || is_in("activation") || index.is_multiple_of(8))
}

/// Runs `kraftsim run --json` on a scenario. Returns the exit status and the scenario's entry in the JSON output.
fn run(path: &Path, options: &[&str]) -> (Exit, Value) {
    let path = path.display().to_string();
    let (exit, out, stderr) = run_captured(&[&["run", "--json", &path], options].concat());
    let document: Value = serde_json::from_str(&out).unwrap_or_else(|_| panic!("{path}: {stderr}"));
    (exit, document["scenarios"][0].clone())
}

/// `--wire on` serializes each message in Kafka's wire format. That must not change a run.
#[test]
fn every_scenario_passes_with_and_without_encoded_messages() {
    let check_scenario = |(index, path): (usize, &PathBuf)| {
        let (exit, encoded_run) = run(path, &["--wire", "on"]);
        let name = path.display();
        if exit != Exit::Success {
            return Some(format!("{name} fails: {encoded_run:#}"));
        }
        if !is_long(path) && encoded_run["events"].as_u64().unwrap() > MAX_SHORT_EVENTS {
            return Some(format!("add {name} to tests/scenarios/long-scenarios.txt"));
        }
        let compare_without_encoding = index.is_multiple_of(by_tier(16, 4, 1));
        (compare_without_encoding && encoded_run != run(path, &["--wire", "off"]).1)
            .then(|| format!("{name} changes when messages are encoded"))
    };
    let errors: Vec<String> = scenarios()
        .par_iter()
        .enumerate()
        .filter(|(index, path)| !tier::IS_DEFAULT || is_in_default_tier(*index, path))
        .filter_map(check_scenario)
        .collect();
    assert!(errors.is_empty(), "{}", errors.join("\n"));
}

#[test]
fn every_scenario_has_a_description_a_source_and_a_title() {
    for path in scenarios() {
        let name = path.display();
        let text = std::fs::read_to_string(&path).unwrap();
        let comment: Vec<&str> = text
            .lines()
            .take_while(|line| line.starts_with('#'))
            .collect();
        assert!(
            comment.len() > 1,
            "{name}: the first lines say in plain words what it shows"
        );
        assert!(text.contains("# Source: "), "{name}: no source");
        assert!(text.contains("\ntitle \""), "{name}: no title");
        for case in text.split("tests/kafka-recordings/restarts/").skip(1) {
            let end = case.find(|c: char| !(c.is_alphanumeric() || "-.".contains(c)));
            let case = case[..end.unwrap_or(case.len())].trim_end_matches(['.', '-']);
            assert!(
                repository::golden().join(case).is_dir(),
                "{name}: no recorded case {case}"
            );
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_known_bug_reproduces_only_on_affected_releases() {
    let scenario = repository::root().join("simulations/museum/KAFKA-20839.scenario");
    for (options, expected_exit) in [
        (&["--kafka", "3.9.1"][..], Exit::Success),
        (&["--kafka", "4.0.0"], Exit::Success),
        (&["--kafka", "4.0.2"], Exit::Success),
        (&["--kafka", "4.1.2"], Exit::Failed),
        (&["--kafka", "4.4.0"], Exit::Failed),
        (
            &["--kafka", "4.4.0", "--with", "KAFKA-20839"],
            Exit::Success,
        ),
        (&["--without", "KAFKA-20839"], Exit::Failed),
    ] {
        let (exit, document) = run(&scenario, options);
        assert_eq!(exit, expected_exit, "{options:?}: {document:#}");
    }
}

/// KIP-1170 lists five states (0 to 4) of a formatted directory. In each, the bootstrap records must come from the expected source.
#[test]
fn bootstrap_sources_match_the_table_in_kip_1170() {
    let (default, legacy, zero) = ("default", "legacy-file", "zero-checkpoint");
    for kind in ["static", "dynamic"] {
        for (release, sources) in [
            ("4.3.1", [default, legacy, legacy, default, legacy]),
            ("4.4.0", [default, legacy, legacy, zero, zero]),
            ("kip-1170", [default, legacy, legacy, zero, zero]),
        ] {
            for (state, source) in sources.into_iter().enumerate() {
                // A dynamic quorum does not activate in states 0 and 1.
                let source = (kind == "static" || state >= 2).then_some(source);
                let name =
                    format!("simulations/kip-1170/state-{state}-{kind}-on-{release}.scenario");
                let (_, document) = run(&repository::root().join(&name), &[]);
                assert_eq!(
                    document["activations"][0]["bootstrap_source"].as_str(),
                    source,
                    "{name}"
                );
            }
        }
    }
}
