//! `run`, `examples`, `replay` and `migrate`.

use super::{snapshot, snapshot_alone};
use crate::workdir::{STABLE_QUORUM as START, Workdir, assert_contains};
const FAILOVER: &str = "crash leader\nrun until writable within 20s\n";
/// Only node 1 has the user, so the result depends on which node leads first.
const ONE_USER: &str = "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat 1 scram admin\nformat 2 3\nstart all\n\
                        run until stable\nexpect scram-user admin\n";
const OLDER_SERVER: &str = "version 5\nenvironment ideal\ncontrollers 1\nformat 1 with 4.4.0 metadata-version 4.0-IV3 scram alice\n\
                            start 1 on 4.3.1\nrun until stable\n";

/// Compares the output of a command for `a.scenario` with a snapshot.
#[track_caller]
fn snapshot_of(scenario: &str, name: &str, arguments: &str, status: i32) {
    snapshot(&Workdir::with_scenario(scenario), name, arguments, status);
}

#[track_caller]
fn failed_run(name: &str, lines: &str) {
    snapshot_of(&format!("{START}{lines}"), name, "run a.scenario", 1);
}

#[test]
fn one_scenario() {
    let text = format!("{START}{FAILOVER}");
    snapshot_of(&text, "run-passed", "run a.scenario", 0);
    failed_run("run-failed-expectation", "expect scram-user alice\n");
    let wait = "crash 1 2\nrun until writable within 5s\n";
    failed_run("run-failed-wait", wait);
    let text = "version 5\nenvironment ideal\ncontrollers 1\nformat 1\n| other\n";
    snapshot_of(text, "run-other-output", "run a.scenario", 1);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_failed_line_has_its_cause() {
    for (name, lines) in [
        ("run-late", "crash leader\nrun until writable within 1s\n"),
        (
            "run-isolated",
            "isolate 1\nisolate 2\nrun 5s\nrun until writable within 1s\n",
        ),
        (
            "run-other-cluster",
            "stop 3\nwipe 3\nformat 3 cluster-id AAAAAAAAAAAAAAAAAAAABw\nstart 3\nrun until caught-up 3 within 5s\n",
        ),
        (
            "run-full-disks",
            "disk 2 3 full\nrun 9s\nrun until writable within 1s\n",
        ),
        (
            "run-refused",
            "create-topic a replication-factor 4\nrun 1s\n",
        ),
        (
            "run-rollback",
            "restart 3 on 4.0.2\nrun until caught-up 3 within 5s\n",
        ),
    ] {
        failed_run(name, lines);
    }
}

#[test]
fn a_dead_cluster_does_not_simply_pass() {
    let dir = Workdir::with_scenario(&format!("{START}crash all\n"));
    snapshot(&dir, "run-dead-cluster", "run a.scenario", 0);
}

#[test]
fn a_known_bug_leads_with_its_sentence() {
    snapshot_of(OLDER_SERVER, "run-known-bug", "run a.scenario", 1);
}

#[test]
#[cfg(feature = "full-tests")]
fn lost_disks_are_the_cause_only_if_they_are_a_majority() {
    let lines = "admin set-credential alice SCRAM-SHA-256\ncrash all\nformat 1 2 again\nstart 1 2\n\
                 run until stable\nstart 3\nrun until stable\nexpect scram-user alice\n";
    failed_run("run-lost-disks", lines);
    let lines = lines.replace("format 1 2 again", "format 1 again");
    let output = Workdir::with_scenario(&format!("{START}{lines}")).stdout("run a.scenario");
    assert!(!output.contains("lost its disks"), "{output}");
}

#[test]
fn several_scenarios() {
    let dir = Workdir::with_scenario(START);
    dir.write("b.scenario", OLDER_SERVER);
    dir.write("c.scenario", format!("{START}expect down 1\n"));
    let line = "run a.scenario b.scenario c.scenario";
    snapshot(&dir, "run-several", line, 1);
}

#[test]
fn the_states_of_kip_1170() {
    snapshot_alone("run-kip-1170", "run simulations/kip-1170", 0);
}

#[test]
fn seeds() {
    let line = "run a.scenario --seeds 3 --jobs 1";
    snapshot_of(&format!("{START}{FAILOVER}"), "run-seeds-passed", line, 0);
    let line = "run a.scenario --seeds 6 --jobs 1";
    snapshot_of(ONE_USER, "run-seeds-failed", line, 1);
}

#[test]
fn the_report_of_failed_seeds_opens_the_first_of_them() {
    let dir = Workdir::with_scenario(ONE_USER);
    let result = dir.json("run a.scenario --seeds 6 --jobs 1 --report a.html");
    let seed = &result["scenarios"][0]["seeds"]["failed"][0]["seed"];
    let html = dir.read("a.html");
    let command = format!("<code>kraftsim run --seed {seed} a.scenario</code>");
    assert_contains(&html, &command);
    // A failed seed, the scenario itself, and a seed that passes.
    assert_eq!(html.matches("id=\"run-").count(), 3);
    let first = format!(r#""runs":[{{"file":"a.scenario","title":"Seed {seed} (failed)"#);
    assert_contains(&html, &first);
}

#[test]
fn examples() {
    let dir = Workdir::with_examples();
    snapshot(&dir, "examples-list", "examples upgrades", 0);
    snapshot(&dir, "examples-write", "examples write demo upgrades", 0);
    let line = "examples run kip-1170/state-3-static-on-4.3.1";
    snapshot(&dir, "examples-run", line, 0);
    snapshot(&dir, "examples-unknown", "examples kip-1171", 2);
}

#[test]
fn replay() {
    let dir = Workdir::with_scenario(START);
    dir.write("run.json", dir.run("run a.scenario --trace --json").stdout);
    let line = "replay a.scenario --recorded run.json";
    snapshot(&dir, "replay-identical", line, 0);
    let line = "replay a.scenario --kafka 4.3.1";
    snapshot(&dir, "replay-different", line, 1);
}

#[test]
fn an_expected_violation_names_its_bug_and_its_release() {
    let line = "run simulations/findings/unsynced-tail.scenario";
    snapshot_alone("run-as-expected", line, 0);
}

#[test]
fn a_release_line_selects_the_tool_despite_the_option() {
    let dir = Workdir::with_scenario(
        "version 5\ncontrollers 1\nrelease 4.3.1\nformat 1\nstart 1\nrun until stable\n",
    );
    snapshot(&dir, "run-other-tool", "run a.scenario --kafka 4.4.0", 0);
    assert!(!dir.stdout("run a.scenario --kafka 4.3.1").contains("note"));
}

#[test]
fn migrate_shows_that_it_rewrites_a_quoted_user() {
    let text = "version 3\ncontrollers 1\nformat 1 scram 'alice'\nstart 1\nrun until stable\n";
    snapshot_of(text, "migrate-quoted-user", "migrate a.scenario", 0);
}

#[test]
fn migrate() {
    let old = "version 2\ncontrollers 1\nformat 1\nstart 1\nrun until active within 10s\n";
    let dir = Workdir::with_scenario(old);
    snapshot(&dir, "migrate-done", "migrate a.scenario", 0);
    dir.write("b.scenario", format!("{old}expect down 1\n"));
    snapshot(&dir, "migrate-failed", "migrate a.scenario b.scenario", 0);
}
