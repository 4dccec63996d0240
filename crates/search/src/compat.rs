//! Compatibility with earlier kraftsim releases.

use crate::Sweep;
use crate::SweepPoint;
use crate::SweepRun;
use crate::cluster::Cluster;
use crate::cluster::ClusterShape;
use crate::cluster::Supervision;
use crate::explore::CoverageEvent;
use crate::explore::ImpossibleSelection;
use crate::explore::Recipe;
use crate::explore::RecipeError;
use crate::explore::Selection;
use crate::explore::Situation;
use determinism::Rng;
use engine::playback::InputFiles;
use engine::playback::Options;
use engine::playback::ScenarioOutcome;
use engine::run::BugOverrides;
use engine::run::Run;
use invariants::known_failures::KnownFailure;
use releases::ActiveRule;
use scenario::Command;
use scenario::Scenario;
use scenario::action::Declaration;
use std::collections::BTreeMap;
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
        let rerun = |side: &Exploration, schedule| {
            failures(&side.run_with_schedule(outcome.seed, schedule))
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
impl Director {
    pub fn let_go(&mut self, at: Time, id: NodeId) {
        self.allow_restart(at, id);
    }

    pub fn begin_strikes(&mut self, faults: Faults) {
        self.begin_stage_faults(faults);
    }

    #[deprecated = "use `disable_restart`"]
    pub fn hold(&mut self, id: NodeId) {
        self.disable_restart(id);
    }

    #[deprecated = "use `set_next_release`"]
    pub fn next_runs(&mut self, id: NodeId, release: Release) {
        self.set_next_release(id, release);
    }

    #[deprecated = "use `fault_count`"]
    pub fn faults_done(&self) -> u64 {
        self.fault_count()
    }
}

#[doc(hidden)]
impl Cluster {
    #[deprecated = "use `from_run`"]
    pub fn over(
        run: Run,
        preamble: Vec<Command>,
        releases: BTreeMap<NodeId, Release>,
        supervision: Supervision,
    ) -> Self {
        Self::from_run(run, preamble, releases, supervision)
    }

    #[deprecated = "use `record_declaration`"]
    pub fn note(&mut self, declaration: Declaration) {
        self.record_declaration(declaration);
    }

    #[deprecated = "use `crash_without_restart`"]
    pub fn hold_down(&mut self, id: NodeId) {
        self.crash_without_restart(id);
    }
}

#[doc(hidden)]
impl Faults {
    #[deprecated = "use `isolating_leaders`"]
    pub fn of_leaders(rng: Rng) -> Self {
        Self::isolating_leaders(rng)
    }
}

#[doc(hidden)]
impl ClusterShape {
    #[deprecated = "use `with_small_snapshots`"]
    #[must_use]
    pub fn with_small_checkpoints(self) -> Self {
        self.with_small_snapshots()
    }

    #[deprecated = "use `with_bug_overrides`"]
    #[must_use]
    pub fn with_quirks(self, bugs: BugOverrides) -> Self {
        self.with_bug_overrides(bugs)
    }
}

#[doc(hidden)]
impl Exploration {
    #[deprecated = "use `active_rules`"]
    pub fn rules_in_force(&self) -> Vec<ActiveRule> {
        self.active_rules()
    }

    #[deprecated = "use `run_seed`"]
    pub fn seed(&self, seed: u64) -> SeedOutcome {
        self.run_seed(seed)
    }

    #[deprecated = "use `from_recipe`"]
    pub fn of_recipe(
        recipe: Recipe,
        releases: &[Release],
        bugs: BugOverrides,
    ) -> Result<Self, RecipeError> {
        Self::from_recipe(recipe, releases, bugs)
    }

    #[deprecated = "use `with_selection`"]
    pub fn with(self, selection: Selection) -> Result<Self, ImpossibleSelection> {
        self.with_selection(selection)
    }

    #[deprecated = "use `coverage_goals`"]
    pub fn to_reach(&self) -> BTreeSet<CoverageEvent> {
        self.coverage_goals()
    }

    #[deprecated = "use `bug_overrides`"]
    pub fn quirks(&self) -> &BugOverrides {
        self.bug_overrides()
    }
}

#[doc(hidden)]
impl SeedOutcome {
    #[deprecated = "use `effective_rules`"]
    pub fn rules_taken(&self, rules: &[ActiveRule]) -> Vec<ActiveRule> {
        self.effective_rules(rules)
    }
}

#[doc(hidden)]
impl Situation {
    #[deprecated = "use `description`"]
    pub fn words(self) -> &'static str {
        self.description()
    }

    #[deprecated = "use `supports_voters`"]
    pub fn takes(self, voters: u64) -> bool {
        self.supports_voters(voters)
    }
}

#[doc(hidden)]
impl Failure {
    #[deprecated = "use `matches_known`"]
    pub fn is_of(&self, row: &KnownFailure) -> bool {
        self.matches_known(row)
    }
}

#[doc(hidden)]
impl Sweep<'_> {
    #[deprecated = "use `files`"]
    pub fn given(&self) -> &InputFiles {
        self.files()
    }

    #[deprecated = "use `scenario_with_fault`"]
    pub fn with(&self, point: &SweepPoint) -> Scenario {
        self.scenario_with_fault(point)
    }

    #[deprecated = "use `run_with_options`"]
    pub fn run_under(
        &self,
        point: &SweepPoint,
        options: &Options,
    ) -> (SweepRun, Option<ScenarioOutcome>) {
        self.run_with_options(point, options)
    }
}
