//! Compares kraftsim with the cases in `tests/kafka-recordings/more-restarts`: samples of the releases that `tests/kafka-recordings/restarts` does not cover,
//! and restarts on directories of releases that are not modelled.

use std::fs;

use kraftsim_tests::agree::{
    Agreement, Kraftsim, RecordedCase, cases_in, compare_case, compare_last_phase,
};
use kraftsim_tests::cli::{run_cli, run_line};
use kraftsim_tests::repository;

use crate::support::Workdir;

fn cases(folder: &str) -> Vec<RecordedCase> {
    cases_in(
        &repository::root()
            .join("tests/kafka-recordings/more-restarts")
            .join(folder),
    )
    .unwrap()
}

#[test]
fn every_sampled_release_matches_real_kafka() {
    let cases = cases("samples");
    for case in &cases {
        let verdict = compare_case(&Kraftsim::in_process(), case);
        assert_eq!(verdict, Agreement::Agree, "{}", case.id());
    }
    for release in ["3.7.2", "3.8.1", "3.9.0", "4.1.0", "4.2.2", "4.3.2"] {
        let is_sampled = cases.iter().any(|case| case.id().contains(release));
        assert!(is_sampled, "{release}");
    }
}

#[test]
fn a_restart_on_old_directories_matches_real_kafka() {
    let cases = cases("old-directories");
    assert_eq!(cases.len(), 4, "one for each minor release from 3.3 to 3.6");
    for case in &cases {
        let verdict = compare_last_phase(&Kraftsim::in_process(), &case.unpack().unwrap());
        assert_eq!(verdict, Agreement::Agree, "{}", case.id());
    }
}

#[test]
fn the_comparison_detects_a_deleted_log_segment() {
    let case = cases("old-directories")[0].unpack().unwrap();
    let log = "phase-2/node-1/data/__cluster_metadata-0/00000000000000000000.log";
    fs::remove_file(case.work_dir().join(log)).unwrap();
    let verdict = compare_last_phase(&Kraftsim::in_process(), &case);
    assert!(matches!(verdict, Agreement::Differ(_)), "{verdict:?}");
}

#[test]
#[cfg(feature = "full-tests")]
fn explore_uses_only_static_quorums_before_3_9() {
    let explore = |options: &str| {
        let line =
            format!("explore --kafka 3.7.2,3.8.1,4.4.0 --seeds 1..4 --no-failures {options}");
        run_line(&line)
    };
    for profile in ["bootstrap", "swarm"] {
        let output = explore(&format!("--profile {profile}"));
        // Status 1 means a violation. These releases have known bugs.
        assert!(output.code <= 1, "{profile}: {output:?}");
    }
    for options in ["--quorum dynamic", "--profile membership"] {
        explore(options).assert_err(2, "Kafka 3.7.2 has none");
    }
}

#[test]
fn a_leader_of_3_7_restarts_in_a_mixed_quorum() {
    let folder = Workdir::new();
    let commands = "controllers 1 2 3\nenvironment ideal\nrelease 3.7.2\nwithout KAFKA-17333\nquorum static\nformat all\nstart all\nrun 10s\nrestart all\nrun 10s\n\
                    upgrade 1 to 4.4.0\nrun 10s\nupgrade 2 to 3.8.1\nrun until quiet within 20s\n";
    let path = folder.write("restart.scenario", commands);
    run_cli(&["run", "--bless", &path]).assert_code(0);
    let printed = fs::read_to_string(path).unwrap();
    assert!(!printed.contains("VIOLATION"), "{printed}");
}
