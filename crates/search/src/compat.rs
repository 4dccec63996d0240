//! Names and functions that only earlier releases need.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;
use releases::Release;

use crate::Failure;
use crate::cluster::{Director, Faults};
use crate::explore::{Comparison, Exploration, SeedOutcome};

pub use crate::cluster::FaultTiming as Strikes;
pub use engine::run::BugOverrides as Quirks;

fn failures(outcome: &SeedOutcome) -> BTreeSet<Failure> {
    outcome.all_violations().map(Failure::of).collect()
}

impl Exploration {
    /// Compares the outcome of a seed with the same seed, in which `baseline` replaces every release of jars. It remains for callers of 0.1.2;
    /// `explore` compares whole campaigns.
    #[doc(hidden)]
    pub fn compare(&self, outcome: &SeedOutcome, baseline: Release) -> Comparison<Failure> {
        let theirs = self.with_jars(baseline);
        let under =
            |side: &Exploration, schedule| failures(&side.seed_under(outcome.seed, schedule));
        Comparison::of(
            (failures(outcome), |schedule| under(self, schedule)),
            (failures(&theirs.seed(outcome.seed)), |schedule| {
                under(&theirs, schedule)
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
