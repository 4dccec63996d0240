use std::collections::BTreeSet;

use determinism::{Rng, Time};
use engine::run::BugOverrides;
use releases::{ActiveRule, Release, Rules, UnknownBug};
use scenario::Command;
use scenario::action::{Declaration, QuorumKind};

use super::coverage::{self, CoverageEvent};
use super::fault_weights::FaultMix;
use super::outcome::SeedOutcome;
use super::profile::Profile;
use super::recipe::{Recipe, RecipeError};
use super::selection::Selection;
use super::situation::Situation;
use super::{
    admin, brokers, directories, idle_leaders, interrupted_bootstrap, large_log, limits,
    membership, metadata, setup, step_run, storage, troubled_start, voters,
};
use crate::workload::{ClusterShape, Draw, FaultTiming, SMALL_SNAPSHOTS, has_only_static_voters};

/// The maximum time between the first and the last process start.
const START_SPREAD_MS: u64 = 3_000;
/// How long random faults are injected after a scripted [`Situation`].
const RANDOM_FAULT_DURATION: Time = Time::from_secs(5);

/// The selected situation does not support this number of voters.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("situation {} does not support {voters} voters; it needs {}", situation.name(), situation.voters())]
pub struct ImpossibleSelection {
    situation: Situation,
    voters: u64,
}

#[derive(Clone, Debug)]
enum RunSource {
    Profile(Profile),
    Recipe(Box<Recipe>),
}

/// Generates one random run per seed, from a profile and the releases that its nodes may run.
#[derive(Clone, Debug)]
pub struct Exploration {
    source: RunSource,
    rules: Vec<Rules>,
    bugs: BugOverrides,
    selection: Selection,
    /// The number of an alternative schedule; 0 for the seed's original schedule.
    schedule: u64,
}

impl Exploration {
    /// Creates the runs of `profile`. Each node runs a random one of `releases`, with known bugs injected or fixed as `bugs` specifies.
    ///
    /// # Errors
    ///
    /// If a known bug does not exist.
    pub fn new(
        profile: Profile,
        releases: &[Release],
        bugs: BugOverrides,
    ) -> Result<Self, UnknownBug> {
        Self::of(RunSource::Profile(profile), releases, bugs)
    }

    /// Like [`Self::new`], for a profile that is not built in.
    ///
    /// # Errors
    ///
    /// If the recipe is invalid, or a known bug does not exist.
    pub fn from_recipe(
        recipe: Recipe,
        releases: &[Release],
        bugs: BugOverrides,
    ) -> Result<Self, RecipeError> {
        recipe.check()?;
        let source = RunSource::Recipe(Box::new(recipe));
        Ok(Self::of(source, releases, bugs)?)
    }

    fn of(source: RunSource, releases: &[Release], bugs: BugOverrides) -> Result<Self, UnknownBug> {
        let rules = releases.iter().map(|release| bugs.rules(*release));
        Ok(Exploration {
            source,
            rules: rules.collect::<Result<_, _>>()?,
            bugs,
            selection: Selection::default(),
            schedule: 0,
        })
    }

    /// Sets some of the parameters that a seed would otherwise choose at random.
    ///
    /// # Errors
    ///
    /// If a selected situation does not support the selected number of voters.
    pub fn with_selection(self, selection: Selection) -> Result<Self, ImpossibleSelection> {
        let mut situations = selection.situations.iter();
        if let Some(voters) = selection.voters
            && let Some(&situation) =
                situations.find(|situation| !situation.supports_voters(voters))
        {
            return Err(ImpossibleSelection { situation, voters });
        }
        if selection.eligible_situations().is_empty()
            && matches!(self.source, RunSource::Profile(Profile::Quorum))
        {
            return Err(ImpossibleSelection {
                situation: Situation::FirstElection,
                voters: selection.voters.unwrap_or_default(),
            });
        }
        Ok(Exploration { selection, ..self })
    }

    /// The coverage points that the runs of many seeds should reach.
    pub fn coverage_goals(&self) -> BTreeSet<CoverageEvent> {
        coverage::goals(&self.rules)
    }

    /// The rules and known bugs of all releases, without duplicates.
    pub fn active_rules(&self) -> Vec<ActiveRule> {
        let all: BTreeSet<_> = self.rules.iter().flat_map(Rules::active_rules).collect();
        all.into_iter().collect()
    }

    /// Runs one seed. The same seed always gives the same outcome.
    pub fn run_seed(&self, seed: u64) -> SeedOutcome {
        let mut outcome = match &self.source {
            RunSource::Profile(profile) => self.run_profile(seed, *profile),
            RunSource::Recipe(recipe) => {
                let shape = self.shape_with_quorum(seed, &recipe.voters, recipe.quorum);
                recipe.run_seed(shape)
            }
        };
        let declared = outcome.script.iter().filter_map(|command| match command {
            Command::Declaration(Declaration::Without(id)) => Rules::known_bug(&id.value).ok(),
            _ => None,
        });
        let is_requested =
            |id| (self.bugs.without.iter()).any(|bug| Rules::known_bug(bug) == Ok(id));
        outcome.switched_off = declared.filter(|id| !is_requested(*id)).collect();
        outcome
    }

    fn run_profile(&self, seed: u64, profile: Profile) -> SeedOutcome {
        let is_drawn = |label, one_in| Rng::from_seed(seed).fork(label).chance(1, one_in);
        let has_majority_without_leader = self.selection.voters.is_none_or(|count| count >= 3);
        let (shape, rules) = (|counts: &[u64]| self.shape(seed, counts), &self.rules[..]);
        match profile {
            Profile::Admin | Profile::Bootstrap | Profile::Metadata | Profile::Voters
                if is_drawn("step run", 3) =>
            {
                step_run::run_seed(shape(&[1, 3, 3, 3, 3, 4, 5]))
            }
            Profile::Storage if has_majority_without_leader && is_drawn("idle leaders", 4) => {
                idle_leaders::run_seed(shape(&[3]))
            }
            Profile::Limits
                if has_majority_without_leader
                    && !has_only_static_voters(rules)
                    && is_drawn("large log", 24) =>
            {
                large_log::run_seed(shape(&[3]))
            }
            Profile::Directories | Profile::Setup
                if rules.iter().all(interrupted_bootstrap::can_recover)
                    && is_drawn("interrupted bootstrap", 4) =>
            {
                interrupted_bootstrap::run_seed(shape(&[1, 3, 3]))
            }
            Profile::Bootstrap | Profile::Directories | Profile::Setup
                if is_drawn("troubled start", 3) =>
            {
                let shape = shape(&[1, 2, 3, 3, 3, 3, 5]).with_random_chunk_sizes();
                troubled_start::run_seed(&shape)
            }
            Profile::Bootstrap | Profile::Directories => self.run_first_start(seed, profile),
            Profile::Quorum => self.run_quorum(seed),
            Profile::Membership => membership::run_seed(shape(&[3, 4, 5])),
            Profile::Brokers => brokers::run_seed(shape(&[1, 3, 3]), false),
            Profile::Combined => brokers::run_seed(shape(&[1, 3, 3]), true),
            Profile::Setup => setup::run_seed(shape(&[1, 1, 2, 2, 3])),
            Profile::Admin => admin::run_seed(shape(&[1, 3, 3, 3, 4])),
            Profile::Metadata => metadata::run_seed(shape(&[1, 1, 1, 3])),
            Profile::Limits => limits::run_seed(shape(&[1, 1, 3, 3, 5])),
            Profile::Storage => storage::run_seed(shape(&[1, 3, 3])),
            Profile::Voters => {
                let shape = self.shape_with_quorum(seed, &[3, 3, 4], Some(QuorumKind::Dynamic));
                voters::run_seed(shape)
            }
        }
    }

    /// Runs the cluster of a seed with other delays and faults.
    #[doc(hidden)]
    pub fn run_with_schedule(&self, seed: u64, schedule: u64) -> SeedOutcome {
        let mut variant = self.clone();
        variant.schedule = schedule;
        variant.run_seed(seed)
    }

    pub fn bug_overrides(&self) -> &BugOverrides {
        &self.bugs
    }

    /// The releases that nodes may run.
    #[doc(hidden)]
    pub fn releases(&self) -> impl Iterator<Item = Release> {
        self.rules.iter().map(|rules| rules.release)
    }

    fn shape(&self, seed: u64, voter_counts: &[u64]) -> ClusterShape {
        self.shape_with_quorum(seed, voter_counts, None)
    }

    fn shape_with_quorum(
        &self,
        seed: u64,
        voter_counts: &[u64],
        quorum: Option<QuorumKind>,
    ) -> ClusterShape {
        let overrides = (self.selection.quorum.or(quorum), self.selection.voters);
        let mut shape =
            ClusterShape::random(seed, voter_counts, (&self.rules, &self.bugs), overrides);
        shape.world_seed = seed.wrapping_add(self.schedule << 32);
        shape
    }

    /// Staggers the starts, injects faults from the beginning, and then checks recovery.
    fn run_first_start(&self, seed: u64, profile: Profile) -> SeedOutcome {
        let mut shape = self.shape(seed, &[1, 2, 3, 3, 3, 4, 5]);
        if profile == Profile::Directories && shape.rng("checkpoints").chance(1, 3) {
            shape = shape.with_settings(&SMALL_SNAPSHOTS);
        }
        let shape = shape.with_random_chunk_sizes();
        let mut cluster = shape.cluster();
        let directory_states = (profile == Profile::Directories)
            .then(|| format!("; {}", directories::prepare(&mut cluster, &shape)));
        let mut start_rng = cluster.rng("pauses between starts");
        cluster.start_staggered(|| start_rng.millis(0..START_SPREAD_MS));
        let faults =
            FaultMix::FirstStart.draw(&cluster, cluster.ids(), FaultTiming::AfterElections);
        let description = format!("{shape}{}; {faults}", directory_states.unwrap_or_default());
        let length = cluster.rng("length of the faults").millis(2_000..20_000);
        cluster.run_with_faults(faults, length);
        let recovered_in = cluster.check_recovery();
        cluster.finish_run(seed, description, recovered_in)
    }

    /// Brings a working quorum into a scripted [`Situation`], injects random faults, and then checks recovery.
    fn run_quorum(&self, seed: u64) -> SeedOutcome {
        let mut rng = Rng::from_seed(seed).fork("situation");
        let situation = rng.choose(&self.selection.eligible_situations());
        let shape = self.shape(seed, situation.default_sizes());
        let shape = shape
            .with_random_snapshots()
            .with_random_idle_interval()
            .with_random_chunk_sizes();
        let mut cluster = shape.cluster();
        let mut recovered_in = situation.run(&mut cluster);
        let mut faults = FaultMix::Quorum.draw(&cluster, cluster.ids(), FaultTiming::Random);
        if situation == Situation::DiskLost {
            faults = faults.without_data_loss();
        }
        let description = format!("{shape}; {}; {faults}", situation.description());
        if recovered_in.is_some() {
            cluster.run_with_faults(faults, RANDOM_FAULT_DURATION);
            recovered_in = cluster.check_recovery();
        }
        cluster.finish_run(seed, description, recovered_in)
    }
}
