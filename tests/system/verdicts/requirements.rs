//! Tests that a pipeline can fail on an outage of the quorum or of a partition, and on every warning.
#![cfg(feature = "full-tests")]

use serde_json::Value;

use super::env::{TestEnv, strings_at};
use super::steps::{report, with_brokers};

fn is_met(env: &TestEnv, path: &str, requirement: &str) -> bool {
    let report = report(env, &format!("{path}; require {requirement}"));
    !kinds(&report).contains(&"unmet-requirement")
}

fn kinds(report: &Value) -> Vec<&str> {
    strings_at(&report["verdict"]["problems"], "kind")
}

/// The expected result comes from counting voters, not from the problems in the report.
#[test]
fn quorum_is_met_only_while_a_majority_stays_up() {
    for (voters, ids) in [(1, "1"), (2, "1 2"), (3, "1 2 3"), (5, "1 2 3 4 5")] {
        let env = TestEnv::from_scenario(&format!(
            "seed 1000\ncontrollers {ids}\nrelease 3.9.2\nformat all\nstart all\nrun 10s\ncrash all\n"
        ));
        for stopped in 0..=(voters - 1) / 2 {
            let stops = (0..stopped).map(|index| format!("; stop {}", voters - index));
            let stops = stops.collect::<Vec<_>>().concat();
            for (step, down) in [
                ("upgrade-feature metadata.version 3.9", 0),
                ("roll 4.4.0", 1),
                ("kill 1", 1),
                ("reformat 1", 1),
                ("stop 1", 1),
                ("then 4.4.0", voters - stopped),
            ] {
                let path = format!("on 3.9.2{stops}; {step}");
                assert_eq!(
                    is_met(&env, &path, "quorum"),
                    voters - stopped - down > voters / 2,
                    "{voters} voters: {path}"
                );
            }
        }
    }
}

/// One of the nodes leads the only partition. If it is killed, only a quorum can elect another leader.
#[test]
fn a_partition_is_offline_while_no_quorum_can_replace_its_leader() {
    // In a dynamic quorum, a reformatted node runs but is no longer a voter.
    for (release, format, lose_vote) in [
        ("3.7.2", "", "stop"),
        ("4.4.0", "", "stop"),
        ("4.1.0", "initial-controllers", "stop"),
        ("4.1.0", "initial-controllers", "reformat"),
    ] {
        let env = TestEnv::from_scenario(&format!(
            "version 5\nenvironment ideal\nseed 1000\nrelease {release}\ncontrollers 1 2 3\nbrokers 1 2 3\nformat all {format}\nstart all\n\
             run until stable\nadmin create-topic orders on 1 2 3\nrun until stable\n"
        ));
        let is_available =
            |steps: &str| is_met(&env, &format!("on {release}; {steps}"), "available");
        for node in 1..=3 {
            assert!(is_available(&format!("kill {node}")), "{release}: {node}");
            // A clean shutdown hands the partition over while there is still a quorum.
            let roll = format!("stop {node}; roll {release}");
            assert!(is_available(&roll), "{release}: {roll}");
            let others = (1..=3).filter(|other| *other != node);
            let leaders =
                others.filter(|other| !is_available(&format!("{lose_vote} {node}; kill {other}")));
            assert_eq!(leaders.count(), 1, "{release}: {lose_vote} {node}");
        }
    }
}

#[test]
fn passed_fails_on_the_warnings_that_healthy_accepts() {
    let env = with_brokers("");
    assert!(is_met(&env, "on 3.9.2; roll 4.4.0", "passed"));
    for (steps, warning) in [
        ("stop 3; kill 1; start 3", "quorum-unavailable"),
        ("stop 3", "leftover-registration"),
        ("roll-brokers 4.4.0", "partitions-unavailable"),
        (
            "roll 4.4.0; upgrade-feature metadata.version 4.4",
            "old-brokers",
        ),
    ] {
        let path = format!("on 3.9.2; {steps}");
        let accepted = report(&env, &format!("{path}; require healthy"));
        assert_eq!(accepted["verdict"]["status"], "warning", "{path}");
        assert!(kinds(&accepted).contains(&warning), "{path}");
        assert!(!is_met(&env, &path, "passed"), "{path}");
    }
}
