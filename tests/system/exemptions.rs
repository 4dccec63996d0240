//! Every exemption inside a check is a skip, which the JSON of a run counts.

use invariants::Skip;
use kraftsim::Exit;
use kraftsim_tests::repository;
use serde_json::{Value, json};

use crate::support::{read_repo_file, run_captured};

/// The `checks` in the JSON of a scenario, which must pass.
fn checks_of(path: &str) -> Value {
    let path = repository::root().join(path).display().to_string();
    let (exit, out, errors) = run_captured(&["run", "--json", &path]);
    assert_eq!(exit, Exit::Success, "{path}: {errors}");
    serde_json::from_str::<Value>(&out).unwrap()["scenarios"][0]["checks"].take()
}

#[test]
#[cfg(feature = "full-tests")]
fn each_exemption_is_counted_in_a_scenario_that_needs_it() {
    let table = read_repo_file("tests/expected-output/exemptions.tsv");
    for row in table.lines().skip(1) {
        let [name, count, path] = row.split('\t').collect::<Vec<_>>()[..] else {
            panic!("a row has three columns: {row}");
        };
        let skip = Skip::ALL.iter().find(|skip| skip.name() == name).unwrap();
        assert!(skip.is_exemption(), "{name}");
        let checks = checks_of(path);
        let skipped = checks[skip.invariants()[0]]["skipped"].as_array();
        let entry = skipped
            .into_iter()
            .flatten()
            .find(|entry| entry["name"] == name);
        let expected = json!(count.parse::<u64>().unwrap());
        assert_eq!(entry.map(|entry| &entry["count"]), Some(&expected), "{row}");
    }
}

#[test]
fn a_search_counts_its_exemptions_apart_from_its_other_skips() {
    let name = Skip::Inconclusive.name();
    let (_, report) =
        kraftsim_tests::bug_search::first_seed("--profile admin --new-only", |report| {
            report["exemptions"][name]["seeds"] == 1
        });
    assert_eq!(report["skipped"][name], Value::Null);
}

#[test]
fn a_voter_change_after_a_snapshot_needs_no_exemption() {
    let checks = checks_of("tests/scenarios/regressions/exemptions/unknown-voters.scenario");
    assert_eq!(checks["Q-1"]["result"], "passed", "{}", checks["Q-1"]);
}

#[test]
fn a_calm_run_needs_no_exemption() {
    let judgement = kraftsim::judge("version 3\ncontrollers 1\nformat all\nstart all\nrun 2s\n");
    assert_eq!(judgement.unwrap().checks().skipped().next(), None);
}
