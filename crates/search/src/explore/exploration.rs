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
    admin, brokers, directories, idle_leaders, interrupted_bootstrap, large_log, limits, liveness,
    membership, metadata, setup, step_run, storage, troubled_start, voters,
};
use crate::workload::{
    Administration, Cluster, ClusterShape, FaultPlan, FaultTiming, Faults, Supervision,
};

/// The maximum time between the first and the last process start.
const START_SPREAD_MS: u64 = 3_000;
/// How long random faults are injected after a scripted [`Situation`].
const RANDOM_FAULT_DURATION: Time = Time::from_secs(5);
const FIRST_START_VOTER_COUNTS: &[u64] = &[1, 2, 3, 3, 3, 4, 5];
const MEMBERSHIP_VOTER_COUNTS: &[u64] = &[3, 4, 5];
const BROKER_VOTER_COUNTS: &[u64] = &[1, 3, 3];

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
    Recipe(Box<Recipe>, FaultPlan),
}

/// Generates one random run per seed, from a profile and the releases that its nodes may run.
#[derive(Clone, Debug)]
pub struct Exploration {
    source: RunSource,
    rules: Vec<Rules>,
    bugs: BugOverrides,
    selection: Selection,
    /// The number of an alternative schedule; `None` for the seed's original schedule.
    schedule: Option<u64>,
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
        let plan = recipe.plan()?;
        let source = RunSource::Recipe(Box::new(recipe), plan);
        Ok(Self::of(source, releases, bugs)?)
    }

    fn of(source: RunSource, releases: &[Release], bugs: BugOverrides) -> Result<Self, UnknownBug> {
        let rules = releases.iter().map(|release| bugs.rules(*release));
        Ok(Exploration {
            source,
            rules: rules.collect::<Result<_, _>>()?,
            bugs,
            selection: Selection::default(),
            schedule: None,
        })
    }

    /// Sets some of the parameters that a seed would otherwise choose at random.
    ///
    /// # Errors
    ///
    /// If a selected situation does not support the selected number of voters.
    pub fn with_selection(self, selection: Selection) -> Result<Self, ImpossibleSelection> {
        if let Some(voters) = selection.voters
            && let Some(&situation) = selection
                .situations
                .iter()
                .find(|situation| !situation.supports_voters(voters))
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
        let mut outcome = self.run(seed);
        let declared = outcome.script.iter().filter_map(|command| match command {
            Command::Declaration(Declaration::Without(id)) => Rules::known_bug(&id.value).ok(),
            _ => None,
        });
        let is_requested =
            |id| (self.bugs.without.iter()).any(|bug| Rules::known_bug(bug) == Ok(id));
        outcome.switched_off = declared.filter(|id| !is_requested(*id)).collect();
        outcome
    }

    fn run(&self, seed: u64) -> SeedOutcome {
        let is_drawn = |label, one_in| Rng::from_seed(seed).fork(label).chance(1, one_in);
        let has_majority_without_leader = self.selection.voters.is_none_or(|count| count >= 3);
        match &self.source {
            RunSource::Profile(
                Profile::Admin | Profile::Bootstrap | Profile::Metadata | Profile::Voters,
            ) if is_drawn("step run", 3) => {
                step_run::run_seed(seed, self.shape(seed, step_run::VOTER_COUNTS), &self.rules)
            }
            RunSource::Profile(Profile::Storage)
                if has_majority_without_leader && is_drawn("idle leaders", 4) =>
            {
                idle_leaders::run_seed(seed, self.shape(seed, &[3]))
            }
            RunSource::Profile(Profile::Limits)
                if has_majority_without_leader
                    && !crate::workload::has_only_static_voters(&self.rules)
                    && is_drawn("large log", 24) =>
            {
                large_log::run_seed(seed, self.shape(seed, &[3]), &self.rules[0])
            }
            RunSource::Profile(Profile::Directories | Profile::Setup)
                if self.rules.iter().all(interrupted_bootstrap::can_recover)
                    && is_drawn("interrupted bootstrap", 4) =>
            {
                interrupted_bootstrap::run_seed(seed, self.shape(seed, &[1, 3, 3]))
            }
            RunSource::Profile(Profile::Bootstrap | Profile::Directories | Profile::Setup)
                if is_drawn("troubled start", 3) =>
            {
                let shape = self.shape(seed, troubled_start::VOTER_COUNTS);
                troubled_start::run_seed(seed, &shape.with_random_chunk_sizes(&self.rules))
            }
            RunSource::Profile(profile @ (Profile::Bootstrap | Profile::Directories)) => {
                self.run_first_start(seed, *profile)
            }
            RunSource::Profile(Profile::Quorum) => self.run_quorum(seed),
            RunSource::Profile(Profile::Membership) => self.run_membership(seed),
            RunSource::Profile(profile @ (Profile::Brokers | Profile::Combined)) => {
                let shape = self.shape(seed, BROKER_VOTER_COUNTS);
                brokers::run_seed(seed, shape, &self.rules, *profile == Profile::Combined)
            }
            RunSource::Profile(Profile::Setup) => {
                setup::run_seed(seed, self.shape(seed, &[1, 1, 2, 2, 3]), &self.bugs)
            }
            RunSource::Profile(Profile::Admin) => {
                admin::run_seed(seed, self.shape(seed, &[1, 3, 3, 3, 4]), &self.rules)
            }
            RunSource::Profile(Profile::Metadata) => {
                metadata::run_seed(seed, self.shape(seed, &[1, 1, 1, 3]), &self.rules)
            }
            RunSource::Profile(Profile::Limits) => {
                limits::run_seed(seed, self.shape(seed, &[1, 1, 3, 3, 5]), &self.rules)
            }
            RunSource::Profile(Profile::Voters) => {
                let shape = self.shape_with_quorum(seed, &[3, 3, 4], Some(QuorumKind::Dynamic));
                voters::run_seed(seed, shape, &self.rules)
            }
            RunSource::Profile(Profile::Storage) => {
                storage::run_seed(seed, self.shape(seed, &[1, 3, 3]), &self.rules)
            }
            RunSource::Recipe(recipe, plan) => {
                let shape = self.shape_with_quorum(seed, &recipe.voters, recipe.quorum);
                recipe.run_seed(seed, plan, shape, &self.rules)
            }
        }
    }

    /// Runs the cluster of a seed with other delays and faults.
    #[doc(hidden)]
    pub fn run_with_schedule(&self, seed: u64, schedule: u64) -> SeedOutcome {
        let schedule = Some(schedule);
        let variant = Exploration {
            schedule,
            ..self.clone()
        };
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
        shape.world_seed = seed.wrapping_add(self.schedule.unwrap_or(0) << 32);
        shape
    }

    /// Staggers the starts, injects faults from the beginning, and then checks recovery.
    fn run_first_start(&self, seed: u64, profile: Profile) -> SeedOutcome {
        let mut shape = self.shape(seed, FIRST_START_VOTER_COUNTS);
        if profile == Profile::Directories && Rng::from_seed(seed).fork("checkpoints").chance(1, 3)
        {
            shape = shape.with_small_snapshots();
        }
        let shape = shape.with_random_chunk_sizes(&self.rules);
        let mut cluster = shape.cluster(Supervision::RestartAll);
        let directory_states = (profile == Profile::Directories)
            .then(|| format!("; {}", directories::prepare(&mut cluster, &shape, seed)));
        let mut start_rng = cluster.rng("pauses between starts");
        cluster.start_all(|| Time::from_millis(start_rng.below(START_SPREAD_MS)));
        let faults = random_faults(&cluster, FaultMix::FirstStart, FaultTiming::AfterElections);
        let description = format!("{shape}{}; {faults}", directory_states.unwrap_or_default());
        let mut rng = cluster.rng("length of the faults");
        let length = Time::from_millis(rng.range(2_000, 20_000));
        run_with_faults(&mut cluster, faults, length);
        let recovered_in = liveness::check_recovery(&mut cluster);
        liveness::finish_run(cluster, seed, description, recovered_in)
    }

    /// Brings a working quorum into a scripted [`Situation`], injects random faults, and then checks recovery.
    fn run_quorum(&self, seed: u64) -> SeedOutcome {
        let situation = Situation::random(seed, &self.selection.eligible_situations());
        let shape = self.shape(seed, situation.default_sizes());
        let shape = shape
            .with_random_snapshots(&self.rules)
            .with_random_idle_interval()
            .with_random_chunk_sizes(&self.rules);
        let mut cluster = shape.cluster(Supervision::RestartAll);
        let mut recovered_in = situation.run(&mut cluster);
        let mut faults = random_faults(&cluster, FaultMix::Quorum, FaultTiming::Random);
        if situation == Situation::DiskLost {
            faults = faults.without_data_loss();
        }
        let description = format!("{shape}; {situation}; {faults}");
        if recovered_in.is_some() {
            run_with_faults(&mut cluster, faults, RANDOM_FAULT_DURATION);
            recovered_in = liveness::check_recovery(&mut cluster);
        }
        liveness::finish_run(cluster, seed, description, recovered_in)
    }

    /// Changes the voters of a working quorum while faults are injected, and then checks recovery.
    fn run_membership(&self, seed: u64) -> SeedOutcome {
        let shape = self.shape(seed, MEMBERSHIP_VOTER_COUNTS);
        let mut rng = Rng::from_seed(seed).fork("membership");
        let shape = shape
            .with_observers(1, &self.rules)
            .with_random_snapshots(&self.rules)
            .with_random_chunk_sizes(&self.rules);
        let mut cluster = shape.cluster(Supervision::RestartAll);
        cluster.start_all(|| Time::ZERO);
        let faults = random_faults(&cluster, FaultMix::Quorum, FaultTiming::AfterElections)
            .limit_data_loss_to_one_node();
        let mut description = format!("{shape}; {faults}");
        let mut recovered_in = cluster.await_controller();
        if recovered_in.is_some() {
            let moved_voter = membership::move_a_voter(&mut cluster);
            if let Some(id) = moved_voter {
                description = format!("{description}; node {id} moves");
            }
            let administration =
                Administration::random(cluster.rng("administration"), &faults, &self.rules);
            let length = *rng.pick(&[15, 15, 70]).expect("the list is not empty");
            let length = Time::from_secs(length);
            let now = cluster.run.now();
            let mut voter_with_stale_address = None;
            match moved_voter {
                None => {
                    cluster.director.begin_administration(now, administration);
                    run_with_faults(&mut cluster, faults, length);
                }
                Some(id) => {
                    cluster.director.begin_faults(now, faults);
                    if let Some(rest) = membership::wait_for_address(&mut cluster, id, length) {
                        let now = cluster.run.now();
                        cluster.director.begin_administration(now, administration);
                        cluster.run_for(rest);
                    } else {
                        voter_with_stale_address = Some(id);
                    }
                }
            }
            recovered_in = liveness::check_recovery(&mut cluster);
            if let Some(id) = voter_with_stale_address.filter(|_| recovered_in.is_some()) {
                recovered_in = membership::check_address_update(&mut cluster, id).and(recovered_in);
            }
            if recovered_in.is_some() {
                membership::check_voter_change(&mut cluster, moved_voter);
            }
        }
        liveness::finish_run(cluster, seed, description, recovered_in)
    }
}

fn random_faults(cluster: &Cluster, mix: FaultMix, timing: FaultTiming) -> Faults {
    Faults::random(cluster.rng("faults"), cluster.ids(), &mix.weights(), timing)
}

fn run_with_faults(cluster: &mut Cluster, faults: Faults, length: Time) {
    cluster.director.begin_faults(cluster.run.now(), faults);
    cluster.run_for(length);
}
