//! Tests partitions that were offline when eligible leader replicas were enabled (`docs/findings/elr-enabled-while-offline.md`).
#![cfg(feature = "full-tests")]

use super::returning_brokers::report;
use crate::workdir::{Workdir, list, rows_with, strings_at};

const FINALIZE: &str = "--release-version 4.4";
const ENABLE: &str = "admin upgrade-feature release-version 4.4\nrun 2s";

/// A cluster without ELR whose only partition is on broker 11, after these commands.
fn cluster(commands: &str) -> Workdir {
    let scenario = format!(
        "version 5\ncontrollers 1\nbrokers 11 12\nformat all metadata-version 3.9-IV0\nstart all\nrun until stable\n\
         admin create-topic orders on 11\nrun until stable\n{commands}\n"
    );
    Workdir::after_with(&scenario, "--accept all")
}

/// Asserts the result with `--require no-known-bug`. Unless it is `passed`, the exit status must be 1, with one warning about stranded partitions.
#[track_caller]
fn assert_gate(dir: &Workdir, ids: &[i32], steps: &str, result: &str) {
    let report = report(
        dir,
        &format!("rehearse --require no-known-bug {steps}"),
        ids,
    );
    let is_stranded = result != "passed";
    assert_eq!(report["result"], result);
    assert_eq!(report["verdict"]["exit_status"], u8::from(is_stranded));
    let warnings = rows_with(
        &report["verdict"]["problems"],
        "kind",
        "stranded-partitions",
    );
    assert_eq!(list(&warnings).len(), usize::from(is_stranded));
}

#[test]
fn a_killed_broker_must_return_before_elr_is_enabled() {
    let dir = cluster("crash 11\nrun 15s");
    let (all, roll) = ([1, 11, 12], "--roll-brokers 4.4.0");
    let early = format!("--start 11 {FINALIZE}");
    let late = format!("{FINALIZE} --start 11");
    assert_gate(&dir, &all, &early, "passed");
    assert_gate(&dir, &all, &late, "known-bug");
    // Without the broker's files, the bug can be neither shown nor ruled out.
    let (early, late) = (format!("{roll} {FINALIZE}"), format!("{FINALIZE} {roll}"));
    assert_gate(&dir, &[1, 12], &early, "passed");
    assert_gate(&dir, &[1, 12], &late, "failed");
}

#[test]
fn the_bug_is_predicted_if_elr_was_enabled_before_the_copy() {
    let dir = cluster(&format!("crash 11\nrun 15s\n{ENABLE}"));
    let roll = "--roll-brokers 4.4.0";
    assert_gate(&dir, &[1, 11, 12], roll, "known-bug");
    assert_gate(&dir, &[1, 12], roll, "failed");
    let diagnosis = report(&dir, "diagnose", &[1, 11, 12]);
    assert_eq!(
        strings_at(&diagnosis["known_bugs_hit"], "name"),
        ["elr-enabled-while-offline"]
    );
    for (accepted, status) in [("KAFKA-18106", 1), ("elr-enabled-while-offline", 0)] {
        let report = report(&dir, &format!("rehearse --accept {accepted}"), &[1, 11, 12]);
        assert_eq!(report["result"], "known-bug");
        assert_eq!(report["verdict"]["exit_status"], status, "{accepted}");
    }
}

#[test]
fn a_broker_that_was_stopped_cleanly_leads_again() {
    let dir = cluster("stop 11\nrun 15s");
    let steps = format!("{FINALIZE} --start 11");
    assert_gate(&dir, &[1, 11, 12], &steps, "passed");
    let steps = format!("--roll-brokers 4.4.0 --stop 11 {FINALIZE}");
    assert_gate(&dir, &[1, 12], &steps, "passed");
}

#[test]
fn a_partition_that_has_no_candidate_already_fails_and_is_no_prediction() {
    let dir = cluster(&format!("crash 11\nrun 15s\n{ENABLE}\nstart 11\nrun 15s"));
    assert_gate(&dir, &[1, 11, 12], "", "failed");
}
