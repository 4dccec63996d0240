//! Tests that searches name the bugs that kraftsim 0.1.3 overlooked, and keep their exit status.
#![cfg(feature = "full-tests")]

use invariants::Symptom;
use kraftsim_tests::cli::{CliOutput, run_cli, run_line};
use kraftsim_tests::repository::root;
use releases::{BugProperty, KNOWN_BUGS};

use crate::stored::causes_of;

#[test]
fn explore_accepts_a_former_rule_unless_it_is_injected_or_nothing_is_accepted() {
    let explore = "explore --profile brokers --kafka 3.9.2 --seeds 12 --jobs 1 --no-failures";
    for (options, code) in [
        ("", 0),
        ("--new-only", 0),
        ("--accept sole-voter-killed-while-voting", 0),
        ("--accept none", 1),
        ("--with KAFKA-18106", 1),
    ] {
        run_line(format!("{explore} {options}").trim()).assert_out(code, "KAFKA-18106");
    }
    let fixed = run_line(&format!("{explore} --without KAFKA-18106"));
    fixed.assert_code(0);
    assert!(!fixed.out.contains("KAFKA-18106 in"), "{}", fixed.out);
}

#[test]
fn an_upgrade_path_accepts_the_consequence_of_a_former_rule_unless_it_is_injected() {
    let explore = "explore --profile upgrade --seeds 275 --jobs 1 --no-failures";
    let explore = format!("{explore} --without CONFIG-OF-A-DELETED-TOPIC");
    let bug = "ELR-CLEARED-BY-ASSIGNMENT";
    run_line(&explore).assert_out(0, bug);
    run_line(&format!("{explore} --with {bug}")).assert_code(1);
    run_line(&format!("{explore} --accept none")).assert_code(1);
}

#[test]
fn the_scenario_of_a_former_rule_fails_without_its_expectations_and_names_the_bug() {
    let folder = tempfile::tempdir().unwrap();
    let path = folder.path().join("input.scenario");
    for bug in KNOWN_BUGS
        .iter()
        .filter(|bug| bug.has(BugProperty::FormerRule))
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

const UNFENCED_AND_OFFLINE: &str = "version 3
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
fn an_expected_violation_does_not_cover_a_later_symptom() {
    let path = root().join("simulations/findings/partial-new-partitions.scenario");
    let text = std::fs::read_to_string(path).unwrap();
    let lines = text.lines().filter(|line| !line.starts_with('|'));
    let first = lines
        .collect::<Vec<_>>()
        .join("\n")
        .replace("release 4.4.0", "release 4.3.1");
    let second = "\nadmin unregister-broker 12\ntry create-partitions a 10020\nrun 1s\n";
    run_text(&first, &[]).assert_code(0);
    run_text(&format!("{first}{second}"), &[]).assert_out(1, "kraftsim explain KAFKA-19673");
    run_text(&format!("{first}{second}expect violation LIN-4\n"), &[]).assert_code(0);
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
    ]);
    result.assert_out(0, "formatted-by-4.4-for-an-older-server");
    result.assert_out(0, "lost: SCRAM user alice");
}

#[test]
fn an_acl_that_an_older_release_cannot_read_is_named() {
    let text = "version 3\nrelease 4.4.0\ncontrollers 1\nstrict\nformat all with 4.0.2\nstart all\n\
        admin create-acl allow User:a two-phase-commit topic b\ncrash all\nstart 1 on 4.0.2\nrun until stable\nadmin delete-acls allow\n";
    run_text(text, &[]).assert_out(1, "acl-operation-unknown");
    run_text(&text.replace("two-phase-commit", "read"), &[]).assert_code(0);
    run_text(&text.replace("on 4.0.2", "on 4.1.2"), &[]).assert_code(0);
}

#[test]
fn a_split_vote_is_named_only_if_it_ends() {
    for name in ["on-slow-links", "with-default-timeouts"] {
        assert_eq!(
            causes_of(&format!("causes/split-vote-{name}")),
            [(Symptom::NoActiveController, vec!["long-split-vote"])]
        );
    }
    let lasting = "version 3\nrelease 3.9.2\ncontrollers 1 2\nformat all\ncut 1 2\nstart all\nrun until ready within 1min else LIVE-1\n";
    let failed = run_text(lasting, &[]);
    failed.assert_out(1, "LIVE-1");
    assert!(!failed.out.contains("long-split-vote"), "{}", failed.out);
}

#[test]
fn a_refused_update_must_not_raise_kraft_version() {
    let text = "version 3\nrelease 4.4.0\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\nrun 5s\n\
        refused admin upgrade-feature kraft.version 1 and upgrade-feature metadata.version 99\nrun 5s\n";
    run_text(text, &[]).assert_out(1, "kraftsim explain REFUSED-UPGRADE");
    run_text(text, &["--without", "REFUSED-UPGRADE"]).assert_code(0);
    let overlapping = text.replace(
        "refused admin",
        "upgrade-feature kraft.version 1\nrefused admin",
    );
    run_text(&overlapping, &[]).assert_code(0);
}
