//! Tests the liveness checks and the invariants that the scenario command `strict` enables. Each must fail with an injected
//! bug, and pass on the same seed without the bug.
#![cfg(feature = "full-tests")]

use invariants::Symptom;
use kraftsim_tests::bug_search::{Bug, Hit};
use kraftsim_tests::cli::{run_cli, run_line};
use releases::Release;

use crate::support::{Workdir, outcome_of};

#[test]
fn each_invariant_detects_an_injected_bug() {
    for (invariant, id, profile, seed) in [
        ("DUR-3", "MISSING-EPOCHS", "storage", 114),
        ("EXIT-1", "KAFKA-16541", "bootstrap", 39),
        ("EXIT-2", "KAFKA-17304", "admin", 5),
        ("LIVE-3", "KAFKA-20247", "quorum", 26),
        ("LIVE-4", "KAFKA-14145", "setup", 14),
        ("SNAP-5", "KAFKA-15076", "admin", 1),
        ("SNAP-5", "KAFKA-15078", "admin", 5),
        ("SNAP-6", "KAFKA-14300", "storage", 61),
        ("TOOL-2", "KAFKA-17636", "setup", 42),
        ("TOOL-2", "KAFKA-17868", "setup", 9),
    ] {
        let failing_run = Hit {
            profile: profile.to_owned(),
            seed,
            invariants: Vec::new(),
            millis: 0,
        };
        let bug = Bug {
            id,
            release: Release::V4_4_0,
        };
        let violated = bug.violated_by(&failing_run);
        assert!(violated.contains(&invariant.into()), "{invariant}, {id}");
        let without_bug = bug.run(profile, seed, None);
        assert_eq!(without_bug.violations, [], "{invariant}, {id}");
    }
}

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
            "controllers 1 2 3\nstrict\nset metadata.log.max.record.bytes.between.snapshots 1000\nset metadata.max.retention.bytes 2000\n\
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
            "controllers 1 2 3\nformat all\nstart all\nrun 5s\n{fault}\nrun 5s\n\
             run until caught-up all and committed at-least {offset} on all within 5s else LIVE-3\n"
        );
        assert_eq!(violations(&text), [("LIVE-3", symptom)], "{fault}");
    }
}

/// The hash shows that the seed still has the run that it was chosen for.
fn assert_same_run_passes(options: &str, hash: &str, subject: &str) {
    let output = run_line(&format!(
        "explore --new-only --no-failures --json {options}"
    ));
    assert_eq!(output.code, 0, "{subject}: {}", output.out);
    assert_eq!(
        output.json()["hash"],
        hash,
        "{options} may no longer reach its subject: {subject}"
    );
}

#[test]
fn a_busy_loop_is_paused_and_reported() {
    let violations_with = |setting: &str, start: &str| {
        let text = format!(
            "controllers 1 2 3\nstrict\nset {setting}\nset controller.quorum.retry.backoff.ms 0\nformat all\n{start}\nrun 1min\n"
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

#[test]
fn rare_states_of_correct_kafka_raise_no_alarm() {
    for (profile, release, seed, hash) in [
        ("membership", "4.1.2", 1092, "421ac325fcce6a77"),
        ("all", "4.4.0", 7_104_335, "051372024eeafabe"),
        ("all", "4.4.0", 7_106_247, "beb4699db3b0066c"),
        ("all", "4.4.0", 7_201_812, "d66b9efb5078c5f1"),
        ("all", "4.4.0", 7_204_898, "0e8175a5a246a306"),
        ("all", "4.4.0", 7_208_508, "be0d865d6d4a1476"),
        ("all", "4.4.0", 7_402_022, "ea51b60b9c8a8b34"),
    ] {
        let options = format!("--profile {profile} --seeds {seed} --kafka {release}");
        assert_same_run_passes(&options, hash, "a rare state");
    }
}

/// Each seed exercises a difference between its releases, such as a feature level that only some of them support.
#[test]
fn mixed_releases_give_no_new_failures() {
    for (releases, seed, hash) in [
        ("3.9.2,4.0.2,4.3.1", 5_000_035, "eda1da6ea9ee48a9"),
        ("3.9.2,4.0.2,4.3.1", 5_000_051, "941c550e81ecfc0d"),
        ("3.9.2,4.0.2,4.3.1", 5_000_072, "b1ede56fde568186"),
        ("4.1.1,4.2.2,4.4.0", 5_000_305, "3ba765cd89a48743"),
        ("3.7.2,3.8.1", 5_001_458, "8e7bca32aab28453"),
        ("3.7.2,3.9.0,4.1.0,4.3.2", 5_001_294, "b102d29c7c4ad472"),
        ("3.7.2,3.9.0,4.1.0,4.3.2", 5_002_074, "7074233f18b7f41c"),
    ] {
        let options = format!("--profile all --kafka {releases} --seeds {seed}");
        assert_same_run_passes(&options, hash, "a difference between releases");
    }
}

#[test]
fn an_observer_of_3_7_fetches_again_after_lost_requests() {
    let text = "controllers 1\nrelease 3.7.2\nbrokers 11\nformat all\nstart all\nrun 5s\nisolate 11\nrun 10s\nheal\n\
                run until committed at-least 30 on 11 within 5s else LIVE-3\n";
    assert_eq!(violations(text), []);
}

#[test]
fn a_topic_whose_records_do_not_fit_into_a_batch_may_be_refused() {
    let text = "controllers 1\nstrict\nformat all\nstart all\nrun 1s\nbroker-heartbeat 11\nrun 1s\nbroker-heartbeat 11\nrun 1s\n\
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
    let first = "controllers 1\nset metadata.log.max.record.bytes.between.snapshots 1\nformat all\nstart all\nrun 1s\n\
                 repeat 2\nbroker-heartbeat 11\nrun 1s\nend\ncreate-topic t\nrun 1s\nset-topic-config t retention.ms 5\nrun 2s\n\
                 stop 1\nremove 1:__cluster_metadata-0/00000000000000000000.log\n";
    scenario("first.scenario", first, &["--keep", &folder.arg("kept")]);
    let text = "controllers 1\nload 1 from kept/first/node-1\nstart all\nrun 2s\nset-topic-config t retention.ms 5\nrun 1s\n\
                delete-topic t\nrun 1s\n";
    let out = scenario("second.scenario", text, &[]);
    assert!(
        out.contains("`delete-topic t`: NONE") && !out.contains("violates"),
        "{out}"
    );
    let mutant_output = scenario(
        "second.scenario",
        text,
        &["--with", "MUTANT-ANSWER-BEFORE-COMMIT"],
    );
    assert!(mutant_output.contains("violates LIN-1"), "{mutant_output}");
}
