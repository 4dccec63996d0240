//! The first line and the procedures claim no more than the given metadata logs show.

use super::site::{Site, assert_output, list, strings_at};

/// Only node 3 has the user bob. The others were restored from a backup, and their logs begin after that of node 3 ends.
const FORK_BEHIND_A_GAP: &str = "version 2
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
fn a_gap_between_logs_is_not_called_lossless() {
    let site = Site::after(FORK_BEHIND_A_GAP);
    for command in ["rehearse --require no-loss", "diagnose"] {
        let answer = site.run(&format!("{command} --on 4.4.0 --seeds 2"));
        assert_output(&answer, 0, &["a loss cannot be ruled out"]);
        assert!(!answer.out.contains("nothing is lost"), "{}", answer.out);
    }
    // With this seed, the two histories have different leaders in one epoch, so a node exits.
    let site = Site::after(&FORK_BEHIND_A_GAP.replace("seed 2", "seed 6"));
    let procedures = &site.json("diagnose --on 4.4.0 --seeds 2")["procedures"];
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
fn nothing_is_lost_only_if_every_voter_is_given() {
    let site = Site::after("version 2\ncontrollers 1 2 3\nformat all\nstart all\nrun 5s\nkill all");
    for command in ["rehearse --require no-loss", "diagnose"] {
        let line = format!("{command} --on 4.4.0 --seeds 2");
        assert_output(&site.run(&line), 0, &["nothing is lost"]);
        let answer = site.run_with(&line, &site.configs[..2], &[]);
        assert_output(&answer, 0, &["the given logs are kept"]);
        assert!(!answer.out.contains("nothing is lost"), "{}", answer.out);
    }
}
