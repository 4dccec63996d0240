//! Finds the rules and known bugs that affected a run.
//!
//! A rule is a behavior that differs between Kafka releases. It affected a run if varying the rule changes the run's hash.

use engine::ViolationFilter;
use engine::playback::{InputFiles, Options, StopRule};
use releases::{ActiveRule, Variation};

use super::outcome::SeedOutcome;
use crate::shrink::trial;

impl SeedOutcome {
    /// The `rules` that affected this run, up to its first violation. Bisects them, so finding none costs about one run.
    pub fn effective_rules(&self, rules: &[ActiveRule]) -> Vec<ActiveRule> {
        if rules.is_empty() {
            return Vec::new();
        }
        let scenario = self.scenario();
        // There is no hash if the run has more events than the original, or if a varied rule rejects its configuration.
        let hash = |varied: &[ActiveRule]| {
            let variation = Variation {
                varied: varied.to_vec(),
                choice: self.seed,
            };
            let options = Options {
                variation,
                ..Options::default()
            };
            let stop = StopRule::Violation(ViolationFilter::AnyViolation, self.events);
            let result = trial(&scenario, &options, &InputFiles::new(), stop);
            result.ok().map(|result| result.run.hash())
        };
        let original_hash = if self.violations.is_empty() {
            Some(self.hash)
        } else {
            hash(&[])
        };
        let (mut effective_rules, mut groups) = (Vec::new(), vec![rules]);
        while let Some(group) = groups.pop() {
            if hash(group) == original_hash {
                continue;
            }
            if let [rule] = group {
                effective_rules.push(*rule);
            } else {
                let (first, second) = group.split_at(group.len() / 2);
                groups.extend([second, first]);
            }
        }
        // If even the unchanged scenario differs, for example because it exceeds a limit, the differences prove nothing.
        if !effective_rules.is_empty() && hash(&[]) != original_hash {
            effective_rules.clear();
        }
        effective_rules
    }
}
