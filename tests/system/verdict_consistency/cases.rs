//! Tests the verdicts of hand-written scenarios. `version N` selects the version of the scenario language.
#![cfg(feature = "full-tests")]

use invariants::{ExitJustification, StrictProperty};
use kraftsim::judge::{CheckResult, NotChecked};
use kraftsim_tests::cli::run_cli;
use serde_json::{Value, json};

use super::entry_points::{ScenarioFile, run_json_command};

const THREE_VOTERS: &str = "controllers 1 2 3\nformat all\nstart all\nrun until quiet within 10s\n";
const ROLLBACK: &str = "upgrade 3 to 4.0.2\nrun 5s\n"; // Node 3 exits: 4.0.2 is too old for the cluster.
const SOLE_VOTER: &str = "controllers 1\nstart-time 0s\nrelease 3.9.2\nset metadata.max.idle.interval.ms 0\nformat 1\nstart 1\nrun 5s\n";

/// Returns [passed runs, failed runs] from the JSON output of `sweep`, whose `endings` groups the runs by outcome.
fn run_counts(sweep: &Value) -> [u64; 2] {
    [false, true].map(|failed| {
        let rows = sweep["endings"].as_array().unwrap().iter();
        rows.filter(|row| row["failed"] == failed)
            .map(|row| row["runs"].as_u64().unwrap())
            .sum()
    })
}

#[test]
fn an_unexpected_exit_fails_in_every_version() {
    for header in ["version 2", "version 5\nenvironment ideal"] {
        let file = ScenarioFile::new(&format!("{header}\n{THREE_VOTERS}{ROLLBACK}"));
        assert_eq!(file.run_json("run").0, 1, "{header}");
    }
    let text = format!("version 5\nenvironment ideal\n{THREE_VOTERS}{ROLLBACK}");
    assert!(!ScenarioFile::new(&text).cross_checked_verdict().passed());
}

#[test]
fn an_exit_that_exit_1_permits_fails_with_its_reason_and_violates_nothing() {
    let file = ScenarioFile::new(&format!(
        "version 5\nenvironment ideal\nrelease 3.9.2\n{THREE_VOTERS}roll to 4.0.1\nadmin upgrade-feature metadata.version 4.0-IV3\nrestart 2 on 3.9.2\nrun 5s\n"
    ));
    let judgement = file.cross_checked_verdict();
    let exit = &judgement.first_failure().unwrap().violation;
    assert_eq!(
        exit.breach.exit_justification(),
        Some(ExitJustification::UnsupportedLevel)
    );
    assert_eq!(exit.statement, StrictProperty::NoExit.definition().1);
    assert!(matches!(
        judgement.checks().result("EXIT-1"),
        CheckResult::Passed { .. }
    ));
    let path = file.folder.path().join("input.scenario");
    for command in [&["run"][..], &["shrink", "--effort", "0"]] {
        let output = run_cli(&[command, &[path.to_str().unwrap()]].concat());
        let text = output.out + &output.err;
        assert!(
            text.contains("unexpected exit") && text.contains("rollback"),
            "{text}"
        );
        assert!(
            !text.contains("EXIT-1") && !text.contains("no known bug"),
            "{text}"
        );
    }
}

#[test]
fn a_refusal_that_kafka_documents_fails_with_its_reason() {
    let migration = "format all\nstart all\nrun 1s\nset zookeeper.metadata.migration.enable true\nset zookeeper.connect zk:2181\nrestart 1";
    let small_segments = "brokers 11\nformat all\nstart all\nrun until stable\nadmin create-topic t config segment.bytes 1000\nrun 1s\n\
        upgrade 11 to 4.1.2";
    for lines in [
        "try start 1",
        "format all with 4.2.1\ntry start 1",
        migration,
        small_segments,
    ] {
        let text = format!(
            "version 5\nenvironment ideal\nrelease 3.9.2\ncontrollers 1\n{lines}\nrun 5s\n"
        );
        let file = ScenarioFile::new(&text);
        let path = file.folder.path().join("input.scenario");
        for (command, code) in [(&["run"][..], 1), (&["shrink", "--effort", "0"], 0)] {
            let output = run_cli(&[command, &[path.to_str().unwrap()]].concat());
            let printed = output.out + &output.err;
            assert_eq!(output.code, code, "{printed}");
            assert!(
                printed.contains(if lines == small_segments {
                    "stored-config-rejected"
                } else {
                    "by design"
                }) && !printed.contains("no known bug"),
                "{printed}"
            );
        }
    }
}

#[test]
fn an_expected_exit_does_not_allow_further_exits() {
    for line in ["expect exited 3", "expect violation EXIT-1"] {
        let expected = format!("version 5\nenvironment ideal\n{THREE_VOTERS}{ROLLBACK}{line}\n");
        for (extra_lines, passes) in [
            ("", true),
            ("start 3\nrun 5s\n", false),
            ("upgrade 2 to 4.0.2\nstart 3 on 4.4.0\nrun 9s\n", false),
        ] {
            let judgement = kraftsim::judge(&format!("{expected}{extra_lines}")).unwrap();
            assert_eq!(
                judgement.first_failure().is_none(),
                passes,
                "{line}, {extra_lines}{judgement}"
            );
        }
    }
}

#[test]
fn an_injected_exit_and_an_expected_refusal_pass() {
    for lines in [
        "fail 3 at append 1 of *.log\nrun 5s\nexpect down 3\n",
        "stop 3\nwipe 3\nrefused start 3\n",
    ] {
        let judgement = ScenarioFile::new(&format!(
            "version 5\nenvironment ideal\n{THREE_VOTERS}{lines}"
        ))
        .cross_checked_verdict();
        assert!(
            judgement.passed() && judgement.exits().len() == 1,
            "{judgement}"
        );
    }
}

#[test]
fn an_invariant_with_nothing_to_check_is_reported_as_not_checked() {
    let checks = kraftsim::judge(&format!("version 5\nenvironment ideal\n{THREE_VOTERS}"))
        .unwrap()
        .checks();
    assert!(matches!(checks.result("LOG-1"), CheckResult::Passed { .. }));
    assert!(matches!(
        checks.result("BRK-1"),
        CheckResult::NotChecked(NotChecked::NoInput(_))
    ));
    assert!(matches!(
        checks.result("EXIT-1"),
        CheckResult::Passed { .. }
    ));
}

#[test]
fn a_failing_seed_reports_its_finding_and_can_be_shrunk() {
    for version in [2, 3] {
        let file = ScenarioFile::new(&format!(
            "version {version}\ncontrollers 1 2 3\nformat all initial-controllers\nstart all\nrun until quiet within 10s\n\
             kill 3\nwipe 3\nformat 3 no-initial-controllers\nstart 3\nrun until caught-up 3 within 20s\n"
        ));
        let failed = &file.run_json("run --seeds 4..=4").1["scenarios"][0]["seeds"]["failed"][0];
        assert_eq!(failed["known_bugs"], json!(["leader-with-an-empty-disk"]));
        let (_, shrunk) = file.run_json("shrink --seed 4 --effort 50000");
        assert_eq!(shrunk["known_bugs"], failed["known_bugs"]);
        assert_eq!(
            ScenarioFile::new(shrunk["scenario"].as_str().unwrap())
                .run_json("run")
                .0,
            1
        );
    }
}

#[test]
fn a_sweep_fails_a_controller_that_stays_down() {
    for (version, last_lines) in [(1, ""), (2, ""), (3, ""), (2, "stop 1\n")] {
        let file = ScenarioFile::new(&format!("version {version}\n{SOLE_VOTER}{last_lines}"));
        let output_dir = file.folder.path().join("failed");
        let (status, sweep) = file.run_json(&format!(
            "sweep --only crashes --write '{}'",
            output_dir.display()
        ));
        assert_eq!((status, run_counts(&sweep)[1]), (1, 6), "{sweep}");
        let row = &sweep["endings"][1];
        assert_eq!(row["known_bugs"], json!(["sole-voter-killed-while-voting"]));
        for rerun_command in [
            row["again"].as_str().unwrap(), // `again` is the command that reruns this outcome.
            &format!("kraftsim run '{}'", output_dir.display()),
        ] {
            assert_eq!(run_json_command(rerun_command).0, 1, "{rerun_command}");
        }
    }
}

#[test]
fn a_sweep_requires_liveness_only_if_the_fault_free_run_is_live() {
    let cases = [
        ("expect running all\n", "passed"),
        ("kill leader\n", "passed"),
        ("isolate follower\nrun 1s\n", "passed"),
        ("never log-end at-least 40\n", "passed"),
        ("run 2s\nkill 1 2\n", "not-checked"),
    ];
    for (last_lines, liveness) in cases {
        let (status, sweep) = ScenarioFile::new(&format!(
            "version 5\nenvironment ideal\n{THREE_VOTERS}{last_lines}"
        ))
        .run_json("sweep --only crashes");
        assert_eq!(
            (status, &sweep["checks"]["LIVE-1"]["result"]),
            (0, &json!(liveness)),
            "{last_lines}{}",
            sweep["endings"]
        );
    }
}

#[test]
fn a_dropped_request_has_its_own_row_in_a_sweep() {
    for prefix in ["try ", ""] {
        let file = ScenarioFile::new(&format!(
            "environment ideal\n{SOLE_VOTER}{prefix}set-credential a SCRAM-SHA-256\nrun 1s\nexpect scram-user a\n"
        ));
        let (status, sweep) = file.run_json("sweep --only losses");
        let row = sweep["endings"].as_array().unwrap().last().unwrap();
        assert_eq!(
            (
                status,
                json!([
                    row["runs"],
                    row["unacknowledged_lines"],
                    row["unjudged_lines"]
                ])
            ),
            (0, json!([2, [9], {"11": 1}])),
            "{sweep}"
        );
    }
}

#[test]
fn the_loss_of_every_disk_leaves_log_1_partly_checked() {
    let text = format!(
        "version 5\nenvironment ideal\n{THREE_VOTERS}crash all\nformat all again\nstart all\nrun 5s\n"
    );
    let skipped = vec![kraftsim::judge::Skip::NewCluster];
    assert_eq!(
        kraftsim::judge(&text).unwrap().checks().result("LOG-1"),
        CheckResult::Passed { skipped }
    );
}

#[test]
fn a_broker_config_fails_a_scenario_without_brokers() {
    for (last_lines, passes) in [
        ("", false),
        (
            "register-broker 11\nrun 1s\nstart-broker 11\nrun 1s\n",
            true,
        ),
    ] {
        let text = format!(
            "version 5\nenvironment ideal\nset broker.heartbeat.interval.ms 100\n{THREE_VOTERS}{last_lines}"
        );
        assert_eq!(kraftsim::judge(&text).unwrap().passed(), passes, "{text}");
    }
}

#[test]
fn exhaust_says_which_nodes_it_starts_and_which_lines_it_moves() {
    let file = ScenarioFile::new(&format!(
        "version 5\nenvironment ideal\n{THREE_VOTERS}crash 2 3\nrun 10s\nexpect writable\n"
    ));
    let (status, report) = file.run_json("exhaust --crashes 0 --drops 0");
    assert_eq!((file.run_json("run").0, status), (1, 0));
    assert_eq!(
        json!([report["started_nodes"], report["moved_lines"]]),
        json!([[2, 3], [9]])
    );
}

#[test]
fn shrinking_keeps_the_admin_lines_that_a_failure_depends_on() {
    let acl = "admin create-acl allow User:a read topic t";
    let (set, delete) = (
        "admin set-credential a SCRAM-SHA-256",
        "admin delete-credential a SCRAM-SHA-256",
    );
    for (last_lines, kept) in [
        (format!("{acl}\nexpect acl allow User:a write topic t"), acl),
        (format!("{set}\n{delete}\n{delete}"), set),
    ] {
        let file = ScenarioFile::new(&format!(
            "version 5\nenvironment ideal\n{THREE_VOTERS}roll\nrun until stable\n{last_lines}\n"
        ));
        let (status, shrunk) = file.run_json("shrink");
        let text = shrunk["scenario"].as_str().unwrap();
        assert!(
            status == 0 && text.contains(kept) && !text.contains("\nroll"),
            "{text}"
        );
        assert_eq!(ScenarioFile::new(text).run_json("run").0, 1, "{text}");
    }
}

#[test]
fn exhaust_explores_pending_requests_and_checks_never_assertions() {
    let request = "run until quiet within 5s\nset-credential a SCRAM-SHA-256\n";
    let cases = [
        ("never epoch at-least 2\n".to_owned(), [0, 1]),
        ("never epoch at-least 9\n".to_owned(), [0, 0]),
        (request.to_owned(), [0, 0]),
        (
            format!("{request}expect records UserScramCredentialRecord 1\n"),
            [0, 1],
        ),
        (
            "run until quiet within 5s\ndelete-topic unknown\n".to_owned(),
            [1, 1],
        ),
    ];
    for (last_lines, statuses) in cases {
        let file = ScenarioFile::new(&format!(
            "version 5\nenvironment ideal\ncontrollers 1\nformat 1\nstart 1\n{last_lines}"
        ));
        let status = |crashes| {
            file.run_json(&format!("exhaust --drops 0 --crashes {crashes}"))
                .0
        };
        assert_eq!([0, 1].map(status), statuses, "{last_lines}");
    }
}
