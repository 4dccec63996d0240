//! Tests that runs and searches name the bugs that come with a rule, and accept only those that the user names.
#![cfg(feature = "full-tests")]

use engine::run::BugOverrides;
use invariants::Symptom;
use kraftsim_tests::cli::{CliOutput, run_cli, run_line};
use kraftsim_tests::repository::root;
use releases::{BugProperty, KNOWN_BUGS, KnownBug, Release};

use crate::stored::causes_of;

/// On 3.9.2, a broker that restarts soon after a kill hits KAFKA-18106.
#[test]
fn explore_accepts_only_the_bugs_that_are_named() {
    let explore = "explore --profile brokers --kafka 3.9.2 --seeds 1..21 --jobs 1 --no-failures";
    let acceptance = |options: &str| {
        let report = run_line(format!("{explore} --json {options}").trim()).json();
        let mut bugs = report["known_bugs_hit"].as_array().unwrap().iter();
        let bug = bugs.find(|bug| bug["name"] == "KAFKA-18106")?;
        assert!(bug["acceptance"] == "explicitly" || report["passed"] == false);
        Some(bug["acceptance"].as_str().unwrap().to_owned())
    };
    for (options, expected) in [
        ("", Some("not-accepted")),
        (
            "--accept sole-voter-killed-while-voting",
            Some("not-accepted"),
        ),
        ("--accept KAFKA-18106", Some("explicitly")),
        ("--new-only", None),
    ] {
        assert_eq!(acceptance(options).as_deref(), expected, "{options}");
    }
}

#[test]
fn a_search_for_new_failures_fixes_every_bug_that_the_user_has_not_selected() {
    let rules = |release| {
        let fixes = BugOverrides::default().without_known_bugs(&[release]);
        fixes.rules(release).unwrap()
    };
    for release in Release::ALL {
        assert_eq!(rules(release).active_bugs().next(), None, "{release}");
    }
    let bug = KnownBug::KAFKA_18106;
    let custom = "4.4.0+replication.new_incarnation=UncleanWithElrRecords";
    let custom = custom.parse().unwrap();
    assert_eq!(rules(custom).active_bugs().collect::<Vec<_>>(), [bug]);
}

#[test]
fn the_scenario_of_a_bug_fails_without_its_expectations_and_names_the_bug() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("input.scenario");
    for bug in KNOWN_BUGS
        .iter()
        .filter(|bug| bug.has(BugProperty::ComesWithRule))
    {
        let Some(scenario) = bug.scenario.filter(|path| path.contains("museum")) else {
            continue;
        };
        let text = std::fs::read_to_string(root().join(scenario)).unwrap();
        let lines = text
            .lines()
            .filter(|line| !line.starts_with("expect") && !line.starts_with('|'));
        std::fs::write(&path, lines.collect::<Vec<_>>().join("\n")).unwrap();
        run_cli(&["run", path.to_str().unwrap()]).assert_out(1, &format!("kraftsim explain {bug}"));
    }
}

const UNFENCED_AND_OFFLINE: &str = "version 5
environment ideal
release 4.4.0
controllers 1
format all
start all
run until stable
admin register-broker 11 directories 2
admin broker-heartbeat 11
admin create-topic t on 11
admin assign-directory t 0 broker 11 directory 2
admin broker-heartbeat 11 fence
admin broker-heartbeat 11 offline 2
run 1s
";

fn run_text(text: &str, options: &[&str]) -> CliOutput {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("input.scenario");
    std::fs::write(&path, text).unwrap();
    run_cli(&[&["run", path.to_str().unwrap()], options].concat())
}

#[test]
fn a_heartbeat_elects_a_replica_whose_directory_it_reports_as_offline() {
    let failed = run_text(UNFENCED_AND_OFFLINE, &[]);
    failed.assert_out(1, "kraftsim explain OFFLINE-REPLICA-ELECTED");
    run_text(
        UNFENCED_AND_OFFLINE,
        &["--without", "OFFLINE-REPLICA-ELECTED"],
    )
    .assert_code(0);
}

#[test]
fn exhaust_names_a_lost_bootstrap_record_and_goes_on_to_the_outcome() {
    let path = root().join("simulations/exhaust/state-3-one-voter.scenario");
    let result = run_cli(&[
        "exhaust",
        path.to_str().unwrap(),
        "--kafka",
        "4.3.1",
        "--drops",
        "0",
        "--accept",
        "formatted-by-4.4-for-an-older-server",
    ]);
    result.assert_out(0, "formatted-by-4.4-for-an-older-server");
    result.assert_out(0, "lost: SCRAM user alice");
}

#[test]
fn an_acl_that_an_older_release_cannot_read_is_named() {
    let text = "version 5\nenvironment ideal\nrelease 4.4.0\ncontrollers 1\nstrict\nformat all with 4.0.2\nstart all\n\
        admin create-acl allow User:a two-phase-commit topic b\ncrash all\nstart 1 on 4.0.2\nrun until stable\nadmin delete-acls allow\n";
    run_text(text, &[]).assert_out(1, "acl-operation-unknown");
    run_text(&text.replace("two-phase-commit", "read"), &[]).assert_code(0);
    run_text(&text.replace("on 4.0.2", "on 4.1.2"), &[]).assert_code(0);
}

#[test]
fn a_split_vote_is_named_only_if_it_ends() {
    for name in ["on-slow-links", "with-default-timeouts", "with-pre-vote"] {
        assert_eq!(
            causes_of(&format!("causes/split-vote-{name}")),
            [(Symptom::NoActiveController, vec!["long-split-vote"])]
        );
    }
    let lasting = "version 5\nenvironment ideal\nrelease 3.9.2\ncontrollers 1 2\nformat all\ncut 1 2\nstart all\nrun until ready within 1min else LIVE-1\n";
    let failed = run_text(lasting, &[]);
    failed.assert_out(1, "LIVE-1");
    assert!(!failed.out.contains("long-split-vote"), "{}", failed.out);
}

#[test]
fn a_refused_update_must_not_raise_kraft_version() {
    let text = "version 5\nenvironment ideal\nrelease 4.4.0\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nrun 5s\n\
        refused admin upgrade-feature kraft.version 1 and upgrade-feature metadata.version 99\nrun 5s\n";
    run_text(text, &[]).assert_out(1, "kraftsim explain REFUSED-UPGRADE");
    run_text(text, &["--without", "REFUSED-UPGRADE"]).assert_code(0);
    let overlapping = text.replace(
        "refused admin",
        "upgrade-feature kraft.version 1\nrefused admin",
    );
    run_text(&overlapping, &[]).assert_code(0);
}

#[test]
fn the_end_of_a_replaced_reassignment_is_not_named_as_a_cancellation() {
    let outcome = crate::stored::replay("false-alarms/replaced-reassignment-ends");
    assert_eq!(outcome.violations, []);
}
