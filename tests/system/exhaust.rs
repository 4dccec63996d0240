//! Tests `kraftsim exhaust`, which checks every combination of faults up to a bound. Exit status 130 means an incomplete search.
#![cfg(feature = "full-tests")]

use kraftsim_tests::cli::{CliOutput, run_cli};
use kraftsim_tests::repository::root;

use crate::support::Workdir;

fn exhaust(name: &str, options: &str) -> CliOutput {
    let file = root().join(format!("simulations/exhaust/{name}.scenario"));
    let mut args = vec!["exhaust", file.to_str().unwrap()];
    args.extend(options.split(' '));
    run_cli(&args)
}

#[test]
fn one_voter_survives_every_crash_in_each_state_of_kip_1170() {
    for state in 1..=4 {
        for release in ["4.3.1", "4.4.0", "kip-1170"] {
            let output = exhaust(
                &format!("state-{state}-one-voter"),
                &format!("--kafka {release} --json"),
            );
            let report: serde_json::Value = serde_json::from_str(&output.out).unwrap();
            let (code, verdict) = if state >= 3 && release == "4.3.1" {
                (1, "known-bug")
            } else {
                (0, "passed")
            };
            assert_eq!(
                (output.code, &report["verdict"]),
                (code, &verdict.into()),
                "{state} {release}"
            );
        }
    }
}

#[test]
fn the_counterexample_fails_as_a_scenario_and_passes_without_the_bug() {
    let folder = Workdir::new();
    let file = folder.arg("found.scenario");
    let output = exhaust(
        "first-leader",
        &format!("--crashes 0 --drops 0 --timeouts 2 --write {file}"),
    );
    output.assert_out(1, "KAFKA-20839");
    let is_violated = |options: &[&str]| {
        let output = run_cli(&[&["run", &file, "--json"], options].concat());
        output.json()["scenarios"][0]["checks"]["BOOT-1"]["result"] == "failed"
    };
    assert!(is_violated(&[]) && !is_violated(&["--without", "KAFKA-20839"]));
}

#[test]
fn a_search_that_reaches_a_limit_is_incomplete() {
    for limit in ["--for 1ms", "--max-memory 1"] {
        let output = exhaust("state-3-three-voters", limit);
        output.assert_out(130, "incomplete");
        assert!(!output.out.contains("passed"), "{output:?}");
    }
}
