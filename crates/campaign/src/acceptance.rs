//! The parts of a [`Summary`] that depend on which known bugs are accepted.

use engine::judge::FailureKey;

use crate::campaign::Campaign;
use crate::counts::{add_group, failed_counts};
use crate::result::ViolationRecord;
use crate::summary::Summary;

impl Summary {
    /// Judges the seeds again, with the known bugs that `campaign` accepts. A failure that was accepted before has no example, so its
    /// first seed runs once more.
    pub fn judge_again(&mut self, campaign: &Campaign) {
        let before = self.batch.clone();
        self.batch.accept(&campaign.accepted);
        let keys = self.batch.as_one_run().failures;
        let accepted: Vec<_> = keys
            .iter()
            .filter(|key| key.is_accepted())
            .map(FailureKey::names)
            .collect();
        let fails = |record: &ViolationRecord| !accepted.contains(&record.known_bugs);
        self.distinct.retain(|failure| fails(&failure.violation));
        for result in &mut self.failures {
            result.retain_violations(fails);
        }
        self.failures.retain(crate::SeedResult::has_failed);
        self.checks.accept_all_except([]);
        for (kind, group) in before.kinds() {
            let was_accepted =
                |key: &FailureKey| key.is_accepted() && !accepted.contains(&key.names());
            if kind.failures.iter().any(was_accepted) {
                self.add_example(&Summary::of(&campaign.run_seed(group.example, &[])));
            }
        }
        self.failed = self.batch.failed_count();
        (self.failed_for, self.by_invariant) =
            failed_counts(&self.batch, campaign.upgrades().is_some());
        (self.hidden, self.excused) = Default::default();
        for (kind, group) in self.batch.kinds() {
            let accepted = || kind.failures.iter().filter(|key| key.is_accepted());
            self.hidden += accepted().next().map_or(0, |_| group.count);
            add_group(
                &mut self.excused,
                group,
                accepted().flat_map(FailureKey::names),
            );
            for key in kind.failures.iter().filter(|key| !key.is_accepted()) {
                self.checks.fail(key);
            }
        }
    }

    /// Adds the failures of one seed that is counted already.
    fn add_example(&mut self, seed: &Summary) {
        for failure in &seed.distinct {
            if let Err(index) = self.search_distinct(&failure.violation) {
                self.distinct.insert(index, failure.clone());
            }
        }
        for result in &seed.failures {
            self.failures.retain(|other| other.seed != result.seed);
            self.failures.push(result.clone());
        }
        self.failures
            .sort_by_key(|result| (!result.is_new(), result.seed));
    }
}
