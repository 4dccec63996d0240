//! Tests that each standard JSON key and option value works beside the older name that it replaces.

use serde_json::Value;

use crate::command_line::testing::output;

fn document(line: &str, paths: &[&str]) -> Value {
    let args: Vec<&str> = line
        .split(' ')
        .chain(paths.iter().copied())
        .chain(["--json"])
        .collect();
    serde_json::from_str(&output(&args)).unwrap()
}

#[track_caller]
fn assert_alias(object: &Value, standard: &str, old: &str) {
    assert!(!object[standard].is_null(), "{standard}: {object}");
    assert_eq!(object[standard], object[old]);
}

#[test]
fn explain_keeps_its_legacy_keys() {
    assert_alias(&document("explain", &[]), "known_bugs", "quirks");
    assert_alias(&document("explain 4.0.0", &[]), "known_bugs", "quirks");
    assert_alias(&document("explain KAFKA-20839", &[]), "known_bug", "quirk");
}

#[test]
fn run_and_sweep_keep_their_legacy_keys() {
    let folder = tempfile::tempdir().unwrap();
    let file = folder.path().join("one.scenario");
    std::fs::write(
        &file,
        "controllers 1\nformat 1 standalone\nstart 1\nrun 2s\n",
    )
    .unwrap();
    let paths = [file.to_str().unwrap()];

    let run = document("run --jobs 1 --seeds 2", &paths);
    assert_alias(&run, "passed_count", "held");
    let scenario = &run["scenarios"][0];
    assert_eq!(scenario["passed"], scenario["verdict"] == "held");
    assert_alias(scenario, "seeds", "schedules");

    let repeated = document("run --seed 2", &paths);
    assert_eq!(repeated, document("run --schedule 2", &paths));
    assert_ne!(repeated["hash"], run["hash"]);

    let sweep = document("sweep --jobs 1", &paths);
    assert_alias(&sweep["endings"][0], "passed", "held");
    assert_eq!(sweep["endings"][0]["outcome"], "passed");
}

#[test]
fn explore_counts_seeds_and_outcomes() {
    let faults = document("explore --jobs 1 --seeds 1..3 --no-failures", &[]);
    assert_alias(&faults, "passed_count", "held");

    let upgrades = document("explore --jobs 1 --seeds 1..3 --profile upgrade", &[]);
    assert_alias(&upgrades, "as_requested", "as_asked");
    assert_alias(&upgrades, "outcomes", "endings");
    assert!(upgrades["outcomes"][0]["outcome"].is_string());
}

#[test]
fn a_failure_folder_is_recognised_under_its_legacy_name() {
    let folder = tempfile::tempdir().unwrap();
    let line = "explore --jobs 1 --seeds 1..4 --effort 0 --with MUTANT-BOOTSTRAP-LACKS-A-RECORD --failures";
    let explore = || document(line, &[folder.path().to_str().unwrap()])["distinct"][0].take();
    let first = explore();
    let text = |key: &str| first[key].as_str().unwrap().to_owned();
    assert!(text("folder").ends_with(&format!("/{}-{}", text("id"), text("symptom"))));

    let mut violation = campaign::ViolationRecord::default();
    (violation.id, violation.normalized_message) = (text("id"), text("place"));
    let stored = folder.path().join(super::long_folder_name(&violation));
    std::fs::rename(text("folder"), &stored).unwrap();
    let second = explore();
    assert_eq!(second["folder"].as_str(), stored.to_str());
    assert_eq!(second["existed"], true);
}

#[test]
fn a_legacy_folder_name_is_a_truncated_slug() {
    let message = "the voter set at offset # has # new members and lacks # of the one at offset #";
    let mut violation = campaign::ViolationRecord::default();
    (violation.id, violation.normalized_message) = ("Q-1".to_owned(), message.to_owned());
    assert_eq!(
        super::long_folder_name(&violation),
        "Q-1-the-voter-set-at-offset-has-new-members-and-lacks-of-the"
    );
}
