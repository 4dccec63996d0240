//! Scenarios in which a thread stalls, or waits for the disk.

use scenario::parse;

use crate::support::outcome_of;

/// Whether all expectations and invariants hold.
fn passes(header: &str, commands: &str) -> bool {
    let outcome = outcome_of(&format!("version 5\n{header}\n{commands}\n"));
    outcome.expectations_hold() && outcome.violations.is_empty()
}

fn passes_after_start(environment: &str, commands: &str) -> bool {
    let header = format!("environment {environment}\ncontrollers 1 2 3\nbrokers 11");
    passes(
        &header,
        &format!("format all\nstart all\nrun until stable\n{commands}"),
    )
}

#[test]
fn a_paused_controller_stays_active_while_raft_elects_another_leader() {
    let depose = "isolate leader\nrun 8s\nheal\nrun 3s\nexpect active old-leader";
    for environment in ["lan", "ideal"] {
        let paused =
            format!("pause leader controller for 20s\n{depose}\nrun until stable within 30s");
        assert!(passes_after_start(environment, &paused));
        assert!(!passes_after_start(environment, depose));
    }
}

#[test]
fn a_paused_loader_lags_behind_raft() {
    let commands = "admin set-credential alice SCRAM-SHA-256\nrun 1s\n\
                    expect no scram-user alice on 11\nrun until scram-user alice on 11 within 3s";
    assert!(passes_after_start(
        "lan",
        &format!("pause 11 loader for 3s\n{commands}")
    ));
    assert!(!passes_after_start("lan", commands));
}

#[test]
fn a_paused_controller_is_not_writable_until_it_resumes() {
    let commands = "pause leader controller for 1h\nrun 1s\nexpect no writable\n\
                    resume leader\nrun until stable\nexpect leader-unchanged";
    assert!(passes_after_start("lan", commands));
}

#[test]
fn a_long_pause_of_the_controller_is_no_failure_to_become_active() {
    let commands = "format all\nstart all\npause 1 controller for 70s\nrun 69s\nexpect no active\nrun until stable";
    assert!(passes("environment lan\ncontrollers 1", commands));
}

#[test]
fn a_paused_controller_need_not_fence_a_silent_broker() {
    let commands = "crash 11\npause leader controller for 30s\nrun 29s\nexpect no fenced 11\nrun until fenced 11 within 5s";
    assert!(passes_after_start("lan\npedantic", commands));
}

#[test]
fn a_broker_has_no_controller_to_pause() {
    assert!(!passes_after_start(
        "lan",
        "pause 11 controller for 1s\nrun 2s"
    ));
}

#[test]
fn a_quorum_confirms_a_write_only_after_a_sync() {
    let write = "try set-credential a SCRAM-SHA-256\nrun 300ms\nexpect no requests-completed\n\
                 run until requests-completed within 3s";
    assert!(passes_after_start(
        "lan",
        &format!("disk all slow 300ms\n{write}")
    ));
    assert!(!passes_after_start("lan", write));
}

/// Real 4.4.0 confirmed it after 35 to 75 ms, with syncs of 1 s.
#[test]
fn a_sole_voter_confirms_a_write_before_its_sync() {
    let commands = "format all\nstart all\nrun until stable\ndisk 1 slow 1s\n\
                    try set-credential a SCRAM-SHA-256\nrun 100ms\nexpect requests-completed\n\
                    try set-credential b SCRAM-SHA-256\nrun 2s\nexpect no requests-completed";
    assert!(passes(
        "environment lan\ncontrollers 1\nset metadata.max.idle.interval.ms 0",
        commands
    ));
}

#[test]
fn the_kernel_writes_what_the_storage_tool_has_not_synced() {
    let survives = |environment: &str, wait: &str| {
        let header = format!("environment {environment}\nrelease 4.1.2\ncontrollers 1");
        let run = format!("start 1\nrun {wait}\nlose-unsynced 1\nstart 1\nrun until stable");
        passes(&header, &format!("run 1min\nformat all\n{run}"))
    };
    assert!(!survives("lan", "29s"));
    assert!(survives("lan", "31s"));
    assert!(survives("ideal", "1s"));
}

#[test]
fn the_times_of_an_environment_must_be_ranges() {
    let is_valid = |times| parse(&format!("environment lan {times}\ncontrollers 1\n")).is_ok();
    for times in ["link 0.2ms..1ms", "sync 2ms", "sync 0s..1ms link 1ms..1ms"] {
        assert!(is_valid(times), "{times}");
    }
    for times in [
        "link",
        "link 1..5ms",
        "link 5ms..1ms",
        "sync 1ms..",
        "sync 1h",
        "link 1ms link 2ms",
    ] {
        assert!(!is_valid(times), "{times}");
    }
}
