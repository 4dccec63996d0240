//! Tests the results of `exhaust` from a line, and the known bugs in `sweep` and `exhaust`.

use serde_json::{Value, json};

use super::entry_points::{ScenarioFile, run_json_command};

const ONE_VOTER: &str =
    "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrun until stable\n";
#[cfg(feature = "full-tests")]
const THREE_VOTERS: &str =
    "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n";
const ADD_USER: &str = "set-credential alice SCRAM-SHA-256";
const CHECK_USER: &str = "run until stable\nexpect scram-user alice\n";
/// 4.3.1 ignores the records that 4.4.0 has formatted.
const LOSES_USER: &str = "version 5\nenvironment ideal\ncontrollers 1\nformat all with 4.4.0 metadata-version 4.0-IV3 scram alice\nstart all on 4.3.1\n";
const BUG: &str = "formatted-by-4.4-for-an-older-server";

fn exhaust(text: &str, options: &str) -> (u8, Value) {
    ScenarioFile::new(text).run_json(&format!("exhaust --drops 0 {options}"))
}

/// Checks that the command of each outcome fails exactly if the outcome does.
fn assert_outcomes_repeat(report: &Value) {
    for outcome in report["outcomes"].as_array().unwrap() {
        let (status, _) = run_json_command(outcome["again"].as_str().unwrap());
        assert_eq!(
            status,
            u8::from(!outcome["failures"][0].is_null()),
            "{outcome}"
        );
    }
}

#[test]
fn a_settled_scenario_is_searched_from_its_last_change() {
    let file = ScenarioFile::new(&format!(
        "{ONE_VOTER}admin {ADD_USER}\ndescribe-quorum\n{CHECK_USER}"
    ));
    let (status, report) = file.run_json("exhaust --drops 0");
    assert_eq!(
        (
            status,
            json!([
                report["from_line"],
                report["verdict"],
                report["unacknowledged_paths"]
            ])
        ),
        (0, json!([7, "passed", 0]))
    );
    assert!(report["paths"].as_u64() > Some(3), "{report}");
    assert_outcomes_repeat(&report);
}

#[test]
fn what_depends_on_a_lost_response_is_not_judged() {
    let (status, report) = exhaust(&format!("{ONE_VOTER}{ADD_USER}\n{CHECK_USER}"), "");
    assert_eq!(
        (
            status,
            json!([report["unacknowledged_lines"], report["unjudged_lines"]])
        ),
        (0, json!([[7], [9]]))
    );
    // This line does not depend on the request.
    let text = format!("{ONE_VOTER}{ADD_USER}\n{CHECK_USER}expect epoch at-most 1\n");
    assert_eq!(exhaust(&text, "").0, 1);
}

#[test]
fn a_line_that_fails_after_a_fault_is_written_as_a_scenario() {
    let file = ScenarioFile::new(&format!(
        "{ONE_VOTER}admin {ADD_USER}\nexpect epoch at-most 1\n{CHECK_USER}"
    ));
    let written = file.folder.arg("found.scenario");
    let (status, report) = file.run_json(&format!(
        "exhaust --drops 0 --from-line 7 --write '{written}'"
    ));
    assert_eq!(
        (file.run_json("run").0, status, &report["verdict"]),
        (0, 1, &json!("failed"))
    );
    assert_eq!(run_json_command(&format!("kraftsim run '{written}'")).0, 1);
    assert_outcomes_repeat(&report);
}

#[test]
fn a_scenario_that_fails_by_itself_fails_the_search() {
    for lines in [
        "expect scram-user bob\n",
        "admin delete-topic unknown\n",
        "start 1\n",
    ] {
        let (status, report) = exhaust(
            &format!("{ONE_VOTER}admin {ADD_USER}\n{lines}"),
            "--from-line 7",
        );
        assert_eq!((status, &report["paths"]), (1, &json!(1)), "{lines}");
    }
}

#[test]
fn a_scenario_that_expects_a_violation_is_searched_from_its_last_change() {
    let text = format!("{LOSES_USER}run until stable\nexpect violation BOOT-4\n");
    let (status, report) = exhaust(&text, "--crashes 0");
    assert_eq!(
        (status, json!([report["from_line"], report["verdict"]])),
        (0, json!([5, "as-expected"]))
    );
}

#[test]
fn a_permitted_exit_violates_no_invariant() {
    let text = "version 5\nenvironment ideal\nrelease 3.9.2\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nroll to 4.0.1\n\
        admin upgrade-feature metadata.version 4.0-IV3\nrestart 2 on 3.9.2\n";
    let (status, report) = exhaust(text, "--crashes 0");
    assert_eq!(
        (status, &report["outcomes"][0]["failures"]),
        (1, &json!(["unexpected exit"]))
    );
}

#[test]
fn shrink_prints_a_document_if_nothing_fails() {
    let (status, report) = ScenarioFile::new(ONE_VOTER).run_json("shrink");
    assert_eq!(
        (
            status,
            json!([report["result"], report["violation"], report["is_given"]])
        ),
        (1, json!(["passed", null, true]))
    );
}

#[test]
fn shrink_says_whether_more_effort_could_help() {
    let file = ScenarioFile::new(&format!("{ONE_VOTER}expect scram-user bob\n"));
    for (command, expected) in [("shrink", false), ("shrink --effort 0", true)] {
        assert_eq!(
            file.run_json(command).1["effort_exhausted"],
            expected,
            "{command}"
        );
    }
}

#[test]
fn inserted_commands_do_not_shift_the_line_of_an_error() {
    let file = ScenarioFile::new(&format!("{ONE_VOTER}no such command\n"));
    let path = file.folder.arg("input.scenario");
    let output = kraftsim_tests::cli::run_cli(&["shrink", &path, "--insert", "6:run 1s; run 2s"]);
    output.assert_err(2, "input.scenario:7");
}

#[test]
fn a_line_without_a_command_is_bad_usage() {
    let text = format!("{ONE_VOTER}\n# A comment.\nrepeat 2\n  restart 1\nend\nrun until stable\n");
    assert_eq!(exhaust(&text, "--crashes 0 --from-line 9").0, 0);
    for line in ["0", "x", "7", "8", "10", "13", "99999999999999999999"] {
        assert_eq!(
            exhaust(&text, &format!("--from-line {line}")).0,
            2,
            "{line}"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_known_bug_has_one_result_whatever_is_accepted() {
    let whole = format!("{LOSES_USER}run until stable\n");
    let declared = whole.replace("controllers 1\n", &format!("controllers 1\naccept {BUG}\n"));
    let named = format!("--accept {}", BUG.to_uppercase());
    let cases = [
        (LOSES_USER, "exhaust --crashes 0", "", 1, "not-accepted"),
        (
            LOSES_USER,
            "exhaust --crashes 0",
            "--accept none",
            1,
            "not-accepted",
        ),
        (
            LOSES_USER,
            "exhaust --crashes 0",
            "--accept KAFKA-17333",
            1,
            "not-accepted",
        ),
        (
            LOSES_USER,
            "exhaust --crashes 0",
            "--accept all",
            0,
            "explicitly",
        ),
        (
            &whole,
            "exhaust --crashes 0 --from-line 5",
            "",
            1,
            "not-accepted",
        ),
        (&whole, "exhaust --crashes 0", &named, 0, "explicitly"),
        (&declared, "exhaust --crashes 0", "", 0, "explicitly"),
        (&whole, "sweep --only crashes", "", 1, "not-accepted"),
        (&declared, "sweep --only crashes", "", 0, "explicitly"),
    ];
    for (text, command, option, expected_status, acceptance) in cases {
        let (status, report) = ScenarioFile::new(text).run_json(&format!("{command} {option}"));
        let bug = &report["known_bugs_hit"][0];
        assert_eq!(
            (
                status,
                json!([report["result"], bug["name"], bug["acceptance"]])
            ),
            (expected_status, json!(["known-bug", BUG, acceptance])),
            "{command} {option}\n{text}"
        );
    }
    assert_eq!(exhaust(&whole, "").0, 1);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_search_goes_on_past_an_accepted_bug() {
    for (lines, options, id) in [
        ("", "", "BOOT-1"),
        ("run until stable\n", "--from-line 5", "LOG-1"),
    ] {
        let text = format!("{LOSES_USER}{lines}");
        let (status, report) = exhaust(&text, &format!("--accept all {options}"));
        assert_eq!(
            (status, &report["results"]["known-bug"]),
            (0, &report["paths"])
        );
        assert_eq!(
            exhaust(
                &format!("{text}expect epoch at-most 1\n"),
                &format!("--accept all {options}")
            )
            .0,
            1
        );
        // A sole voter that loses power loses committed records, for a bug that is not accepted.
        let options = format!("--accept {BUG} --crashes 0 --power-losses 1 {options}");
        let (status, report) = exhaust(&text, &options);
        assert_eq!((status, &report["verdict"]), (1, &json!("known-bug")));
        assert_eq!(report["counterexample"]["violation"]["id"], id, "{report}");
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn later_lines_do_not_fail_because_of_the_killed_node() {
    for lines in [
        format!("admin {ADD_USER}\nexpect scram-user alice\n"),
        format!(
            "admin {ADD_USER}\ncrash leader\nrun until stable\nstart old-leader\n{CHECK_USER}expect running all\n"
        ),
        "stop 3\nrun until stable\nexpect down 3\nexpect running 1 2\n".to_owned(),
        "repeat 2\n  restart leader\n  run until stable\n  expect running all\nend\n".to_owned(),
    ] {
        let (status, report) = exhaust(&format!("{THREE_VOTERS}{lines}"), "--from-line 7");
        assert_eq!(
            (status, &report["verdict"]),
            (0, &json!("passed")),
            "{lines}{report}"
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn a_search_from_a_line_finds_the_loss_of_an_acknowledged_change() {
    let sole_voter = THREE_VOTERS.replace("1 2 3", "1");
    let file = ScenarioFile::new(&format!("{sole_voter}admin {ADD_USER}\n{CHECK_USER}"));
    let written = file.folder.arg("found.scenario");
    let (status, report) = file.run_json(&format!(
        "exhaust --drops 0 --crashes 0 --power-losses 1 --from-line 7 --write '{written}'"
    ));
    assert_eq!((status, &report["verdict"]), (1, &json!("known-bug")));
    assert!(report["results"]["passed"].as_u64() > Some(1), "{report}");
    let (status, run) = run_json_command(&format!("kraftsim run '{written}'"));
    assert_eq!(status, 1);
    assert!(run.to_string().contains("COMMIT-BEFORE-SYNC"), "{run}");
}
