use kraftsim::Release::{V3_9_2, V4_4_0};
use kraftsim::property::{Checker, Generator, upgrade_paths};

proptest::proptest! {
    #[test]
    fn upgrades_fail_in_no_new_way(path in upgrade_paths(Generator::new([V3_9_2], [V4_4_0]))) {
        Checker::accepting_known_hazards().check(&path)?;
    }
}
