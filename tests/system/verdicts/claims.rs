//! Tests that a verdict or a recovery procedure is reported as lossless only if the input metadata logs prove it.
#![cfg(feature = "full-tests")]

use super::env::{TestEnv, assert_output, list, strings_at};

/// Only node 3 has the SCRAM user bob. Nodes 1 and 2 were restored from older backups, and then ran until their logs started
/// after the end of node 3's log. The logs therefore share no offset that could be compared.
const DIVERGED_LOGS_WITH_GAP: &str = "version 5
    environment ideal
    seed 2
    controllers 1 2 3
    set metadata.log.max.record.bytes.between.snapshots 1000
    set metadata.max.retention.bytes 1000
    set metadata.log.segment.ms 10000
    format all
    start all
    run 5s
    stop all
    back-up 1 as first
    back-up 2 as second
    start all
    run 5s
    set-credential bob SCRAM-SHA-256
    run 1s
    kill all
    restore first to 1
    restore second to 2
    start 1 2
    run 205s
    kill 1 2";

#[test]
fn a_gap_between_logs_is_not_reported_as_lossless() {
    let env = TestEnv::from_scenario(DIVERGED_LOGS_WITH_GAP);
    for command in ["rehearse --require no-loss", "diagnose"] {
        let output = env.run(&format!("{command} --on 4.4.0 --seeds 2"));
        assert_output(&output, 2, &["a loss cannot be ruled out"]);
        assert!(!output.out.contains(" kept"), "{}", output.out);
    }
    // With this seed, the diverged logs have different leaders for the same epoch, so a node exits.
    let env = TestEnv::from_scenario(&DIVERGED_LOGS_WITH_GAP.replace("seed 2", "seed 6"));
    let procedures = &env.json("diagnose --on 4.4.0 --seeds 2")["procedures"];
    assert!(
        strings_at(procedures, "kind").contains(&"start-later"),
        "{procedures}"
    );
    assert!(
        list(procedures)
            .iter()
            .all(|procedure| procedure["lossless"] == false)
    );
}

#[test]
fn a_lossless_verdict_requires_the_logs_of_all_voters() {
    let env = TestEnv::from_scenario(
        "version 5\nenvironment ideal\ncontrollers 1 2 3\nformat all\nstart all\nrun 5s\nkill all",
    );
    for command in ["rehearse --require no-loss", "diagnose"] {
        let line = format!("{command} --on 4.4.0 --seeds 2");
        env.check(&line, 0, &["metadata and messages are kept"]);
        let output = env.run_with(&line, &env.configs[..2], &[]);
        assert_output(&output, 0, &["the given metadata is kept"]);
        assert!(
            !output.out.contains("metadata and messages are kept"),
            "{}",
            output.out
        );
    }
}
