//! Results and reports stay small when the input grows.

use crate::support::Workdir;
use kraftsim_tests::cli::run_cli;

const START: &str = "version 5\ncontrollers 1 2 3\nformat all\nstart all\nrun until stable\n";

#[test]
fn shrinking_removes_the_requests_about_other_users() {
    let users: String = (0..6)
        .map(|number| format!("admin set-credential u{number} SCRAM-SHA-256\n"))
        .collect::<Vec<_>>()
        .concat();
    let folder = Workdir::new();
    let file = folder.write(
        "a.scenario",
        format!("{START}{users}admin delete-credential u1 SCRAM-SHA-256\nexpect scram-user u1\n"),
    );
    let output = run_cli(&["shrink", &file, "--jobs", "1"]);
    let requests: Vec<_> = output
        .out
        .lines()
        .filter(|line| line.starts_with("admin"))
        .collect();
    assert_eq!(
        requests,
        [
            "admin set-credential u1 SCRAM-SHA-256 iterations 4096",
            "admin delete-credential u1 SCRAM-SHA-256"
        ]
    );
}

#[cfg(feature = "full-tests")]
#[test]
fn an_abridged_run_keeps_the_messages_before_its_failure() {
    use engine::playback::{self, MAX_DETAILED_EVENTS, Options, States};

    let scenario = scenario::parse(&format!(
        "{START}run 2h\nexpect scram-user alice\nrun 10min\n"
    ))
    .unwrap();
    let mut options = Options {
        states: States::Abridged,
        ..Options::default()
    };
    (options.detail.messages, options.detail.progress) = (true, true);
    let run =
        |options: &Options| playback::run(&scenario, options, &mut |_| Err(String::new())).unwrap();
    let outcome = run(&options);
    assert_eq!(outcome.hash, run(&Options::default()).hash);
    assert!(
        outcome.omitted_events > MAX_DETAILED_EVENTS
            && outcome.journal.len() < MAX_DETAILED_EVENTS + 5_000
    );
    let last_message = outcome
        .journal
        .iter()
        .rfind(|entry| entry.what.as_trace().is_some())
        .unwrap();
    assert_eq!(last_message.at.as_millis() / 60_000, 120);
}
