//! Tests the lines that fail or get a warning because they check less than they seem to.

use scenario::Problem;

use super::tests::{ideal, outcome};

const VOTERS: &str = "controllers 1 2 3;format all;start all;run until quiescent within 10s";
const NO_PROBLEMS: [[&str; 0]; 2] = [[], []];

/// The commands that fail, and those that get a warning. `;` ends a line.
fn problems(commands: &str) -> [Vec<String>; 2] {
    let text = ideal(commands);
    let outcome = outcome(&text);
    assert_eq!(outcome.unexpected_violations().count(), 0, "{text}");
    let command = |problem: &Problem| text[problem.span.clone()].to_owned();
    [outcome.failures, outcome.warnings].map(|problems| problems.iter().map(command).collect())
}

fn failure(command: &str) -> [Vec<&str>; 2] {
    [vec![command], Vec::new()]
}

fn warning(command: &str) -> [Vec<&str>; 2] {
    [Vec::new(), vec![command]]
}

fn with_topic(nodes: &str, replicas: u32) -> String {
    format!(
        "{nodes};format all;start all;run until unfenced brokers within 30s;\
         create-topic t partitions 6 replication-factor {replicas} config min.insync.replicas 2;run 2s"
    )
}

#[test]
fn voter_and_non_voter_take_a_role() {
    let removal = "controllers 1 2 3;format all initial-controllers;start all;run until stable;\
                   admin remove-voter leader;run until stable and voter leader";
    let check = |line| problems(&format!("{removal};{line}"));
    assert_eq!(check("expect non-voter old-leader"), NO_PROBLEMS);
    for line in ["expect voter old-leader", "expect non-voter leader"] {
        assert_eq!(check(line), failure(line));
    }
}

#[test]
fn a_setting_without_effect_is_reported() {
    let script = |line: &str| {
        format!("controllers 1;brokers 2;{line};format all with 4.0.2;start all on 4.0.2")
    };
    for ignored in [
        "set broker.rack a",
        "set replica.lag.time.max.ms 1000",
        "set num.io.threads 1",
        "set log.retention.ms 5",
        "set super.users User:a",
        "unset num.io.threads",
        "set 2 broker.session.timeout.ms 8000",
        "set 1 broker.heartbeat.interval.ms 500",
        "with KAFKA-20839",
        "without KAFKA-15489",
    ] {
        assert_eq!(problems(&script(ignored)), failure(ignored));

        assert_eq!(problems(&script(&format!("try {ignored}"))), NO_PROBLEMS);
    }
    for setting in [
        "set controller.quorum.fetch.timeout.ms 2000",
        "set auto.leader.rebalance.enable true",
        "set metadata.log.dir /data",
        "set 1 process.roles controller",
        "set broker.session.timeout.ms 8000",
        "set controlled.shutdown.enable false",
        "set unclean.leader.election.enable true",
        "without KAFKA-20839",
        "with KAFKA-15489",
    ] {
        assert_eq!(problems(&script(setting)), NO_PROBLEMS);
    }
    let upgrade = script("with KAFKA-20839") + ";run 5s;upgrade 1 to 4.4.0";
    assert_eq!(problems(&upgrade), NO_PROBLEMS);
}

#[test]
fn any_of_matches_a_single_node() {
    let crash = |line| problems(&format!("{VOTERS};{line};crash 2"));
    let any = "never down any of controllers";
    assert_eq!(crash(any), failure(any));
    assert_eq!(crash("never down all"), warning("never down all"));
    assert_eq!(crash("never down all of controllers"), NO_PROBLEMS);
}

#[test]
fn a_roll_waits_for_the_isrs() {
    let never = "never partitions under-min-isr at-least 1";
    let separate = with_topic("controllers 1;brokers 11 12 13", 3);
    let combined = with_topic("controllers 1 2 3;brokers 1 2 3", 3);
    let just_restarted = format!("{separate};restart 13");
    for start in [&separate, &combined, &just_restarted] {
        let commands = format!("{start};{never};roll brokers;expect partitions under-replicated 0");
        assert_eq!(problems(&commands)[0], NO_PROBLEMS[0]);
    }
    let roll = format!("{separate};{never};roll brokers");
    assert_eq!(problems(&format!("{roll} until ready")), failure(never));
    let careful = format!("{roll} until partitions under-replicated 0");
    assert_eq!(problems(&careful), NO_PROBLEMS);
}

#[test]
fn a_broker_that_stays_down_does_not_block_a_roll() {
    let start = with_topic("controllers 1;brokers 11 12 13", 3);
    let commands = format!("{start};stop 13;never partitions offline at-least 1;roll 11 12");
    assert_eq!(problems(&commands), NO_PROBLEMS);
}

#[test]
fn a_leader_that_cannot_commit_gives_a_warning() {
    for fault in [
        "pause leader;kill followers;run 60s",
        "kill follower;isolate leader;run 1s",
    ] {
        let after = |line| problems(&format!("{VOTERS};{fault};{line}"));
        for line in [
            "expect ready",
            "expect active leader",
            "run until ready within 1s",
            "never no active",
        ] {
            assert_eq!(after(line), warning(line));
        }
        assert_eq!(after("expect writable"), failure("expect writable"));
        assert_eq!(after("expect active and no writable"), NO_PROBLEMS);
    }
}

#[test]
fn a_healthy_cluster_is_writable_after_every_event() {
    for fault in [
        "run 1ms",
        "kill follower",
        "kill follower;disk all slow 5ms",
    ] {
        let commands = format!(
            "random delays;{VOTERS};never no writable;{fault};set-credential a SCRAM-SHA-256;run 10s"
        );
        assert_eq!(problems(&commands), NO_PROBLEMS, "{fault}");
    }
}

#[test]
fn the_leader_is_compared_with_the_marked_one() {
    let commands = format!(
        "{VOTERS};restart follower;expect leader-unchanged;restart leader;run until writable within 20s;\
         expect no leader-unchanged;mark-leader;run while leader-unchanged for 5s;kill all;mark-leader"
    );
    assert_eq!(problems(&commands), failure("mark-leader"));
}

#[test]
fn the_records_condition_warns_if_retention_may_affect_the_count() {
    let line = "expect records UserScramCredentialRecord 0";
    let commands = format!(
        "controllers 1;set metadata.log.max.record.bytes.between.snapshots 2000;set metadata.log.segment.ms 10000;\
         set metadata.max.retention.ms 20000;format all scram alice;start all;run 3min;{line};\
         expect scram-user alice and records NoOpRecord at-least 1"
    );
    assert_eq!(problems(&commands), warning(line));
}

#[test]
fn the_disk_of_a_stopped_node_bounds_its_committed_records() {
    let undecidable = "expect records FeatureLevelRecord at-least 1 on 3";
    let commands = format!("{VOTERS};kill 3;expect records TopicRecord 0 on 3;{undecidable}");
    assert_eq!(problems(&commands), failure(undecidable));
}

#[test]
fn a_failed_exited_condition_suggests_using_down_after_an_injected_crash() {
    let failures = outcome(&ideal(&format!("{VOTERS};kill 1;expect exited 1"))).failures;
    assert!(failures[0].message.contains("`down`"), "{failures:?}");
}

#[test]
fn a_line_that_cannot_fail_is_reported() {
    let start = with_topic("controllers 1 2;brokers 11 12", 2);
    let after = |line| problems(&format!("{start};{line}"));
    for constant in ["never down any of followers", "never in-isr 1"] {
        assert_eq!(after(constant), failure(constant));
    }
    for misspelt in [
        "never partition t 0 leader 99",
        "never config topic t retention.mss",
        "never config broker 77 log.retention.ms",
    ] {
        assert_eq!(after(misspelt), warning(misspelt));
    }
    let variable =
        "never config topic t retention.ms;crash brokers;expect no in-isr any of brokers";
    assert_eq!(after(variable), NO_PROBLEMS);
}

#[test]
fn failures_explain_the_state_in_standard_terms() {
    const BROKERS: &str = "controllers 1;brokers 11 12;format all;start all";
    for (cluster, commands, expected) in [
        (VOTERS, "expect down 1", "node 1: it is running"),
        (VOTERS, "crash all;describe-quorum", "there is no leader"),
        (
            VOTERS,
            "pause follower;set-credential u SCRAM-SHA-256 iterations 4096;run 1s;expect same-image all",
            "image: SCRAM credentials",
        ),
        (BROKERS, "never fenced 11;run 5s", "11; a starting broker"),
        (BROKERS, "cut 11 12;run 1s", "brokers is not simulated"),
    ] {
        let failures = outcome(&ideal(&format!("{cluster};{commands}"))).failures;
        assert!(failures[0].message.contains(expected), "{failures:?}");
    }
}
