//! The workarounds of `docs/findings` work in the simulator.

use kraftsim_tests::cli::ask;
use kraftsim_tests::repository::root;

#[test]
fn every_workaround_passes() {
    let folder = root().join("tests/workarounds");
    let answer = ask(&["run", folder.to_str().unwrap()]);
    assert_eq!(answer.code, 0, "{answer:?}");
}
