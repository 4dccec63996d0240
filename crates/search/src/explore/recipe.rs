use std::collections::BTreeMap;

use invariants::Skip;
use releases::UnknownBug;
use scenario::action::QuorumKind;

use super::disk_damage::PlannedDamage;
use super::outcome::SeedOutcome;
use super::rejoin;
use crate::workload::{
    Administration, Clients, ClusterShape, Draw, Fault, FaultContract, FaultTiming, Faults,
    UnknownFault, parse_kind,
};

/// A test profile that is defined by data. Each seed starts a cluster, injects faults for some time, and then checks recovery.
///
/// `kraftsim explore` reads recipes from files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recipe {
    /// The possible numbers of voters. A number that is listed twice is chosen twice as often.
    pub voters: Vec<u64>,
    /// The maximum number of observers: controllers that are not voters.
    pub most_observers: u64,
    /// The kind of quorum; `None` to choose it at random for each seed.
    pub quorum: Option<QuorumKind>,
    /// The percentage of seeds that write small snapshots every few seconds, and delete old segments.
    pub small_checkpoints: u64,
    /// The percentage of seeds with a disk fault: one disk is damaged after the other faults.
    pub disk_mishaps: u64,
    /// The minimum and maximum length of the fault phase, in ms.
    pub faults_for_ms: (u64, u64),
    /// The longest time between two faults, in ms.
    pub longest_pause_ms: u64,
    /// Whether faults also happen shortly after a node became leader or its controller became active.
    pub at_activations: bool,
    /// Whether an administrator changes the voters and the features during the fault phase.
    pub changes: bool,
    /// Whether clients create topics and query the finalized features during the fault phase.
    pub clients: bool,
    /// Whether the faults are limited so that the cluster must recover. If not, only safety is checked.
    pub contract: FaultContract,
    /// The relative weight of each fault kind, keyed by its name, such as `power-loss`.
    pub faults: BTreeMap<String, u32>,
}

/// Why a recipe is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecipeError {
    #[error(transparent)]
    Fault(#[from] UnknownFault),
    /// A bug to inject or to fix has an unknown name.
    #[error(transparent)]
    Quirk(#[from] UnknownBug),
    /// The value `found` of the parameter that `what` describes is outside the range `least..=most`.
    #[error("{what} is {found}, and must be {least} to {most}")]
    Number {
        /// The parameter's key in a profile file.
        key: &'static str,
        what: &'static str,
        found: u64,
        least: u64,
        most: u64,
    },
}

/// The maximum number of voters, and of observers.
const MAX_VOTERS: u64 = 9;
/// The maximum length of the fault phase, and of a pause between faults: one hour.
const MAX_TIME_MS: u64 = 3_600_000;

impl Recipe {
    /// Checks the numbers and the names of the faults.
    pub fn check(&self) -> Result<(), RecipeError> {
        self.check_numbers()?;
        Ok(self.weights().map(drop)?)
    }

    fn check_numbers(&self) -> Result<(), RecipeError> {
        let (min_ms, max_ms) = self.faults_for_ms;
        let weights = self.faults.values().map(|weight| u64::from(*weight));
        let check = |key, what, found, least, most| {
            if (least..=most).contains(&found) {
                return Ok(());
            }
            Err(RecipeError::Number {
                key,
                what,
                found,
                least,
                most,
            })
        };
        for voters in &self.voters {
            check("voters", "a number of voters", *voters, 1, MAX_VOTERS)?;
        }
        let what = "the number of voter counts";
        check("voters", what, self.voters.len() as u64, 1, 100)?;
        let what = "the largest number of observers";
        check("max-observers", what, self.most_observers, 0, MAX_VOTERS)?;
        let what = "the percentage of small snapshots";
        check("small-snapshots", what, self.small_checkpoints, 0, 100)?;
        let what = "the percentage of disk faults";
        check("disk-faults", what, self.disk_mishaps, 0, 100)?;
        let what = "the shortest time with faults, in ms,";
        check("faults-for", what, min_ms, 0, max_ms)?;
        let what = "the longest time with faults, in ms,";
        check("faults-for", what, max_ms, 0, MAX_TIME_MS)?;
        let what = "the longest pause between faults, in ms,";
        check("max-pause", what, self.longest_pause_ms, 100, MAX_TIME_MS)?;
        check("faults", "the sum of all weights", weights.sum(), 0, 1_000)
    }

    fn weights(&self) -> Result<Vec<(Fault, u32)>, UnknownFault> {
        let parse = |(name, weight): (&String, &u32)| Ok((parse_kind(name)?, *weight));
        self.faults.iter().map(parse).collect()
    }

    pub(super) fn run_seed(&self, mut shape: ClusterShape) -> SeedOutcome {
        let mut rng = shape.rng("recipe");
        shape = shape.with_observers(rng.below(self.most_observers + 1));
        if rng.chance(self.small_checkpoints, 100) {
            shape = shape.with_short_logs();
        }
        shape = shape.with_random_idle_interval();
        let mut cluster = shape.cluster();
        cluster.start_all();
        let weights = self.weights().expect("the exploration has checked them");
        let (fault_rng, ids) = (cluster.rng("faults"), cluster.ids());
        let mut faults = Faults::weighted(
            fault_rng,
            ids,
            &weights,
            self.longest_pause_ms,
            self.contract,
        );
        if !self.at_activations {
            faults.timing = FaultTiming::Random;
        }
        if self.changes {
            // The voter set may shrink, and the voters that can lose data must stay a minority.
            faults = faults.limit_data_loss_to_one_node();
        }
        let damage = PlannedDamage::random(&cluster, self.disk_mishaps)
            .filter(|_| self.contract == FaultContract::Within);
        let mut description = format!("{shape}; {faults}");
        if let Some(damage) = &damage {
            description = format!("{description}; at the end {}", damage.description);
        }
        let mut recovered_in = cluster.await_controller();
        if recovered_in.is_some() {
            let now = cluster.run.now();
            if self.changes {
                let administration =
                    Administration::random(cluster.rng("administration"), &faults, &shape.rules);
                cluster.director.begin_administration(now, administration);
            }
            if let Some(damage) = &damage {
                damage.prepare(&mut cluster);
            }
            if self.clients {
                let clients = Clients::random(cluster.rng("clients"));
                cluster.director.begin_clients(now, clients);
            }
            let (min_ms, max_ms) = self.faults_for_ms;
            cluster.run_with_faults(faults, rng.millis(min_ms..max_ms + 1));
            if self.contract == FaultContract::Outside {
                cluster.skip(Skip::Liveness);
                recovered_in = cluster.heal_and_recover(None);
                return SeedOutcome::of(cluster, shape.seed, description, recovered_in);
            }
            recovered_in = cluster.check_recovery();
            let had_damage = damage.is_some();
            if let Some(damage) = damage.filter(|_| recovered_in.is_some()) {
                recovered_in = damage.inject(&mut cluster);
            }
            // The rejoin check needs a stable and complete voter set, which voter changes and disk damage rule out.
            let has_intact_voter_set = !self.changes && !had_damage;
            if recovered_in.is_some() && has_intact_voter_set && rng.chance(1, 2) {
                rejoin::check_minority_rejoin(&mut cluster);
            }
        }
        cluster.finish_run(shape.seed, description, recovered_in)
    }
}
