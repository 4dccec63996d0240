//! Compatibility with earlier kraftsim releases.

use std::collections::BTreeSet;

use determinism::Time;
pub use engine::run::BugOverrides as Quirks;
use records::NodeId;
use releases::Release;

use crate::Failure;
pub use crate::cluster::FaultTiming as Strikes;
use crate::cluster::{Director, Faults};
use crate::explore::{Comparison, Exploration, SeedOutcome};

fn failures(outcome: &SeedOutcome) -> BTreeSet<Failure> {
    outcome.all_violations().map(Failure::of).collect()
}

impl Exploration {
    /// Reruns a seed with `baseline` on every real node, and compares the failures. Kept for callers of 0.1.2.
    #[doc(hidden)]
    pub fn compare(&self, outcome: &SeedOutcome, baseline: Release) -> Comparison<Failure> {
        let on_baseline = self.with_jars(baseline);
        let rerun =
            |side: &Exploration, schedule| failures(&side.seed_under(outcome.seed, schedule));
        Comparison::of(
            (failures(outcome), |schedule| rerun(self, schedule)),
            (failures(&on_baseline.seed(outcome.seed)), |schedule| {
                rerun(&on_baseline, schedule)
            }),
        )
    }
}

#[doc(hidden)]
impl Director {
    pub fn let_go(&mut self, at: Time, id: NodeId) {
        self.allow_restart(at, id);
    }

    pub fn begin_strikes(&mut self, faults: Faults) {
        self.begin_stage_faults(faults);
    }
}
