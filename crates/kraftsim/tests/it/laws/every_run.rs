//! Every run counts, also the retry of an upgrade path with the precautions.

use determinism::Rng;

use crate::tier::scaled;
use crate::workdir::{Workdir, assert_contains};

/// It damages snapshots. These paths write none, unless their operator takes the precaution against `first-level-too-old`.
const MUTANT: &str = "--with MUTANT-SNAPSHOT-AT-FIRST-VERSION";

/// A search of one path whose first run hits `first-level-too-old`.
fn search(seed: u64) -> String {
    let mut rng = Rng::from_seed(seed);
    let (voters, level) = (rng.pick(&[1, 3]).unwrap(), rng.range(4, 6));
    let target = rng.pick(&["4.0.2", "4.2.1", "4.4.0"]).unwrap();
    let steps = format!(
        "level {level}; voters {voters}; no-clients; admin upgrade-feature metadata.version 3.9-IV0; roll to {target}"
    );
    format!(
        "explore --from 3.9.2 --to {target} --seed {seed} --jobs 1 --effort 1 --steps '{steps}'"
    )
}

#[test]
#[cfg(feature = "full-tests")]
fn a_failure_of_the_retry_fails_the_search() {
    for seed in 0..scaled(1, 4, 40) {
        let (dir, search) = (Workdir::new(), search(seed));
        dir.expect(
            &format!("{search} --accept all"),
            0,
            &["first-level-too-old"],
        );
        for accept in ["all", "first-level-too-old", "none"] {
            let command = format!("{search} {MUTANT} --accept {accept} --no-failures");
            let result = dir.json(&command);
            assert_eq!(result["result"], "failed", "{command}");
            assert_contains(&result["known_bugs_hit"].to_string(), "first-level-too-old");
        }
    }
}

#[test]
#[cfg(feature = "full-tests")]
fn the_failure_of_a_retry_can_be_repeated() {
    for seed in 0..scaled(0, 2, 10) {
        let dir = Workdir::new();
        let search = format!("{} {MUTANT} --accept all", search(seed));
        let output = dir.expect(&search, 1, &["SNAP-3", "take the precautions"]);
        let repeat = output
            .lines()
            .find_map(|line| line.trim().strip_prefix("repeat  kraftsim "));
        dir.expect(repeat.unwrap(), 1, &["SNAP-3"]);
    }
}
