//! `explore` and `merge`.

use super::{snapshot, snapshot_alone};
use crate::workdir::{Workdir, assert_contains};

/// The seeds with a dynamic quorum fail.
const INJECTED: &str = "explore --profile bootstrap --voters 3 --with KAFKA-16842 --seeds 1..4";

#[test]
fn seeds_that_pass() {
    let line = "explore --profile tiny --seeds 1..4";
    snapshot_alone("explore-passed", line, 0);
}

#[test]
fn a_failure_says_what_it_does_and_what_to_do() {
    let line = format!("{INJECTED} --no-failures");
    snapshot_alone("explore-failed", &line, 1);
    snapshot_alone("explore-verbose", &(line + " --verbose"), 1);
}

#[test]
fn an_accepted_bug_is_not_a_pass() {
    let line = "explore --profile metadata --kafka 3.9.2 --seeds 4..5 --no-failures --accept all";
    snapshot_alone("explore-accepted", line, 0);
}

#[test]
fn a_table() {
    let line =
        "explore --profile quorum --table --situation split --voters 3 --kafka 4.4.0 --seeds 1";
    snapshot_alone("explore-table", line, 0);
}

#[test]
#[cfg(feature = "full-tests")]
fn an_upgrade_is_a_checklist() {
    let line = "explore --from 3.9.2 --to 4.4.0 --seeds 12 --accept all";
    snapshot_alone("explore-upgrade", line, 0);
}

#[test]
fn a_failed_upgrade_begins_with_its_failure() {
    let line = "explore --from 3.9.2 --to 4.4.0 --seed 5 --with MUTANT-UPGRADE-WITHOUT-MIN-ISR --no-failures";
    snapshot_alone("explore-upgrade-failed", line, 1);
}

#[test]
fn a_failed_path_includes_an_upgrade_before_the_first_start() {
    let line = "explore --from 3.9.2 --to 4.4.0 --with MUTANT-UPGRADE-WITHOUT-MIN-ISR --seeds 1 --no-failures --steps";
    let steps = "on 3.9.2; voters 1; early-upgrade 4.4.0 BeforeStart; upgrade release-version=4.4";
    let path = "path upgrade to 4.4.0 before the first start; admin upgrade-feature";
    assert_contains(
        &Workdir::with_examples().stdout(&format!("{line} '{steps}'")),
        path,
    );
}

#[test]
fn a_bug_of_a_client_request_is_not_blamed_on_restarts() {
    let line = "explore --from 4.3.1 --to 4.4.0 --seed 455 --accept all --steps 'on 4.3.1; level 11; voters 1; touch-records; \
        fault crash-at-a-disk-operation; admin upgrade-feature metadata.version 4.3-IV0; roll leader all to 4.4.0'";
    snapshot_alone("explore-request-bug", line, 0);
}

#[test]
fn shards_and_their_merge() {
    let dir = Workdir::with_examples();
    let line = "explore --profile tiny --seeds 1..3 --shard 1/1 --out passed.shard";
    snapshot(&dir, "explore-shard", line, 0);
    snapshot(&dir, "merge-passed", "merge passed.shard", 0);
    dir.run(&format!("{INJECTED} --shard 1/1 --out failed.shard"));
    snapshot(&dir, "merge-failed", "merge failed.shard --no-failures", 1);
}
