//! Tests the built-in examples, which must work without the repository, and the flags that several commands share.
#![cfg(feature = "full-tests")]

use kraftsim_tests::cli::{run_cli, run_line};
use serde_json::Value;

use crate::support::{assert_contains, assert_exit, split_args};

const SIMULATIONS: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../simulations");
const PATH_FILE: &str = concat!(
    env!("CARGO_MANIFEST_DIR"),
    "/../simulations/upgrades/restart.path"
);

fn stdout_of_success(line: &str) -> String {
    let output = run_line(line);
    assert_eq!(output.code, 0, "{line}: {}{}", output.out, output.err);
    output.out
}

#[test]
fn written_examples_work_in_any_folder_and_overwrite_nothing() {
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path().join("my ä\\demo").display().to_string();
    assert_eq!(run_cli(&["examples", "write", &dir]).code, 0);
    assert_eq!(run_cli(&["examples", "write", &dir]).code, 2);
    let listing: Value = serde_json::from_str(&stdout_of_success("examples --json")).unwrap();
    assert!(listing["examples"].as_array().unwrap().len() > 200);
    for example in listing["examples"].as_array().unwrap() {
        let text = std::fs::read_to_string(format!("{dir}/{}", example["name"].as_str().unwrap()))
            .unwrap();
        let reads_outside = |line: &str| !line.starts_with('#') && line.contains("../");
        assert!(!text.lines().any(reads_outside), "{example}");
    }
    let path = format!("{dir}/upgrades/restart.path");
    let args = split_args("rehearse --seeds 1 --require healthy --path", &[&path]);
    assert_eq!(run_cli(&args).code, 0);
    let config = format!("{dir}/upgrades/three-controllers/node-1/server.properties");
    assert_contains(
        &run_cli(&["info", "-c", &config, "--kafka", "3.9.2"]).out,
        "my ä",
    );
}

#[test]
fn examples_run_by_name_with_their_files() {
    let name = "activation/real-directory-cut-transaction";
    let by_name = stdout_of_success(&format!("examples run {name}"));
    let by_file = stdout_of_success(&format!("run {SIMULATIONS}/{name}.scenario"));
    assert_eq!(by_name.lines().last(), by_file.lines().last());
    assert_exit(
        "examples run kip-1170 --with MUTANT-BOOTSTRAP-LACKS-A-RECORD",
        1,
    );
    assert_contains(
        &run_line("examples run kip-117").err,
        "did you mean `kip-1170`?",
    );
    for invalid_args in ["run upgrades", "run tours --bless", "write x nothing"] {
        assert_exit(&format!("examples {invalid_args}"), 2);
    }
}

#[test]
fn a_seed_range_is_equivalent_to_a_first_seed_and_a_count() {
    let rehearse = |seeds| stdout_of_success(&format!("rehearse --path {PATH_FILE} {seeds}"));
    let expected = rehearse("--seed 5 --seeds 2");
    assert_eq!(rehearse("--seeds 5..7"), expected);
    assert_eq!(rehearse("--seeds=5..=6"), expected);
    assert_ne!(rehearse("--seeds 6..8"), expected);
    for invalid_args in ["7..7", "1..3 --seed 2", "a..b"] {
        assert_exit(
            &format!("rehearse --path {PATH_FILE} --seeds {invalid_args}"),
            2,
        );
    }
    let run = stdout_of_success(
        "examples run activation/real-directory-cut-transaction --seeds 4..7 --jobs 1",
    );
    assert!(run.contains("with 3 other seeds"), "{run}");
}

#[test]
fn diagnose_lists_the_ignored_steps_of_a_path_file() {
    let output = run_line(&format!(
        "diagnose --path {SIMULATIONS}/upgrades/to-4.4.path --seeds 1..3"
    ));
    assert_contains(&output.err, "roll, admin");
    assert_eq!(
        output.out,
        stdout_of_success(&format!("diagnose --path {PATH_FILE} --seeds 2"))
    );
}

#[test]
fn exploring_upgrade_paths_can_resume_and_records_coverage() {
    let folder = tempfile::tempdir().unwrap();
    let dir = folder.path().display();
    let explore = |seeds| {
        let out = stdout_of_success(&format!(
            "explore --from 4.3.1 --voters 1 --seeds {seeds} --accept all --json --resume --failures {dir} --coverage {dir}/reached"
        ));
        serde_json::from_str::<Value>(&out).unwrap()["ran"].clone()
    };
    assert_eq!([explore("1..3"), explore("1..4")], [2, 1]);
    let coverage = std::fs::read_to_string(format!("{dir}/reached")).unwrap();
    assert_contains(&coverage, "\tstep\tfirst start");
}

#[test]
fn an_injected_bug_also_fails_a_resumed_run_and_a_new_only_run() {
    let folder = tempfile::tempdir().unwrap();
    let explore =
        "explore --profile bootstrap --quorum dynamic --voters 3 --with KAFKA-16842 --seeds 1..2";
    let resume_command = format!(
        "{explore} --json --resume --effort 1 --failures {}",
        folder.path().display()
    );
    assert_exit(&resume_command, 1);
    let second_report: Value = serde_json::from_str(&run_line(&resume_command).out).unwrap();
    assert_eq!(
        (&second_report["ran"], &second_report["passed"]),
        (&0.into(), &false.into())
    );
    assert_eq!(second_report["failed_earlier"][0]["from"], 1);
    assert_exit(&format!("{explore} --new-only --no-failures"), 1);
}
