//! Tests the scenario commands for brokers, partitions, configs and security. Also tests the invariant LIN-3, which compares the
//! responses and effects of these commands with a reference model. A mismatch has the symptom `OtherResponse` or `OtherEffect`.

use determinism::Time;
use releases::replication::{CordonedAssignment, EligibleLeadersAtAssignment, ReassignmentEnd};
use releases::{Release, Rules};
use simulator::explore::{Exploration, Profile};
use simulator::invariants::Symptom;
use simulator::run::{BugOverrides, ClusterSpec, Run};
use simulator::scenario::run::{Options, attempt};
use simulator::scenario::{Command, parse, parse_command};

use crate::support::outcome_of;

const SETUP: &str = "controllers 1\nstrict\nformat all\nstart all\nregister-broker 11\nregister-broker 12 directories 2\n\
    register-broker 13\nbroker-heartbeat 11\nbroker-heartbeat 12\nbroker-heartbeat 13\n";

type RuleChange = fn(&mut Rules);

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

fn symptoms(run: &Run) -> Vec<(&'static str, Symptom)> {
    let violations = run.observer().invariants().violations();
    violations
        .iter()
        .map(|violation| (violation.id, violation.breach.symptom()))
        .collect()
}

#[test]
fn a_controller_with_the_rules_of_another_release_differs_from_the_model() {
    let cases: [(&str, RuleChange, Symptom); 4] = [
        (
            "create-topic a on 11 12\nbroker-heartbeat 12 fence\nreassign a 0 to 12 11 13\nalter-partition a 0 isr 11 13",
            |rules| rules.replication.reassignment_end = ReassignmentEnd::AllInSync,
            Symptom::OtherEffect,
        ),
        (
            "create-topic a on 11\nbroker-heartbeat 13 cordon 1\nreassign a 0 to 13",
            |rules| rules.replication.cordoned_assignment = CordonedAssignment::Accepted,
            Symptom::OtherResponse,
        ),
        (
            "create-topic a on 12 11 config min.insync.replicas 2\nbroker-heartbeat 11 fence\nassign-directory a 0 broker 12 directory 2",
            |rules| {
                rules.replication.eligible_leaders_at_assignment =
                    EligibleLeadersAtAssignment::Cleared;
            },
            Symptom::OtherEffect,
        ),
        (
            "create-topic a on 11\nbroker-heartbeat 11 fence\nregister-broker 12 amend\nreassign a 0 to 11 12\nunregister-broker 11",
            |rules| {
                rules.replication.eligible_leaders = releases::replication::EligibleLeaders::Never;
            },
            Symptom::OtherEffect,
        ),
    ];
    for (commands, change, symptom) in cases {
        let baseline = run(commands, |_| ());
        assert_eq!(symptoms(&baseline), [], "{commands}");
        assert_eq!(
            baseline.checked_request_count(),
            6 + commands.lines().count() as u64, // `SETUP` sends six requests.
            "{commands}"
        );
        assert_eq!(
            symptoms(&run(commands, change)),
            [("LIN-3", symptom)],
            "{commands}"
        );
    }
}

/// LIN-3 must check most requests of the `metadata` profile, or the profile would pass vacuously.
#[test]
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
        sent_count += text.matches("run until answered").count() as u64;
        let replay = attempt(&outcome.scenario(), &Options::default(), &mut |_| {
            Err(String::new())
        });
        checked_count += replay.unwrap().0.checked_request_count();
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
            "controllers 1\n{declaration}\nformat all\nstart all\nrun 1s\nregister-broker 11\nrun 1s\n{commands}\nrun 1s\n"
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
    assert_eq!(warned_lines("strict", unknown_config), [8, 6]);
    let manual_heartbeat = "broker-heartbeat 11\nrun 1s\nexpect partitions offline 0";
    assert_eq!(warned_lines("", manual_heartbeat), [10]);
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
    ] {
        assert_eq!(parse_command(line).unwrap().to_string(), line);
    }
    for line in [
        "set-quota a NaN for user b",
        "set-quota a 1 for user b default-user",
        "register-broker 1 directories 1001",
        "reassign a 0 to",
    ] {
        assert!(parse_command(line).is_err(), "{line}");
    }
}
