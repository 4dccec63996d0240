//! The situations that only a few seeds generate. No test names a seed, because their runs change.
#![cfg(feature = "full-tests")]

use releases::Release;
use search::explore::{BugOverrides, Exploration, Profile};

fn runs_of(profile: Profile) -> Exploration {
    let exploration = Exploration::new(profile, &[Release::V4_4_0], BugOverrides::default());
    exploration.unwrap()
}

/// Whether one of the first seeds fails for `cause`. Only the seeds whose description has `situation` are attributed.
fn reaches(profile: Profile, situation: &str, cause: &str) -> bool {
    let exploration = runs_of(profile);
    (1..=200).any(|seed| {
        let outcome = exploration.run_seed(seed);
        outcome.drawn.contains(situation)
            && outcome
                .verdict(kraftsim::judge::AcceptedBugs::NONE)
                .causes()
                .contains(&cause)
    })
}

#[test]
fn an_idle_quorum_reaches_a_snapshot_of_an_older_epoch() {
    assert!(reaches(
        Profile::Storage,
        "idle",
        "snapshot-of-an-older-epoch"
    ));
}

#[test]
fn a_large_log_reaches_a_read_beyond_the_high_watermark() {
    assert!(reaches(Profile::Limits, "large log", "KAFKA-21234"));
}

#[test]
fn a_log_that_ends_after_the_metadata_version_reaches_a_partial_bootstrap() {
    assert!(reaches(
        Profile::Setup,
        "inside the bootstrap transaction",
        "PARTIAL-BOOTSTRAP"
    ));
}

#[test]
fn stored_scenarios_have_the_directories_that_no_seed_generates() {
    _ = crate::stored::replay("rare/zero-checkpoint-before-3.9");
    _ = crate::stored::replay("rare/no-bootstrap-file-in-a-mixed-cluster");
}

#[test]
fn the_model_gets_the_checks_of_a_failover_and_of_a_loaded_snapshot() {
    let has_run = |profile, is_wanted: &dyn Fn(&str) -> bool| {
        (1..=60).any(|seed| is_wanted(&runs_of(profile).run_seed(seed).scenario().to_string()))
    };
    assert!(has_run(Profile::Metadata, &|text| text.contains("\nrun 61s\n")));
    assert!(has_run(Profile::Brokers, &|text| {
        text.matches("run until fenced").count() == 2
    }));
}

#[test]
fn a_formatted_user_is_deleted_a_disk_is_added_and_an_upgrade_is_validated() {
    let exploration = runs_of(Profile::Setup);
    let mut unseen = vec![
        vec!["delete-credential admin", "/disk-2", "ignore-formatted"],
        vec!["release-version", "dry-run"],
    ];
    let is_complete = (1..=200).any(|seed| {
        let text = exploration.run_seed(seed).scenario().to_string();
        unseen.retain(|parts| !parts.iter().all(|part| text.contains(part)));
        unseen.is_empty()
    });
    assert!(is_complete, "no seed has {unseen:?}");
}
