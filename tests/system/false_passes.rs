//! Runs in which nothing exits and every wait ends, and which must fail nevertheless.

use invariants::Symptom;

use crate::support::outcome_of;

#[track_caller]
fn assert_found_only_with(mutant: &str, symptom: Symptom, commands: &str) {
    let symptoms = |header: &str| -> Vec<Symptom> {
        let outcome = outcome_of(&format!(
            "version 5\nenvironment ideal\n{header}{commands}\n"
        ));
        let violations = outcome.unexpected_violations();
        violations
            .map(|violation| violation.breach.symptom())
            .collect()
    };
    assert_eq!(symptoms(""), []);
    assert_eq!(symptoms(&format!("with {mutant}\n")), [symptom]);
}

#[test]
fn kraft_version_1_needs_a_voter_set() {
    assert_found_only_with(
        "MUTANT-VERSION-WITHOUT-VOTERS",
        Symptom::VersionWithoutVoters,
        "controllers 1 2 3
format all
start all
run until stable
admin upgrade-feature kraft.version 1
run 1s",
    );
}

#[test]
fn a_bootstrap_file_counts_after_the_server_has_deleted_it() {
    assert_found_only_with(
        "MUTANT-LEGACY-FILE-DELETED-AT-START",
        Symptom::FormattedRecordLost,
        "controllers 1 2 3
start-time 0s
format all with 4.3.1 scram alice
start all on 4.4.0
run 10ms
crash all
start all
run until stable",
    );
}

#[test]
fn a_broker_registers_its_directories_after_the_upgrade() {
    assert_found_only_with(
        "MUTANT-DIRECTORIES-NEVER-REGISTERED",
        Symptom::DirectoriesNotRegistered,
        "controllers 1
brokers 11
format all metadata-version 3.6-IV2
start all
run until stable
admin upgrade-feature metadata.version 4.4-IV2
run 10s",
    );
}

#[test]
fn a_crash_of_the_storage_tool_is_no_refusal() {
    let holds = |prefix: &str| {
        outcome_of(&format!(
            "version 5\nenvironment ideal\ncontrollers 1\ncrash 1 at operation 3\n{prefix} format 1\n"
        ))
        .expectations_hold()
    };
    assert!(holds("try"));
    assert!(!holds("refused"));
}

/// Kafka 4.4.0's own classes write the same record.
#[test]
fn a_quota_that_is_refused_as_a_duplicate_must_not_be_written() {
    let symptoms = |last_user: &str| -> Vec<Symptom> {
        let outcome = outcome_of(&format!(
            "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrun until stable
try admin set-quota producer_byte_rate 5 for user a and set-quota producer_byte_rate 5 for user b \
    and set-quota consumer_byte_rate 7 for user {last_user}\n"
        ));
        let violations = outcome.unexpected_violations();
        violations
            .map(|violation| violation.breach.symptom())
            .collect()
    };
    assert_eq!(symptoms("c"), []);
    assert_eq!(symptoms("a"), [Symptom::RepeatedEntityWritten]);
}

#[test]
fn a_malformed_voter_list_is_refused_for_its_mistake() {
    let text = "version 5\ncontrollers 1\nrefused format all initial-controllers with no-port\n";
    let output = crate::support::run_scenario(text, &["--transcript"]);
    assert!(
        output.out.contains("format refused") && !output.out.contains("static"),
        "{}",
        output.out
    );
}
