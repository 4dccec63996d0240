//! kraftsim agrees with each recorded case of real Kafka, and the generated page says so.

use kraftsim_tests::agree::{Differences, Kraftsim, cells_in, judge, page};
use kraftsim_tests::repository::{golden, root};
use rayon::prelude::*;

#[test]
fn every_golden_case_agrees_and_the_page_is_current() {
    let cells = cells_in(&golden()).expect("the repository carries its cases");
    let verdicts: Vec<_> = cells
        .par_iter()
        .map(|cell| (cell.id(), judge(&Kraftsim::in_process(), cell)))
        .collect();
    let known = Differences::known();
    let wrong = verdicts.iter().filter_map(|(id, verdict)| {
        Some(format!("{id}: {}", known.check_verdict(id, verdict).err()?))
    });
    assert_eq!(wrong.collect::<Vec<_>>().join("\n"), "");
    let found =
        std::fs::read_to_string(root().join("docs/generated/agreement.md")).unwrap_or_default();
    assert!(
        page(&verdicts, &known) == found,
        "the page is out of date: run .ci/renew"
    );
}
