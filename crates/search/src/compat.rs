//! Names from earlier kraftsim releases, kept as aliases so that existing callers compile. `old => new` forwards a method.

use crate::explore::{Comparison, Exploration, SeedOutcome, Situation};
use crate::explore::{CoverageEvent, ImpossibleSelection, Recipe, RecipeError, Selection};
use crate::{Evidence, Failure, Rerunnable, Sweep, SweepPoint, SweepRun};
use determinism::deprecated_aliases;
use engine::playback::{InputFiles, Options, ScenarioOutcome};
use engine::run::BugOverrides;
use invariants::known_failures::{KNOWN_FAILURES, KnownFailure};
use releases::{ActiveRule, Release};
use scenario::Scenario;
use std::collections::BTreeSet;

pub use engine::run::BugOverrides as Quirks;

pub use crate::exhaust::{
    ExhaustiveSearch as Exhaustion, SearchResult as Searched, StartError as NoStart,
};
pub use crate::explore::{
    CoverageEvent as Reached, DEFAULT_VOTERS as USUAL_VOTERS, RunMetrics as Measured,
};
pub use crate::{
    DEFAULT_EVENT_BUDGET as EFFORT, FindFirst as FirstOf, InputFiles as Given,
    Rerunnable as Subject, ScenarioInputs as Repeatable, ShrunkScenario as Shrunk,
    SweepOutcome as SweepEnding, find_sequentially as one_by_one,
};

/// The bugs that affected `run`, and that cause an exit with the same reason as `failure`. They need not be its cause.
#[doc(hidden)]
pub fn bugs_that_exit_first(
    simulation: &dyn Rerunnable,
    run: &Evidence,
    failure: &Failure,
) -> Vec<&'static str> {
    let rows = KNOWN_FAILURES
        .iter()
        .filter(|row| failure.exit.is_some() && failure.matches_known(row));
    rows.filter_map(|row| row.bug)
        .filter(|bug| KNOWN_FAILURES.iter().all(|row| row.case_of != Some(bug)))
        .filter(|bug| simulation.may_reach(bug) && simulation.is_changed_by(bug, run))
        .map(|bug| bug.id)
        .collect()
}

fn failures(outcome: &SeedOutcome) -> BTreeSet<Failure> {
    outcome.all_violations().map(Failure::of).collect()
}

impl Exploration {
    /// Reruns a seed with `baseline` on every real node, and compares the failures. Kept for callers of 0.1.2.
    #[doc(hidden)]
    pub fn compare(&self, outcome: &SeedOutcome, baseline: Release) -> Comparison<Failure> {
        let on_baseline = self.with_jars(baseline);
        let rerun = |exploration: &Exploration, schedule| {
            failures(&exploration.run_with_schedule(outcome.seed, schedule))
        };
        Comparison::of(
            (failures(outcome), |schedule| rerun(self, schedule)),
            (failures(&on_baseline.run_seed(outcome.seed)), |schedule| {
                rerun(&on_baseline, schedule)
            }),
        )
    }
}

#[doc(hidden)]
impl Exploration {
    deprecated_aliases! {
        rules_in_force => active_rules(&self) -> Vec<ActiveRule>;
        seed => run_seed(&self, seed: u64) -> SeedOutcome;
        of_recipe => from_recipe(recipe: Recipe, releases: &[Release], bugs: BugOverrides) -> Result<Self, RecipeError>;
        with => with_selection(self, selection: Selection) -> Result<Self, ImpossibleSelection>;
        to_reach => coverage_goals(&self) -> BTreeSet<CoverageEvent>;
        quirks => bug_overrides(&self) -> &BugOverrides;
    }
}

#[doc(hidden)]
impl SeedOutcome {
    deprecated_aliases! {
        rules_taken => effective_rules(&self, rules: &[ActiveRule]) -> Vec<ActiveRule>;
    }
}

#[doc(hidden)]
impl Situation {
    deprecated_aliases! {
        words => description(self) -> &'static str;
        takes => supports_voters(self, voters: u64) -> bool;
    }
}

#[doc(hidden)]
impl Failure {
    deprecated_aliases! {
        is_of => matches_known(&self, row: &KnownFailure) -> bool;
    }
}

#[doc(hidden)]
impl Sweep<'_> {
    deprecated_aliases! {
        given => files(&self) -> &InputFiles;
        with => scenario_with_fault(&self, point: &SweepPoint) -> Scenario;
        run_under => run_with_options(&self, point: &SweepPoint, options: &Options) -> (SweepRun, Option<ScenarioOutcome>);
    }
}
