//! Tests the scenario commands for brokers, partitions, configs and security. Also tests the invariant LIN-3, which compares the
//! responses and effects of these commands with a reference model. A mismatch has the symptom `OtherResponse` or `OtherEffect`.

use std::fmt::Write as _;

use determinism::Time;
use engine::playback::{Options, StopRule, run_until};
use engine::run::{BugOverrides, ClusterSpec, Run};
use invariants::Symptom;
use releases::replication::{CordonedAssignment, EligibleLeadersAtAssignment, ReassignmentEnd};
use releases::{Release, Rules};
use scenario::{Command, parse, parse_command};
use search::explore::{Exploration, Profile};

use crate::support::{outcome_of, run_scenario};

const SETUP: &str = "controllers 1\nstrict\nformat all\nstart all\nregister-broker 11\nregister-broker 12 directories 2\n\
    register-broker 13\nbroker-heartbeat 11\nbroker-heartbeat 12\nbroker-heartbeat 13\n";

type RuleChange = fn(&mut Rules);
/// A violated invariant, with its symptom.
type Found = (&'static str, Symptom);

/// Runs `SETUP` and then `commands`, one per simulated second, with the release rules modified by `change`.
fn run(commands: &str, change: RuleChange) -> Run {
    let (mut spec, mut actions) = (ClusterSpec::default(), Vec::new());
    for line in [SETUP, commands].concat().lines() {
        match parse_command(line).expect("a command") {
            Command::Declaration(declaration) => spec.apply(&declaration, &(0..0)),
            Command::Action(action) => actions.push(action),
            other => panic!("{other}"),
        }
    }
    spec.change_rules(change);
    let mut run = Run::new(spec).expect("a cluster");
    for action in &actions {
        run.perform(action, &(0..0)).expect("a possible action");
        run.run_for(Time::from_secs(1));
    }
    run
}

fn symptoms(run: &Run) -> Vec<Found> {
    let violations = run.observer().invariants().results().violations();
    violations
        .iter()
        .map(|violation| (violation.id, violation.breach.symptom()))
        .collect()
}

#[test]
fn a_controller_with_the_rules_of_another_release_differs_from_the_model() {
    let cases: [(&str, RuleChange, &[Found]); 4] = [
        (
            "create-topic a on 11 12\nbroker-heartbeat 12 fence\nreassign a 0 to 12 11 13\nalter-partition a 0 isr 11 13",
            |rules| rules.replication.reassignment_end = ReassignmentEnd::AllInSync,
            &[("LIN-3", Symptom::OtherEffect)],
        ),
        (
            "create-topic a on 11\nbroker-heartbeat 13 cordon 1\nreassign a 0 to 13",
            |rules| rules.replication.cordoned_assignment = CordonedAssignment::Accepted,
            &[
                ("DIR-2", Symptom::PlacedOnCordonedBroker),
                ("LIN-3", Symptom::OtherResponse),
            ],
        ),
        (
            "create-topic a on 12 11 config min.insync.replicas 2\nbroker-heartbeat 11 fence\nassign-directory a 0 broker 12 directory 2",
            |rules| {
                rules.replication.eligible_leaders_at_assignment =
                    EligibleLeadersAtAssignment::Cleared;
            },
            &[
                ("ELR-1", Symptom::ElrMemberDropped),
                ("LIN-3", Symptom::OtherEffect),
            ],
        ),
        (
            "create-topic a on 11\nbroker-heartbeat 11 fence\nregister-broker 12 amend\nreassign a 0 to 11 12\nunregister-broker 11",
            |rules| {
                rules.replication.eligible_leaders = releases::replication::EligibleLeaders::Never;
            },
            &[("LIN-3", Symptom::OtherEffect)],
        ),
    ];
    for (commands, change, expected) in cases {
        let baseline = run(commands, |_| ());
        assert_eq!(symptoms(&baseline), [], "{commands}");
        assert_eq!(
            baseline.checked_request_count(),
            6 + commands.lines().count() as u64, // `SETUP` sends six requests.
            "{commands}"
        );
        assert_eq!(symptoms(&run(commands, change)), expected, "{commands}");
    }
}

/// Each line has the first error code of its response, which Kafka's jars give too.
const COMPOUND_REQUESTS: &str = "\
    create-topic a on 11 12 on 12 13 and create-topic b on 11 and create-topic c and create-topic c | INVALID_REQUEST
    create-partitions b 2 and create-partitions c 2 | UNKNOWN_TOPIC_OR_PARTITION
    alter-config topic a set retention.ms 1 set segment.ms 9 and alter-config topic b set retention.ms x | INVALID_CONFIG
    replace-config topic a set retention.ms 2 | NONE
    set-credential u SCRAM-SHA-256 and set-credential v SCRAM-SHA-256 and set-credential v SCRAM-SHA-512 | DUPLICATE_RESOURCE
    set-quota producer_byte_rate 1 for user u and set-quota consumer_byte_rate 2 for user u and set-quota x 1 for user v | INVALID_REQUEST
    create-acl allow User:u read topic a and create-acl allow User:u read topic a and create-acl deny User:v all group g | NONE
    delete-acls deny and delete-acls principal User:v | NONE
    reassign a 0 to 12 11 and reassign b 0 cancel | NO_REASSIGNMENT_IN_PROGRESS
    elect-all-leaders | NONE
    alter-partition a 0 isr 12 and alter-partition a 1 isr 12 api-version 2 | NONE
    register-broker 14 with foreign-directory | INVALID_REGISTRATION
    delete-topic b and delete-topic b | INVALID_REQUEST
    delete-topic b by-id and delete-topic c by-id | UNKNOWN_TOPIC_ID";

/// A scenario with three brokers that sends each request of the table, and expects its error code.
fn scenario_of(table: &str) -> String {
    let mut text =
        "version 5\nenvironment ideal\ncontrollers 1\nformat all\nstart all\nrun until stable\n"
            .to_owned();
    for id in 11..=13 {
        writeln!(
            text,
            "admin register-broker {id}\nadmin broker-heartbeat {id}"
        )
        .unwrap();
    }
    for (request, code) in table.lines().filter_map(|line| line.split_once(" | ")) {
        writeln!(text, "try admin {request}\nexpect response {code}").unwrap();
    }
    text
}

#[test]
fn each_item_of_a_request_has_its_own_effect_and_is_checked() {
    let mut text = scenario_of(COMPOUND_REQUESTS);
    text += "expect topic a and no topic b and no topic c
        expect config topic a retention.ms=2 and no config topic a segment.ms
        expect scram-user u and no scram-user v
        expect acl allow User:u read topic a and no acl deny User:v all group g
        expect partition a 0 leader 12 isr 12 and partition a 1 isr 12\n";
    let scenario = parse(&text).unwrap();
    let run = run_until(
        &scenario,
        &Options::default(),
        StopRule::Stuck(determinism::Time::MAX),
        &mut |_| Err(String::new()),
    )
    .unwrap()
    .run;
    assert_eq!(
        run.checked_request_count(),
        6 + COMPOUND_REQUESTS.lines().count() as u64
    );
    let output = run_scenario(&text, &[]);
    assert_eq!(output.code, 0, "{output:?}");
}

/// Each line has the first error code of its response, which the jars of 3.9.2 and 4.4.0 give too.
const FLAWED_REQUESTS: &str = "\
    create-topic a on 11 on 12 with partition-gap | INVALID_REPLICA_ASSIGNMENT
    create-topic a on 11 with partitions-from-1 | INVALID_REPLICA_ASSIGNMENT
    create-topic a on 11 on 12 with repeated-partition | INVALID_REPLICA_ASSIGNMENT
    create-topic a config retention.ms 1 with null-values | INVALID_CONFIG
    create-topic a on 11 on 12 config retention.ms 1 config segment.ms 9 with reversed-partitions | NONE
    create-topic b config retention.ms 1 with default-partitions | NONE
    register-broker 11 with other-cluster-id | INCONSISTENT_CLUSTER_ID
    register-broker 11 with zk-migration | DUPLICATE_BROKER_REGISTRATION
    register-broker 14 with zk-migration | BROKER_ID_NOT_REGISTERED
    register-broker 14 directories 0 | INVALID_REGISTRATION
    create-acl unknown User:u read topic a | INVALID_REQUEST
    create-acl allow User:u unknown topic a | INVALID_REQUEST
    create-acl allow User:u read unknown a | INVALID_REQUEST
    create-acl allow User:u read topic a unknown-pattern | INVALID_REQUEST
    delete-acls unknown | INVALID_REQUEST
    delete-acls operation unknown | INVALID_REQUEST
    delete-acls resource unknown | INVALID_REQUEST
    delete-acls unknown-pattern and delete-acls deny | INVALID_REQUEST
    set-quota producer_byte_rate 1 for unknown u | INVALID_REQUEST
    set-credential u unknown iterations 4096 | UNSUPPORTED_SASL_MECHANISM
    delete-credential u unknown | UNSUPPORTED_SASL_MECHANISM
    alter-config topic a set retention.ms 2 with null-values | NONE
    replace-config topic b set retention.ms 2 with null-values | NONE";

#[test]
fn flawed_requests_are_answered_as_by_kafka_and_checked() {
    let overlong = format!(
        "alter-config topic a append cleanup.policy \"{:>32767}\"",
        "compact"
    );
    let table = format!("{FLAWED_REQUESTS}\n{overlong} | INVALID_CONFIG");
    let text = scenario_of(&table)
        + "expect partition a 0 leader 11 and partition a 1 leader 12 and topic b partitions 1
        expect config topic a segment.ms=9 and no config topic a retention.ms and no config topic b retention.ms\n";
    let scenario = parse(&text).unwrap();
    let run = run_until(
        &scenario,
        &Options::default(),
        StopRule::Stuck(determinism::Time::MAX),
        &mut |_| Err(String::new()),
    )
    .unwrap()
    .run;
    assert_eq!(
        run.checked_request_count(),
        6 + table.lines().count() as u64
    );
    let output = run_scenario(&text, &[]);
    assert_eq!(output.code, 0, "{output:?}");
    for (line, _) in table
        .lines()
        .filter_map(|line| line.trim().split_once(" | "))
    {
        assert_eq!(parse_command(line).unwrap().to_string(), line);
    }
}

#[test]
fn the_sum_of_partition_counts_overflows_before_4_4() {
    let request = "create-topic a partitions 2147483647 replication-factor 0 and create-topic b partitions 2 replication-factor 0";
    for (release, expected) in [
        (
            "4.3.1",
            "INVALID_REPLICATION_FACTOR\nexpect violation LIN-5",
        ),
        ("4.4.0", "POLICY_VIOLATION"),
    ] {
        let text = format!(
            "version 5\nenvironment ideal\nrelease {release}\ncontrollers 1\nformat all\nstart all\nrefused admin {request}\nexpect response {expected}\n"
        );
        let output = run_scenario(&text, &["--deny-warnings"]);
        assert_eq!(output.code, 0, "{output:?}");
    }
}

/// LIN-3 must check most requests of the `metadata` profile, or the profile would pass vacuously.
#[test]
#[cfg(feature = "full-tests")]
fn most_requests_of_the_metadata_profile_are_checked() {
    let releases = [Release::V4_4_0];
    let exploration = Exploration::new(
        Profile::Metadata,
        &releases,
        BugOverrides::default().without_known_bugs(&releases),
    )
    .unwrap();
    let (mut sent_count, mut checked_count) = (0, 0);
    for seed in 1..=10 {
        let outcome = exploration.run_seed(seed);
        let text = outcome.scenario().to_string();
        sent_count += text.matches("run until requests-completed").count() as u64;
        let replay = run_until(
            &outcome.scenario(),
            &Options::default(),
            StopRule::Stuck(determinism::Time::MAX),
            &mut |_| Err(String::new()),
        );
        checked_count += replay.unwrap().run.checked_request_count();
        assert_eq!(parse(&text).unwrap().to_string(), text);
    }
    assert!(
        sent_count > 600 && checked_count * 10 > sent_count * 8,
        "{checked_count} of {sent_count}"
    );
}

#[test]
fn a_run_warns_about_skipped_checks() {
    let warned_lines = |declaration: &str, commands: &str| {
        let text = format!(
            "controllers 1\nstart-time 0s\n{declaration}\nformat all\nstart all\nrun 1s\nregister-broker 11\nrun 1s\n{commands}\nrun 1s\n"
        );
        let warnings = outcome_of(&text).warnings;
        warnings
            .iter()
            .map(|warning| warning.position(&text).line)
            .collect::<Vec<_>>()
    };
    assert!(warned_lines("strict", "broker-heartbeat 11").is_empty());
    assert!(warned_lines("strict", "register-broker 12\nregister-broker 13").is_empty());
    let unknown_config = "create-topic a on 11 config remote.storage.enable true";
    assert_eq!(warned_lines("strict", unknown_config), [7]);
    let manual_heartbeat = "broker-heartbeat 11\nrun 1s\nexpect partitions offline 0";
    assert_eq!(warned_lines("", manual_heartbeat), [11]);
    assert!(warned_lines("brokers 21", manual_heartbeat).is_empty());
}

#[test]
fn commands_round_trip_through_the_parser() {
    for line in [
        "create-topic \"a b\" partitions 2 replication-factor -1 on 1 2 on 2 1 config k \"\" config on dry-run dry-run",
        "create-partitions a 3 on 1 dry-run",
        "alter-config cluster set a b delete c append d e subtract f g",
        "alter-config broker 7 delete dry-run",
        "reassign a 0 to 1 2 same-factor",
        "reassign cancel 0 cancel",
        "elect-leader a 1 unclean",
        "create-acl deny User:a describe-configs transactional-id prefixed prefixed host 10.0.0.0/8",
        "delete-acls",
        "delete-acls allow principal User:a operation read resource topic name a match host *",
        "set-quota request_percentage 0.5 for default-client-id user for dry-run",
        "delete-quota connection_creation_rate for ip localhost",
        "set-credential a SCRAM-SHA-512 iterations 8192",
        "delete-credential a SCRAM-SHA-256",
        "register-broker 1 directories 0 clean",
        "broker-heartbeat 1 fence shutdown behind stale offline 2 cordon",
        "alter-partition a 0 isr 1 2 recovering from 2 with old-replica-epoch",
        "assign-directory a 0 broker 1 directory 2",
        "allocate-producer-ids 1",
        "create-topic and and create-topic b on 1 and create-topic c partitions 2",
        "delete-topic a by-id and delete-topic by-id by-id",
        "replace-config cluster dry-run and replace-config topic a set b c set d e dry-run",
        "set-topic-config a b c and alter-config cluster delete d",
        "elect-all-leaders unclean",
        "alter-partition a 0 isr 1 and alter-partition a 1 isr 1 2 api-version 1",
        "upgrade-feature group.version 1 and upgrade-feature metadata.version 4.0-IV1",
        "register-broker 1 with foreign-directory",
        "format 1 with 4.4.0 initial-controllers with no-port again",
    ] {
        assert_eq!(parse_command(line).unwrap().to_string(), line);
    }
    for line in [
        "set-quota a NaN for user b",
        "set-quota a 1 for user b default-user",
        "register-broker 1 directories 1001",
        "reassign a 0 to",
        "create-topic a and delete-topic a",
        "create-topic a and create-topic b dry-run",
        "create-topic a and add-voter 1",
        "delete-topic a and delete-topic b by-id",
        "register-broker 1 and register-broker 2",
        "create-topic a api-version 2",
        "create-topic a on 1 with partition-gap",
        "create-topic a partitions 2 with default-partitions",
        "alter-config cluster delete a with null-values",
        "alter-partition a 0 isr 1 api-version 3",
    ] {
        assert!(parse_command(line).is_err(), "{line}");
    }
}
