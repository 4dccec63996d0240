//! `rehearse`, `diagnose` and `collect`.

use itertools::Itertools as _;
use serde_json::json;

use super::{snapshot, snapshot_alone};
use crate::workdir::{Workdir, assert_contains, kept_nodes, repo_root};

const QUICK: &str = "--now 2026-12-17 --seeds 1";

/// A copy of a cluster in `tests/inputs/misconfigured-clusters`.
fn cluster(name: &str) -> Workdir {
    let dir = Workdir::with_examples();
    let source = repo_root().join(format!("tests/inputs/misconfigured-clusters/{name}"));
    dir.shell(&format!("cp -R '{}'/. .", source.display()));
    dir
}

/// The archives `1.tar.gz` to `3.tar.gz` of three stopped controllers.
fn collected() -> Workdir {
    let text = "version 5\nenvironment ideal\nseed 1000\ncontrollers 1 2 3\nformat all\nstart all\nrun 5s\nstop all\n";
    let dir = Workdir::after_with(text, "--bless");
    dir.collect_kept(&[1, 2, 3]);
    dir
}

#[test]
fn a_rehearsal_begins_with_its_status() {
    let line = "rehearse 1.tar.gz 2.tar.gz 3.tar.gz --on 4.4.0 --now 2026-12-17 --seeds 1 --kill 1";
    snapshot(&collected(), "rehearse-passed", line, 0);
    let line = "rehearse --path simulations/upgrades/to-4.4.path --seeds 1";
    snapshot_alone("rehearse-warning", line, 0);
}

#[test]
fn a_failed_rehearsal_names_the_cause_and_the_action() {
    let line = format!("rehearse -c 1.properties --on 3.9.2 --roll 4.4.0 {QUICK}");
    let dir = cluster("small-segments-upgrade");
    snapshot(&dir, "rehearse-exit", &line, 1);
    let line = format!("rehearse -c 1.properties --on 3.9.2 {QUICK}");
    snapshot(&cluster("damaged-log"), "rehearse-loss", &line, 1);
}

#[test]
fn a_diagnosis_begins_with_the_cause_and_one_action() {
    let line = "diagnose 1.tar.gz 2.tar.gz 3.tar.gz --on 4.4.0 --seeds 1";
    snapshot(&collected(), "diagnose-stopped", line, 0);
    let line = format!("diagnose -c 1.properties --on 3.9.2 {QUICK}");
    snapshot(&cluster("changed-node-id"), "diagnose-node-id", &line, 1);
    snapshot(&cluster("damaged-log"), "diagnose-loss", &line, 1);
}

#[test]
fn a_collection_says_what_is_missing() {
    let (dir, line) = (cluster("two-voters"), "collect -c 1.properties -o 1.tar.gz");
    snapshot(&dir, "collect-complete", line, 0);
    dir.shell("rm -r 1.tar.gz; echo log.dirs=data-1,lost >>1.properties");
    snapshot(&dir, "collect-incomplete", line, 0);
}

#[test]
#[cfg(feature = "full-tests")]
fn a_rehearsal_blames_the_step_that_does_the_harm() {
    let text = "version 5\nenvironment ideal\nrelease 3.9.1\ncontrollers 1\nbrokers 11 12\nformat all\nstart all\n\
        run until unfenced brokers within 30s\ncreate-topic orders partitions 1 replication-factor 2\nrun 5s\nstop all\n";
    let dir = Workdir::after_with(text, "--bless");
    let nodes = kept_nodes(&[1, 11, 12]);
    let start = format!("rehearse {nodes} --on 3.9.1 --accept KAFKA-18106 {QUICK}");
    for (steps, headline) in [
        (
            "--then 4.2.1 --release-version 4.2 --roll 3.9.1",
            "step 4 cannot roll back to 3.9.1, because step 3 has finalized",
        ),
        (
            "--stop 12 --reformat 11 --start 12",
            "step 4 lets an empty replica lead 1 partition (orders-0)",
        ),
    ] {
        let text = dir.expect(&format!("{start} {steps}"), 1, &[]);
        assert_contains(&text.lines().take(3).join(" "), headline);
    }
}

#[test]
fn the_json_says_which_nodes_were_running() {
    let (archives, copies) = (collected(), cluster("damaged-log"));
    for command in ["diagnose", "rehearse"] {
        let result = archives.json(&format!(
            "{command} 1.tar.gz 2.tar.gz 3.tar.gz --on 4.4.0 --seeds 1"
        ));
        assert_eq!(result["when_copied"], json!({"not_running": [1, 2, 3]}));
        let result = copies.json(&format!(
            "{command} -c 1.properties --on 3.9.2 {QUICK} --live-copies"
        ));
        // Its broker has left the marker of a clean shutdown.
        assert_eq!(result["when_copied"], json!({"assumed_stopped": [1]}));
    }
}
