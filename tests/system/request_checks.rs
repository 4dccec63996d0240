//! Tests that LIN-2 and LIN-3 stay switched on, and skip only what is unknown.

use engine::playback::{Options, StopRule, run_until};
use engine::run::Run;
use invariants::Skip;
use scenario::parse;

/// Starts one controller on `release`, unfences the scripted brokers 11 and 12, and performs `commands`.
fn run(release: &str, declarations: &str, commands: &str) -> Run {
    let text = format!(
        "version 3\nrelease {release}\ncontrollers 1\n{declarations}\nformat all\nstart all\nrun until quiescent within 20s\n\
         admin register-broker 11 directories 2\nadmin register-broker 12\nadmin broker-heartbeat 11\nadmin broker-heartbeat 12\n\
         {commands}\nrun 1s\n"
    );
    let scenario = parse(&text).expect("a scenario");
    let result = run_until(
        &scenario,
        &Options::default(),
        StopRule::Stuck(determinism::Time::MAX),
        &mut |_| Err(String::new()),
    );
    result.expect("a run").run
}

fn violates(run: &Run, id: &str) -> bool {
    let mut violations = run.observer().invariants().violations().iter();
    violations.any(|violation| violation.id == id)
}

fn unchecked(run: &Run) -> Vec<(Skip, u64)> {
    let counts = run.observer().invariants().unchecked_requests();
    counts.into_iter().collect()
}

const FENCE_LEADER: &str = "admin create-topic t on 11 12\nadmin broker-heartbeat 11 fence";
const MUTANT: &str = "with MUTANT-FENCED-BROKER-LEADS";

#[test]
fn every_request_is_checked_on_every_release() {
    for release in ["3.7.2", "3.8.1", "3.9.2", "4.0.2", "4.1.2", "4.4.0"] {
        let correct = run(release, "", FENCE_LEADER);
        assert_eq!(correct.checked_request_count(), 6, "{release}");
        assert!(!violates(&correct, "LIN-3"), "{release}");
        assert!(
            violates(&run(release, MUTANT, FENCE_LEADER), "LIN-3"),
            "{release}"
        );
    }
}

#[test]
fn other_requests_do_not_end_the_check() {
    let overlap = "create-topic t on 11 12\nbroker-heartbeat 11 fence\nbroker-heartbeat 12";
    let unknown_config =
        format!("refused admin create-topic u config remote.storage.enable true\n{FENCE_LEADER}");
    let unknown_form = "admin broker-heartbeat 11 fence offline 1\nadmin create-topic t on 12\nadmin broker-heartbeat 12 fence";
    for (brokers, commands, expected) in [
        ("", overlap, None),
        ("brokers 21", FENCE_LEADER, None),
        ("", &unknown_config, Some(Skip::UnknownConfig)),
        ("", unknown_form, Some(Skip::RequestForm)),
    ] {
        let correct = run("4.4.0", brokers, commands);
        assert!(!violates(&correct, "LIN-3"), "{commands}");
        assert_eq!(
            unchecked(&correct),
            Vec::from_iter(expected.map(|skip| (skip, 1))),
            "{commands}"
        );
        let skipped = correct.check_summary().skipped;
        assert!(expected.is_none_or(|skip| skipped.contains(&skip)));
        assert!(
            violates(
                &run("4.4.0", &format!("{brokers}\n{MUTANT}"), commands),
                "LIN-3"
            ),
            "{commands}"
        );
    }
}

#[test]
fn a_session_is_unknown_only_until_the_next_heartbeat() {
    let unchecked_heartbeat = "admin broker-heartbeat 11 fence offline 1";
    let replace = "refused admin register-broker 11";
    let unknown = run("4.4.0", "", &format!("{unchecked_heartbeat}\n{replace}"));
    assert_eq!(
        unchecked(&unknown),
        [(Skip::RequestForm, 1), (Skip::UnknownSession, 1)]
    );
    let known = run(
        "4.4.0",
        "",
        &format!("{unchecked_heartbeat}\nadmin broker-heartbeat 11\n{replace}"),
    );
    assert_eq!(unchecked(&known), [(Skip::RequestForm, 1)]);
}

#[test]
fn a_stored_config_is_validated_by_the_new_release() {
    let retention = [
        "alter-config topic t set retention.ms 1000",
        "set-topic-config t retention.ms 1000",
    ];
    for (stored, release, refused) in [
        ("segment.bytes 10000", "4.4.0", "refused"),
        ("segment.bytes 10000", "4.0.2", ""),
        ("message.downconversion.enable true", "4.0.2", "refused"),
        ("message.downconversion.enable true", "4.4.0", ""),
    ] {
        for request in retention {
            let commands = format!(
                "admin create-topic t config {stored}\nroll to {release}\n{refused} admin {request}"
            );
            let run = run("3.9.2", "", &commands);
            assert!(
                !violates(&run, "LIN-2") && !violates(&run, "LIN-3"),
                "{commands}"
            );
            assert_eq!(
                (run.checked_request_count(), unchecked(&run)),
                (6, vec![]),
                "{commands}"
            );
        }
    }
}
