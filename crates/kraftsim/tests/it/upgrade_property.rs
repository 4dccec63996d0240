//! Checks the upgrade property of the guide on a few generated paths.
#![cfg(feature = "proptest")]

use kraftsim::Release::{V3_9_2, V4_4_0};
use kraftsim::property::{Checker, Generator, upgrade_paths};
use proptest::prelude::{ProptestConfig, proptest};

proptest! {
    #![proptest_config(ProptestConfig::with_cases(crate::tier::by_tier(2, 24, 24)))]

    #[test]
    fn upgrades_fail_in_no_new_way(path in upgrade_paths(Generator::new([V3_9_2], [V4_4_0]))) {
        Checker::accepting_known_hazards().check(&path)?;
    }
}
