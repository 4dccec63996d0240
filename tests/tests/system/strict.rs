//! Each strict property and each wait of the random runs fails with a bug, and holds in the same seed without it.

use kraftsim_tests::bug_search::{Bug, Hit};
use releases::Release;

#[test]
fn each_check_can_fail() {
    for (invariant, id, profile, seed) in [
        ("DUR-3", "MISSING-EPOCHS", "storage", 114),
        ("EXIT-1", "KAFKA-16541", "bootstrap", 39),
        ("EXIT-2", "KAFKA-17304", "admin", 5),
        ("LIVE-3", "KAFKA-20247", "quorum", 26),
        ("LIVE-4", "KAFKA-14145", "setup", 14),
        ("SNAP-5", "KAFKA-15076", "admin", 1),
        ("SNAP-5", "KAFKA-15078", "admin", 5),
        ("SNAP-6", "KAFKA-14300", "storage", 61),
        ("TOOL-2", "KAFKA-17636", "setup", 42),
        ("TOOL-2", "KAFKA-17868", "setup", 9),
    ] {
        let hit = Hit {
            profile: profile.to_owned(),
            seed,
            invariants: Vec::new(),
            millis: 0,
        };
        let bug = Bug {
            id,
            release: Release::V4_4_0,
        };
        assert!(
            bug.violated_by(&hit).contains(&invariant.to_owned()),
            "{invariant}, {id}"
        );
        assert_eq!(
            bug.run(profile, seed, None).violations,
            [],
            "{invariant}, {id}"
        );
    }
}
