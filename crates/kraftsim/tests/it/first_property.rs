use kraftsim::upgrade::{paths, run, write_scenario};
use proptest::prelude::*;

proptest! {
    #![proptest_config(ProptestConfig::with_cases(40))]
    #[test]
    fn an_upgrade_ends_as_asked(path in paths(), seed: u64) {
        let outcome = run(&path, seed);
        let is_known = outcome.is_as_asked() || !outcome.causes().is_empty();
        prop_assert!(is_known, "{}", write_scenario(&outcome, "target/upgrade.scenario"));
    }
}
