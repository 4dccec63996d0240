//! Tests that the workarounds for the Kafka bugs in `docs/findings` succeed in the simulator.
#![cfg(feature = "full-tests")]

use kraftsim_tests::cli::run_cli;
use kraftsim_tests::repository::root;

#[test]
fn every_workaround_passes() {
    let folder = root().join("tests/scenarios/workarounds");
    run_cli(&["run", folder.to_str().unwrap()]).assert_code(0);
}
