//! Tests that simulations predict the recorded outcomes of random upgrades on real servers, and that the page with the results is current.

use std::fs;
use std::sync::OnceLock;

use kraftsim_tests::agree::cases_in;
use kraftsim_tests::histories::Recording;
use kraftsim_tests::repository::root;
use kraftsim_tests::tier;
use kraftsim_tests::upgrade_paths::{PathVerdict, compare_path, known_differences, page};
use rayon::prelude::*;
use records::NodeId;

/// The number of seeds to simulate for each recorded upgrade, the same as in `cargo xtask paths`.
const SEED_COUNT: u64 = 64;

fn verdicts() -> &'static [(String, PathVerdict)] {
    static VERDICTS: OnceLock<Vec<(String, PathVerdict)>> = OnceLock::new();
    VERDICTS.get_or_init(|| {
        let cases = cases_in(&root().join("tests/kafka-recordings/upgrades")).unwrap();
        let cases = tier::sample(2, cases);
        let seeds = tier::by_tier(4, SEED_COUNT, SEED_COUNT);
        let verdicts = cases.par_iter().map(|case| {
            let recording = Recording::read(case.folder()).unwrap();
            (case.id(), compare_path(&recording, seeds).unwrap())
        });
        verdicts.collect()
    })
}

#[test]
fn paths_match_their_prediction_or_a_known_difference() {
    let allowlist = known_differences();
    for (id, verdict) in verdicts() {
        let is_known_difference = allowlist.reason(id).is_some();
        assert!(
            verdict.agrees() != is_known_difference,
            "{id}: {:#?}",
            verdict.differences
        );
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn the_generated_page_is_up_to_date() {
    let stored_page = fs::read_to_string(root().join("docs/generated/agreement-paths.md")).unwrap();
    let expected = page(verdicts(), &known_differences());
    assert!(
        expected == stored_page,
        "docs/generated/agreement-paths.md is out of date: .ci/renew writes it"
    );
}

#[test]
fn an_unpredicted_outcome_is_a_difference() {
    let (_, verdict) = verdicts()
        .iter()
        .find(|(_, verdict)| verdict.agrees())
        .unwrap();
    let mut outcome = verdict.recorded_outcome.clone();
    outcome.voters.push(NodeId(9));
    outcome.log.pop();
    assert_eq!(
        verdict
            .recorded_outcome
            .differences_from(&verdict.recorded_outcome),
        Vec::<String>::new()
    );
    assert_eq!(verdict.recorded_outcome.differences_from(&outcome).len(), 2);
}
