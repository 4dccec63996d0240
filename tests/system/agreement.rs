//! Tests that kraftsim reproduces each recorded case of real Kafka, and that `docs/generated/agreement.md` is up to date.

use kraftsim_tests::agree::{Kraftsim, cases_in, compare_case, page};
use kraftsim_tests::recorded::KnownDifferences;
use kraftsim_tests::repository::{golden, root};
use kraftsim_tests::tier;
use rayon::prelude::*;

#[test]
fn every_golden_case_matches_and_agreement_md_is_current() {
    let cases = cases_in(&golden()).expect("the repository carries its cases");
    let cases = tier::sample(60, cases);
    let verdicts: Vec<_> = cases
        .par_iter()
        .map(|case| (case.id(), compare_case(&Kraftsim::in_process(), case)))
        .collect();
    let known_differences = KnownDifferences::golden();
    let errors = verdicts.iter().filter_map(|(id, verdict)| {
        Some(format!(
            "{id}: {}",
            known_differences.check_verdict(id, verdict).err()?
        ))
    });
    assert_eq!(errors.collect::<Vec<_>>().join("\n"), "");
    let stored_page =
        std::fs::read_to_string(root().join("docs/generated/agreement.md")).unwrap_or_default();
    assert!(
        tier::IS_DEFAULT || page(&verdicts, &known_differences) == stored_page,
        "the page is out of date: run .ci/renew"
    );
}
