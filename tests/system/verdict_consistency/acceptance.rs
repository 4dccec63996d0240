//! Tests that `explore`, `matrix`, `shrink` and `step` give the result of `run`, whatever they accept.

use std::collections::BTreeSet;

use kraftsim::judge::RunResult;
use serde_json::{Value, json};

use super::entry_points::{ScenarioFile, run_json_command};
use crate::support::elements;

/// The known bug behind a disk that 4.4 has formatted for an older server.
const BUG: &str = "formatted-by-4.4-for-an-older-server";

/// State 3 of KIP-1170 on this server.
fn state_3(header: &str, server: &str) -> String {
    format!(
        "version 3\n{header}controllers 1\nformat 1 with 4.4.0 metadata-version 3.9-IV0\nstart 1 on {server}\nrun 1s\n"
    )
}

fn violations_with_causes(run: &Value) -> BTreeSet<String> {
    let describe = |violation: &Value| format!("{} {}", violation["id"], violation["known_bugs"]);
    elements(&run["violations"]).map(describe).collect()
}

fn explore(options: &str) -> (u8, Value) {
    run_json_command(&format!(
        "kraftsim explore --no-failures --jobs 1 {options}"
    ))
}

fn assert_matrix_agrees_with_run(server: &str, invariant: &str) {
    let (status, matrix) = run_json_command(&format!("kraftsim matrix --jobs 1 --kafka {server}"));
    let (_, run) = ScenarioFile::new(&state_3("", server)).run_json("run");
    let cell = elements(&matrix["states"])
        .find(|cell| cell["state"] == 3)
        .unwrap();
    assert_eq!(
        violations_with_causes(cell),
        violations_with_causes(&run["scenarios"][0])
    );
    assert_eq!((status, &cell["result"]), (1, &json!("known-bug")));
    assert_eq!(matrix["result"], "known-bug");
    let check = &matrix["checks"][invariant];
    assert_eq!(
        json!([check["result"], check["causes"]]),
        json!(["failed", [[BUG]]])
    );
    assert_eq!(matrix["known_bugs_hit"][0]["acceptance"], "not-accepted");
}

#[test]
fn matrix_reports_a_strict_property_as_run_does() {
    assert_matrix_agrees_with_run("4.3.1", "BOOT-4");
}

#[test]
#[cfg(feature = "full-tests")]
fn matrix_reports_what_run_hashes_omit() {
    assert_matrix_agrees_with_run("3.9.2", "SNAP-3");
}

#[test]
#[cfg(feature = "full-tests")]
fn accept_decides_only_the_status_of_matrix() {
    let matrix = |options: &str| run_json_command(&format!("kraftsim matrix --jobs 1 {options}"));
    for (accepted, expected) in [("none", 1), ("KAFKA-20839", 1), (BUG, 0), ("all", 0)] {
        let (status, matrix) = matrix(&format!("--kafka 4.2.1,4.3.1 --accept {accepted}"));
        assert_eq!((status, &matrix["result"]), (expected, &json!("known-bug")));
        // 4.2.1 refuses the disks of 4.3.1.
        assert_eq!(matrix["results"]["as-expected"], 2);
    }
    let rule = "--kafka 4.4.0 --rule bootstrap.zero_checkpoint=Discarded";
    for option in ["", "--accept all"] {
        let (status, matrix) = matrix(&format!("{rule} {option}"));
        assert_eq!((status, &matrix["result"]), (1, &json!("failed")));
    }
}

#[test]
fn a_seed_with_an_accepted_bug_has_not_passed() {
    let options = "--profile tiny --kafka 3.9.2";
    let (seed, _) =
        kraftsim_tests::bug_search::first_seed(options, |report| report["result"] == "known-bug");
    let seed = format!("{options} --seed {seed}");
    for (option, expected, acceptance) in [
        ("", 1, "not-accepted"),
        ("--accept all", 0, "explicitly"),
        ("--accept none", 1, "not-accepted"),
    ] {
        let (status, report) = explore(&format!("{seed} {option}"));
        assert_eq!((status, &report["result"]), (expected, &json!("known-bug")));
        assert_eq!(
            report["results"],
            json!({"passed": 0, "as-expected": 0, "no-verdict": 0, "known-bug": 1, "failed": 0})
        );
        assert_eq!(report["known_bugs_hit"][0]["acceptance"], acceptance);
        assert_eq!(
            report["passed_count"],
            1 - expected,
            "a released key keeps its value"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_seed_with_an_injected_bug_has_failed() {
    let (status, report) = explore(
        "--profile bootstrap --quorum dynamic --voters 3 --with KAFKA-16842 --seeds 1 --accept all",
    );
    assert_eq!((status, &report["result"]), (1, &json!("failed")));
    assert_eq!(report["failures"][0]["result"], "failed");
    assert_eq!(report["known_bugs_hit"][0]["acceptance"], "injected");
}

#[test]
#[cfg(feature = "full-tests")]
fn a_path_with_a_known_bug_has_that_result_whatever_is_accepted() {
    for (option, expected) in [("", 1), ("--accept all", 0)] {
        let line = format!("explore --to 4.4.0 --seeds 1 --no-failures --json {option}");
        let steps = ["--steps", crate::support::PATH_WITH_OLD_FIRST_LEVEL];
        let output =
            kraftsim_tests::cli::run_cli(&crate::support::split_args(line.trim_end(), &steps));
        let (status, report) = (output.code, output.json());
        assert_eq!((status, &report["result"]), (expected, &json!("known-bug")));
    }
}

#[test]
fn shrink_and_step_honour_what_is_accepted() {
    let declaration = format!("accept {BUG}\n");
    for (header, option, expected) in [
        ("", "", 0),
        ("", "--accept all", 1),
        (&declaration, "", 1),
        (&declaration, "--accept none", 0),
    ] {
        let file = ScenarioFile::new(&state_3(header, "4.3.1"));
        let (status, shrunk) = file.run_json(&format!("shrink --effort 0 {option}"));
        assert_eq!(status, expected, "{header}{option}");
        if status == 0 {
            assert_eq!(shrunk["result"], "known-bug");
            let (status, _) =
                ScenarioFile::new(shrunk["scenario"].as_str().unwrap()).run_json("run");
            assert_eq!(status, 1, "{shrunk}");
        }
        let source = files::scenarios::find_one(&file.folder.path().join("input.scenario"));
        let judgement = cli::tui::verdict(&source.unwrap()).unwrap();
        assert_eq!(
            (judgement.result(), judgement.passed()),
            (RunResult::KnownBug, !header.is_empty())
        );
    }
}

#[test]
fn shrink_keeps_a_failed_expectation_beside_an_accepted_bug() {
    let text = state_3("accept all\n", "4.3.1") + "run 1s\nexpect source zero-checkpoint\n";
    let (status, shrunk) = ScenarioFile::new(&text).run_json("shrink --effort 10000");
    assert_eq!((status, &shrunk["result"]), (0, &json!("failed")));
    assert!(shrunk["expectation"].is_string() && shrunk["violation"].is_null());
}
