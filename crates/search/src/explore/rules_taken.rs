//! Finds the rules and known bugs that affected a run.
//!
//! The code reads most rules in every run, so a count of the reads would say little. Here a rule counts only if the same commands
//! give a different hash when the rule is varied.

use engine::playback::{Options, trial};
use releases::{RuleInForce, Variation};

use super::outcome::SeedOutcome;

impl SeedOutcome {
    /// The `rules` that affected this run, up to its first violation. If there are none, this costs about one run.
    pub fn rules_taken(&self, rules: &[RuleInForce]) -> Vec<RuleInForce> {
        if rules.is_empty() {
            return Vec::new();
        }
        let scenario = self.scenario();
        // There is no hash if the run has more events than the original, or if a changed rule refuses its configuration.
        let hash = |varied: &[RuleInForce]| {
            let variation = Variation {
                varied: varied.to_vec(),
                choice: self.seed,
            };
            let options = Options {
                variation,
                ..Options::default()
            };
            let mut load = |_: &str| Err("a seed loads no files".to_owned());
            let tried = trial(&scenario, &options, (None, self.events), &mut load);
            tried.ok().map(|tried| tried.run.hash())
        };
        let original = if self.violations.is_empty() {
            Some(self.hash)
        } else {
            hash(&[])
        };
        let (mut taken, mut groups) = (Vec::new(), vec![rules]);
        while let Some(group) = groups.pop() {
            if hash(group) == original {
                continue;
            }
            if let [rule] = group {
                taken.push(*rule);
            } else {
                let (first, second) = group.split_at(group.len() / 2);
                groups.extend([second, first]);
            }
        }
        // If even the unchanged scenario differs, for example because it exceeds a limit, the differences prove nothing.
        if !taken.is_empty() && hash(&[]) != original {
            taken.clear();
        }
        taken
    }
}

#[cfg(test)]
mod tests {
    use releases::Release;

    use crate::explore::{BugOverrides, Exploration, Profile};

    #[test]
    fn a_bug_is_taken_only_by_the_seeds_that_it_changes() {
        let (with, without) = (vec!["KAFKA-20839".to_owned()], Vec::new());
        let quirks = BugOverrides { with, without };
        let runs = Exploration::new(Profile::Bootstrap, &[Release::V4_4_0], quirks).unwrap();
        let rules = runs.rules_in_force();
        for (seed, hits_the_bug) in [(1, false), (448, true)] {
            let outcome = runs.seed(seed);
            let taken = outcome.rules_taken(&rules);
            let has = |name: &str| taken.iter().any(|rule| rule.to_string().starts_with(name));
            assert_eq!(has("KAFKA-20839"), hits_the_bug, "{seed}");
            assert!(has("listener.zero_checkpoint = "), "{seed}: {taken:?}");
            assert!(!has("safeguards.scram_is_written = "), "{seed}");
            for rule in &taken {
                assert_eq!(outcome.rules_taken(&[*rule]), [*rule]);
            }
        }
    }
}
