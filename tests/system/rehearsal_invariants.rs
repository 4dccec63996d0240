//! Tests that `rehearse`, which simulates a start from existing data directories, reports invariant violations only where they exist.
#![cfg(feature = "full-tests")]

use std::collections::BTreeSet;

use kraftsim::Exit;
use kraftsim_tests::agree::{RecordedCase, cases_in};
use kraftsim_tests::cli::unpack_saved;
use kraftsim_tests::kafka_files::read_archive;
use kraftsim_tests::recorded::histories::Spec;
use kraftsim_tests::recorded::{self};
use kraftsim_tests::repository::root;
use rayon::prelude::*;

use crate::support::{Workdir, assert_contains, assert_starts_with, run_captured, split_args};

/// A controller that crashed twice during its activation. Its log contains only an aborted transaction.
const CRASHED_TWICE: &str = "\
title \"A log whose only records are a transaction that was aborted\"
accept LOG-1/changed-files
controllers 1
start-time 0s
release 4.4.0
format 1 standalone
crash 1 at sync 2 of *.log
start 1
run 1s
truncate 1:__cluster_metadata-0/00000000000000000000.log to 1 batches and 1 records
crash 1 at sync 2 of *.log
start 1
run 1s
truncate 1:__cluster_metadata-0/00000000000000000000.log to 3 batches and 1 records
";

#[test]
fn a_violation_caused_by_an_injected_bug_is_reported() {
    let folder = Workdir::new();
    let scenario = folder.write("died-twice.scenario", CRASHED_TWICE);
    let output_dir = folder.join("kept");
    let setup = ["run", &scenario, "--keep", output_dir.to_str().unwrap()];
    assert_eq!(run_captured(&setup).0, Exit::Success);
    let config = output_dir.join("died-twice/node-1/server.properties");
    let config = config.to_str().unwrap();
    let rehearse = ["rehearse", "--verbose", "-c", config, "--on", "4.4.0"];

    let (exit, printed, _) = run_captured(&rehearse);
    assert_eq!(exit, Exit::Success, "{printed}");
    assert_contains(&printed, "6 bootstrap records from the zero checkpoint");
    assert_contains(&printed, "\nhash ");

    let args_with_bug = [&rehearse[..], &["--with", "KAFKA-20839"]].concat();
    let (exit, printed, _) = run_captured(&args_with_bug);
    assert_eq!(exit, Exit::Failed, "{printed}");
    assert_starts_with(
        &printed,
        "failed: the log does not begin with a metadata.version",
    );
    assert_contains(&printed, "BOOT-1 violated on node 1: ");

    let (exit, printed, _) = run_captured(&[&args_with_bug[..], &["--json"]].concat());
    assert_eq!(exit, Exit::Failed, "{printed}");
    let document: serde_json::Value = serde_json::from_str(&printed).unwrap();
    assert_eq!(document["all_violations"][0]["id"], "BOOT-1", "{printed}");
}

/// Recorded clusters whose log begins without a metadata.version, because their first active controller was killed (KAFKA-20839).
const WITHOUT_METADATA_VERSION: [&str; 3] = [
    "l6-interrupted-3.9.2",
    "l6-interrupted-4.0.2",
    "l6-stuck-3.9.2-repair",
];

/// Whether no controller can become active on this copy with the first release of its recording.
fn has_no_leader(case: &str, label: &str) -> bool {
    match case {
        // No node knows a voter.
        "l3-kraftversion-3.9.2" | "l3-kraftversion-4.0.2" => label == "final",
        // The later copies have a metadata.version that 3.9.2 does not support.
        "l4-upgrade-static" => label != "at-3.9.2",
        _ => false,
    }
}

/// The problem that a copy has by the design of its recording, as a value of `--accept`.
fn recorded_problem(case: &str, label: &str) -> &'static str {
    match (case, label) {
        // The metadata records a partition without a leader.
        _ if case.starts_with("l1-rich") => "partitions-stay-unavailable",
        (_, "disk-replaced") => "degraded",
        ("l6-stuck-3.9.2-to-4.1.2", "final") => "nodes-down",
        _ => "none",
    }
}

/// `tests/kafka-recordings/histories` has labelled copies of real clusters' directories. Rehearses a start from each copy, on the release of its recording.
#[test]
fn directories_of_healthy_clusters_violate_nothing() {
    let cases = cases_in(&root().join("tests/kafka-recordings/histories")).unwrap();
    let saved_states: Vec<(&RecordedCase, String)> = cases
        .iter()
        .flat_map(|case| {
            let saved_files = read_archive(&case.folder().join("controllers.tar.xz"));
            let labels = saved_files
                .into_iter()
                .filter_map(|(path, _)| Some(path.split_once('/')?.0.to_owned()));
            let labels: BTreeSet<String> = labels.collect();
            labels.into_iter().map(move |label| (case, label))
        })
        .collect();
    assert!(saved_states.len() > 80, "{}", saved_states.len());
    saved_states.par_iter().for_each(|(case, label)| {
        let spec: Spec = recorded::read(&case.folder().join("spec.json")).unwrap();
        let (_tmp, configs) = unpack_saved(case.folder(), label);
        let mut args = split_args(
            // The voters of some recordings are reached through proxies.
            "rehearse --json --seeds 2 --now 2026-11-30 --assume voter-addresses",
            &[
                "--on",
                &spec.version,
                "--accept",
                recorded_problem(&case.id(), label),
            ],
        );
        args.extend(configs.iter().flat_map(|config| ["-c", config]));
        let (exit, printed, _) = run_captured(&args);
        let document: serde_json::Value = serde_json::from_str(&printed).unwrap();
        let lacks_version = WITHOUT_METADATA_VERSION.contains(&case.id().as_str());
        let violations = document["all_violations"].as_array().unwrap();
        assert_eq!(
            !violations.is_empty(),
            lacks_version,
            "{}, {label}: {printed}",
            case.id()
        );
        let expected = if lacks_version || has_no_leader(&case.id(), label) {
            Exit::Failed
        } else {
            Exit::Success
        };
        assert_eq!(exit, expected, "{}, {label}: {printed}", case.id());
    });
}
