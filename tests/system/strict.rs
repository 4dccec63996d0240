//! Tests the liveness checks and the invariants that the scenario command `strict` enables.
#![cfg(feature = "full-tests")]

use invariants::Symptom;
use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::{files, root};

use crate::stored::replay_text;
use crate::support::{Workdir, outcome_of};

fn violations(text: &str) -> Vec<(&'static str, Symptom)> {
    let violations = outcome_of(text).violations;
    violations
        .iter()
        .map(|violation| (violation.id, violation.breach.symptom()))
        .collect()
}

#[test]
fn overdue_log_retention_is_reported() {
    let scenario = |fault: &str| {
        format!(
            "controllers 1 2 3\nstart-time 0s\nstrict\nset metadata.log.max.record.bytes.between.snapshots 1000\nset metadata.max.retention.bytes 2000\n\
             set metadata.log.segment.ms 3000\nformat all\nstart all\nrun 5s\n{fault}\nrun 170s\n"
        )
    };
    assert_eq!(violations(&scenario("")), []);
    assert!(
        violations(&scenario("clock followers back 1h"))
            .contains(&("SNAP-6", Symptom::CleaningOverdue))
    );
}

/// `shrink` minimizes a failing scenario while keeping its symptom. If all timeouts had the same symptom, it would reduce a real
/// stall to a scenario that times out only because a node is never started or nothing is written.
#[test]
fn a_stall_is_distinguished_from_an_unsatisfiable_wait_condition() {
    for (fault, offset, symptom) in [
        ("isolate leader", 1, Symptom::NodeBehind),
        ("crash 3", 1, Symptom::NodeStopped),
        ("", 1_000, Symptom::NoProgress),
    ] {
        let text = format!(
            "controllers 1 2 3\nstart-time 0s\nformat all\nstart all\nrun 5s\n{fault}\nrun 5s\n\
             run until caught-up all and committed at-least {offset} on all within 5s else LIVE-3\n"
        );
        assert_eq!(violations(&text), [("LIVE-3", symptom)], "{fault}");
    }
}

#[test]
fn a_busy_loop_is_paused_and_reported() {
    let violations_with = |setting: &str, start: &str| {
        let text = format!(
            "version 5\nenvironment ideal\ncontrollers 1 2 3\nset {setting}\nset controller.quorum.retry.backoff.ms 0\nformat all\n{start}\nrun 1min\n"
        );
        let violations = outcome_of(&text).violations.into_iter();
        violations
            .map(|violation| (violation.id, violation.node.map(|node| node.0)))
            .collect::<Vec<_>>()
    };
    let with_election_timeout = |ms| {
        violations_with(
            &format!("2 controller.quorum.election.timeout.ms {ms}"),
            "isolate 2\nstart all",
        )
    };
    assert_eq!(with_election_timeout(1000), []);
    assert_eq!(with_election_timeout(0), [("LIVE-5", Some(2))]);
    let flood = violations_with("controller.quorum.request.timeout.ms 0", "start all");
    assert!(matches!(flood[..], [("LIVE-5", _)]), "{flood:?}");
}

/// Random runs that reach a rare state of a correct Kafka, or a difference between releases, such as a feature level that only some
/// of them support.
#[test]
fn stored_random_runs_raise_no_alarm() {
    let paths = files(
        &root().join("tests/scenarios/regressions/random-runs"),
        &[".scenario"],
    );
    assert!(!paths.is_empty());
    for path in paths {
        _ = replay_text(&std::fs::read_to_string(path).unwrap());
    }
}

#[test]
fn an_observer_of_3_7_fetches_again_after_lost_requests() {
    let text = "controllers 1\nstart-time 0s\nrelease 3.7.2\nbrokers 11\nformat all\nstart all\nrun 5s\nisolate 11\nrun 10s\nheal\n\
                run until committed at-least 30 on 11 within 5s else LIVE-3\n";
    assert_eq!(violations(text), []);
}

#[test]
fn a_topic_whose_records_do_not_fit_into_a_batch_may_be_refused() {
    let text = "controllers 1\nstart-time 0s\nstrict\nformat all\nstart all\nrun 1s\nbroker-heartbeat 11\nrun 1s\nbroker-heartbeat 11\nrun 1s\n\
                create-topic a partitions 10000\nrun 1s\n";
    assert_eq!(violations(text), []);
}

#[test]
fn a_topic_loaded_from_a_snapshot_can_be_changed() {
    let folder = Workdir::new();
    let scenario = |name: &str, text: &str, options: &[&str]| {
        let file = folder.write(name, text);
        run_cli(&[&["run", "--verbose", &file], options].concat()).out
    };
    let first = "version 5\nenvironment ideal\ncontrollers 1\nset metadata.log.max.record.bytes.between.snapshots 1\n\
                 format all\nstart all\nrun 1s\n\
                 repeat 2\nbroker-heartbeat 11\nrun 1s\nend\ncreate-topic t\nrun 1s\nset-topic-config t retention.ms 5\nrun 2s\n\
                 stop 1\nremove 1:__cluster_metadata-0/00000000000000000000.log\n";
    scenario("first.scenario", first, &["--keep", &folder.arg("kept")]);
    let text = "version 5\nenvironment ideal\ncontrollers 1\nload 1 from kept/first/node-1\nstart all\nrun 2s\nset-topic-config t retention.ms 5\nrun 1s\n\
                delete-topic t\nrun 1s\n";
    let out = scenario("second.scenario", text, &["--transcript"]);
    assert!(
        out.contains("`delete-topic t`: NONE") && !out.contains("violates"),
        "{out}"
    );
    let mutant_output = scenario(
        "second.scenario",
        text,
        &["--with", "MUTANT-ANSWER-BEFORE-COMMIT"],
    );
    let mut violated = mutant_output
        .lines()
        .filter_map(|line| line.split_once("violates "));
    assert!(
        violated.any(|(_, ids)| ids.contains("LIN-1")),
        "{mutant_output}"
    );
}
