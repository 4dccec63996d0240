use std::collections::BTreeMap;

use determinism::{Rng, Time};
use invariants::Skip;
use releases::{Rules, UnknownBug};

use super::disk_damage::PlannedDamage;
use super::liveness::{self, CLUSTER_RECOVERS, LIVENESS_BOUND};
use super::outcome::SeedOutcome;
use super::rejoin;
use crate::cluster::{
    Administration, Clients, ClusterShape, FaultContract, FaultPlan, FaultTiming, Faults,
    Supervision, UnknownFault,
};
use scenario::action::QuorumKind;
use scenario::condition::Fact;

/// The parameters of a profile. Each seed starts a cluster, injects faults for some time, and then checks recovery.
///
/// `kraftsim explore` reads recipes from files.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Recipe {
    /// The possible numbers of voters. A number that is listed twice is drawn twice as often.
    pub voters: Vec<u64>,
    /// The largest number of controllers that are not voters.
    pub most_observers: u64,
    /// The kind of quorum; `None` if each seed draws it.
    pub quorum: Option<QuorumKind>,
    /// The percentage of seeds that write small snapshots every few seconds, and delete old segments.
    pub small_checkpoints: u64,
    /// The percentage of seeds in which one disk is damaged after the other faults.
    pub disk_mishaps: u64,
    /// The minimum and maximum length of the fault phase, in ms.
    pub faults_for_ms: (u64, u64),
    /// The longest time between two faults, in ms.
    pub longest_pause_ms: u64,
    /// Whether faults also happen shortly after a node became leader or its controller became active.
    pub at_activations: bool,
    /// Whether an administrator changes the voters and the features meanwhile.
    pub changes: bool,
    /// Whether clients create topics and ask for the finalized features meanwhile.
    pub clients: bool,
    /// Runs outside the contract are only checked for safety.
    pub contract: FaultContract,
    /// How often each kind of fault is drawn, relative to the others. An example of a name is `power-loss`.
    pub faults: BTreeMap<String, u32>,
}

/// Why a recipe is invalid.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum RecipeError {
    #[error(transparent)]
    Fault(#[from] UnknownFault),
    #[error(transparent)]
    Quirk(#[from] UnknownBug),
    /// A number is out of range.
    #[error("{what} is {found}, and must be {least} to {most}")]
    Number {
        /// The name in a profile file.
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
const MAX_MS: u64 = 3_600_000;

impl Recipe {
    /// Checks the numbers and the names of the faults.
    pub fn check(&self) -> Result<(), RecipeError> {
        self.plan().map(|_| ())
    }

    fn check_numbers(&self) -> Result<(), RecipeError> {
        let (min_ms, max_ms) = self.faults_for_ms;
        let weights = self.faults.values().map(|weight| u64::from(*weight));
        let voters = self
            .voters
            .iter()
            .map(|voters| ("voters", "a number of voters", *voters, 1, MAX_VOTERS));
        let others = [
            (
                "voters",
                "the number of voter counts",
                self.voters.len() as u64,
                1,
                100,
            ),
            (
                "max-observers",
                "the largest number of observers",
                self.most_observers,
                0,
                MAX_VOTERS,
            ),
            (
                "small-checkpoints",
                "the percentage of small snapshots",
                self.small_checkpoints,
                0,
                100,
            ),
            (
                "disk-mishaps",
                "the percentage of disk faults",
                self.disk_mishaps,
                0,
                100,
            ),
            (
                "faults-for",
                "the shortest time with faults, in ms,",
                min_ms,
                0,
                max_ms,
            ),
            (
                "faults-for",
                "the longest time with faults, in ms,",
                max_ms,
                0,
                MAX_MS,
            ),
            (
                "max-pause",
                "the longest pause between faults, in ms,",
                self.longest_pause_ms,
                100,
                MAX_MS,
            ),
            ("faults", "the sum of all weights", weights.sum(), 0, 1_000),
        ];
        let mut numbers = voters.chain(others);
        match numbers.find(|(_, _, found, least, most)| !(least..=most).contains(&found)) {
            None => Ok(()),
            Some((key, what, found, least, most)) => Err(RecipeError::Number {
                key,
                what,
                found,
                least,
                most,
            }),
        }
    }

    pub(super) fn plan(&self) -> Result<FaultPlan, RecipeError> {
        self.check_numbers()?;
        let strikes = if self.at_activations {
            FaultTiming::AtStages
        } else {
            FaultTiming::AtAnyTime
        };
        let pause_ms = self.longest_pause_ms;
        let plan = FaultPlan::new(&self.faults, pause_ms, strikes, self.contract);
        Ok(plan?)
    }

    /// Runs one seed.
    pub(super) fn seed(
        &self,
        seed: u64,
        plan: &FaultPlan,
        mut shape: ClusterShape,
        rules: &[Rules],
    ) -> SeedOutcome {
        let mut draw = Rng::from_seed(seed).fork("recipe");
        let observers = draw.below(self.most_observers + 1);
        if observers > 0 {
            shape = shape.with_observers(observers, rules);
        }
        if draw.chance(self.small_checkpoints, 100) {
            shape = shape.with_short_logs(rules);
        }
        shape = shape.with_drawn_idle_interval();
        let mut cluster = shape.cluster(Supervision::OfAll);
        cluster.start_all(|| Time::ZERO);
        let rng = cluster.run.world().stream("faults");
        let mut faults = Faults::planned(rng, cluster.ids(), plan);
        if self.changes {
            // The voter set may shrink, and the voters that can lose data must stay a minority.
            faults = faults.with_one_fragile();
        }
        let damage = PlannedDamage::drawn(&cluster, self.disk_mishaps)
            .filter(|_| self.contract == FaultContract::Kept);
        let mut drawn = format!("{shape}; {faults}");
        if let Some(damage) = &damage {
            drawn = format!("{drawn}; at the end {}", damage.description);
        }
        let mut recovered_in = cluster.wait(Fact::Working, LIVENESS_BOUND, Some(CLUSTER_RECOVERS));
        if recovered_in.is_some() {
            let now = cluster.run.now();
            if self.changes {
                let least = if faults.power_fails() { 3 } else { 2 };
                let releases = rules.iter().map(|rules| rules.release).collect();
                let rng = cluster.run.world().stream("administration");
                let administration = Administration::drawn(rng, least, releases);
                cluster.director.begin_administration(now, administration);
            }
            if let Some(damage) = &damage {
                damage.prepare(&mut cluster);
            }
            if self.clients {
                let clients = Clients::drawn(cluster.run.world().stream("clients"));
                cluster.director.begin_clients(now, clients);
            }
            let (least, most) = self.faults_for_ms;
            cluster.director.begin_faults(now, faults);
            cluster.run_for(Time::from_millis(draw.range(least, most + 1)));
            if self.contract == FaultContract::Left {
                cluster.skip(Skip::Liveness);
                recovered_in = liveness::recovery(&mut cluster, None);
                return SeedOutcome::of(cluster, seed, drawn, recovered_in);
            }
            recovered_in = liveness::phase(&mut cluster);
            let had_damage = damage.is_some();
            if let Some(damage) = damage.filter(|_| recovered_in.is_some()) {
                recovered_in = damage.inject(&mut cluster);
            }
            // While the voters change, the leader may be removed. After disk damage, a voter may be missing: then the leader needs
            // all others.
            let is_whole = !self.changes && !had_damage;
            if recovered_in.is_some() && is_whole && draw.chance(1, 2) {
                rejoin::minority_returns(&mut cluster);
            }
        }
        liveness::outcome(cluster, seed, drawn, recovered_in)
    }
}
