//! Generates random upgrade paths: the steps of Kafka's upgrade guide, with rollbacks and maintenance in between.

use determinism::Rng;
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION};
use releases::Release;
use scenario::action::{QuorumKind, RELEASE_VERSION};

use crate::error::Error;
use crate::expected::{ExpectedState, finalization};
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::step::{Fault, FeatureLevel, RollOrder, Step};
use workload::supports;

/// Generates an upgrade path from a seed. Each parameter is sampled from a list, in which repeating a value raises its weight.
///
/// The defaults match `kraftsim explore --from … --to …`, so a seed gives the same path in both.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[must_use]
pub struct Generator {
    from: Vec<Release>,
    to: Vec<Release>,
    voters: Vec<usize>,
    quorum: Option<QuorumKind>,
    brokers: Vec<Brokers>,
    faults: Vec<Fault>,
    max_steps: usize,
    is_latest: bool,
}

impl Generator {
    /// Generates upgrades from a release in `from` to one in `to`, and rollbacks. A path may pass through another release in `to`.
    pub fn new(
        from: impl IntoIterator<Item = Release>,
        to: impl IntoIterator<Item = Release>,
    ) -> Self {
        let with_brokers = [
            Brokers::Separate(1),
            Brokers::Separate(3),
            Brokers::Combined,
        ];
        Generator {
            from: from.into_iter().collect(),
            to: to.into_iter().collect(),
            voters: vec![1, 1, 3, 3, 3, 3, 3, 3, 3, 5],
            quorum: None,
            brokers: [&[Brokers::None; 7][..], &with_brokers].concat(),
            faults: Fault::ALL.to_vec(),
            max_steps: usize::MAX,
            is_latest: false,
        }
    }

    /// Every published release. The command line calls this set `any`.
    pub fn all_releases() -> Vec<Release> {
        Release::ALL
            .into_iter()
            .filter(|release| release.published() == *release)
            .collect()
    }

    /// Generates every kind of path, like `explore --profile latest`. The path of a seed may then change between releases of kraftsim.
    pub fn latest(self) -> Self {
        Generator {
            is_latest: true,
            ..self
        }
    }

    /// The numbers of initial voters. The default is mostly 3, and sometimes 1 or 5.
    pub fn voters(mut self, voters: impl IntoIterator<Item = usize>) -> Self {
        self.voters = voters.into_iter().collect();
        self
    }

    /// The kind of quorum at the first start. By default, each seed chooses one.
    pub fn quorum(mut self, quorum: QuorumKind) -> Self {
        self.quorum = Some(quorum);
        self
    }

    /// Sets the possible broker layouts. By default, 30% of the clusters have brokers.
    pub fn brokers(mut self, brokers: impl IntoIterator<Item = Brokers>) -> Self {
        self.brokers = brokers.into_iter().collect();
        self
    }

    /// The kinds of faults, of which about every fourth step gets one. The default is all, and an empty list means none.
    pub fn faults(mut self, faults: impl IntoIterator<Item = Fault>) -> Self {
        self.faults = faults.into_iter().collect();
        self
    }

    /// Generates only paths with at most this number of steps. Each still reaches a release of `to`.
    pub fn max_steps(self, max_steps: usize) -> Self {
        Generator { max_steps, ..self }
    }

    /// The pairs of releases that paths connect. A release is paired with itself only if there is no other pair.
    pub fn pairs(&self) -> Result<Vec<(Release, Release)>, Error> {
        if self.voters.is_empty() || self.brokers.is_empty() || self.max_steps == 0 {
            let message =
                "`voters` and `brokers` need at least one value, and `max_steps` must be above 0";
            return Err(Error::InvalidArgument(message.to_owned()));
        }
        let all = self
            .from
            .iter()
            .flat_map(|from| self.to.iter().map(move |to| (*from, *to)));
        let mut pairs: Vec<_> = all.filter(|(from, to)| from.base() <= to.base()).collect();
        if pairs.iter().any(|(from, to)| from != to) {
            pairs.retain(|(from, to)| from != to);
        }
        let (first, _) = *pairs.first().ok_or(Error::NoUpgrade)?;
        pairs.retain(|(from, _)| {
            self.quorum != Some(QuorumKind::Dynamic) || supports(*from, KRAFT_VERSION, 1)
        });
        let base = Setup {
            quorum: self.quorum.unwrap_or(QuorumKind::Static),
            ..Setup::new(pairs.first().map_or(first, |(from, _)| *from))
        };
        let sizes = self.voters.iter().map(|&voters| Setup { voters, ..base });
        for setup in sizes.chain(
            self.brokers
                .iter()
                .map(|&brokers| Setup { brokers, ..base }),
        ) {
            ExpectedState::new(setup).map_err(Error::UnsupportedCluster)?;
        }
        Ok(pairs)
    }

    /// The path of a seed. If the configuration is not valid, every seed has the same error.
    pub fn generate(&self, seed: u64) -> Result<UpgradePath, Error> {
        let mut rng = Rng::from_seed(seed).fork("operator");
        let (from, to) = pick(&mut rng, &self.pairs()?);
        let mut intermediates = self.to.clone();
        intermediates.retain(|release| from.base() < release.base() && release.base() < to.base());
        // Retry until a path is valid. Retries are rare, and mostly due to a dynamic quorum at an old metadata.version.
        for _ in 0..10_000 {
            let Ok(state) = ExpectedState::new(self.random_setup(from, &mut rng)) else {
                continue;
            };
            let intermediate = rng
                .pick(&intermediates)
                .copied()
                .filter(|_| rng.chance(1, 4));
            let mut draft = Draft {
                path: UpgradePath::new(seed, state.setup),
                state,
                rng: &mut rng,
            };
            draft.add_upgrade_steps(intermediate, to);
            let mut path = draft.path;
            path.steps.truncate(self.max_steps.saturating_add(1));
            let mut faults = self.faults.clone();
            let is_single_node =
                path.setup.voters == 1 && !matches!(path.setup.brokers, Brokers::Separate(_));
            faults.retain(|fault| *fault != Fault::Partition || !is_single_node);
            for planned in &mut path.steps {
                let random_fault = rng.pick(&faults).copied().filter(|_| rng.chance(1, 4));
                planned.fault = planned
                    .fault
                    .filter(|fault| faults.contains(fault))
                    .or(random_fault);
            }
            let has_combined_jar_nodes = path.has_jars() && path.setup.brokers == Brokers::Combined;
            if !has_combined_jar_nodes && path.steps().iter().any(|step| step.release() == Some(to))
            {
                return Ok(path);
            }
        }
        Err(Error::NoUpgrade)
    }

    fn random_setup(&self, release: Release, rng: &mut Rng) -> Setup {
        use History::{DeletedLogStart, Metadata, Snapshots};
        let features = release.features();
        let (oldest, latest) = (features.minimum_bootstrap.0, features.latest_production.0);
        let older = rng.range(oldest as u64, latest as u64) as i16;
        let versions = [&[oldest, older, older][..], &[latest; 7]].concat();
        let mut setup = Setup {
            metadata_version: pick(rng, &versions),
            quorum: self.quorum.unwrap_or(pick(rng, &QuorumKind::ALL)),
            voters: pick(rng, &self.voters),
            brokers: pick(rng, &self.brokers),
            history: pick(
                rng,
                &[Metadata, Metadata, Snapshots, Snapshots, DeletedLogStart],
            ),
            ..Setup::new(release)
        };
        let is_single_node =
            (setup.voters, setup.brokers, setup.quorum) == (1, Brokers::None, QuorumKind::Static);
        setup.has_wildcard_listener =
            is_single_node && !supports(release, KRAFT_VERSION, 1) && rng.chance(1, 2);
        setup
    }
}

fn pick<T: Copy>(rng: &mut Rng, choices: &[T]) -> T {
    *rng.pick(choices).expect("no list of choices is empty")
}

/// An upgrade path under construction. A method that returns `bool` reports whether it added its steps, unless noted.
struct Draft<'a> {
    path: UpgradePath,
    state: ExpectedState,
    rng: &'a mut Rng,
}

impl Draft<'_> {
    /// Adds `step` if the current state supports it.
    fn add(&mut self, step: Step) -> bool {
        let Ok(next) = self.state.after(step) else {
            return false;
        };
        self.state = next;
        self.path.push(step);
        true
    }

    fn add_upgrade_steps(&mut self, intermediate: Option<Release>, to: Release) {
        let (from, version) = (self.state.release, self.state.level(METADATA_VERSION));
        let latest = from.features().latest_production.0;
        if version < latest && (self.rng.chance(1, 3) || !supports(to, METADATA_VERSION, version)) {
            self.add(Step::Upgrade(FeatureLevel::new(METADATA_VERSION, latest)));
        }
        self.add_maintenance(1, 4);
        // A network partition interrupts the upgrade, and the operator rolls back with a full restart.
        if self.rng.chance(1, 10) && self.switch_release(to) {
            let last = self.path.steps.len() - 1;
            self.path.steps[last].fault = Some(Fault::Partition);
            self.add(Step::Restart(from));
            return;
        }
        if let Some(release) = intermediate {
            self.switch_release(release);
            if self.rng.chance(1, 2) {
                self.finalize();
            }
        }
        if self.rng.chance(1, 3)
            && self.roll_partly(to)
            && self.rng.chance(1, 2)
            && self.try_final_rollback()
        {
            return;
        }
        self.switch_release(to);
        self.add_maintenance(1, 3);
        if self.rng.chance(1, 4) && self.try_final_rollback() {
            return;
        }
        if self.state.release != to {
            self.switch_release(to);
        }
        self.finalize();
        self.add_maintenance(1, 2);
        let has_rolled_back = self.rng.chance(1, 2) && self.roll_back();
        // Only a restart shows whether the nodes can read what they have written at the new levels.
        if !has_rolled_back && self.rng.chance(1, 3) {
            self.switch_release(to);
        }
    }

    fn random_order(&mut self) -> RollOrder {
        use RollOrder::{BrokersFirst, LeaderFirst, LeaderLast, Random};
        let extra_order = match self.state.setup.brokers {
            Brokers::Separate(_) => BrokersFirst,
            _ => LeaderLast,
        };
        pick(self.rng, &[LeaderLast, LeaderFirst, Random, extra_order])
    }

    fn switch_release(&mut self, release: Release) -> bool {
        let step = if self.rng.chance(1, 6) {
            Step::Restart(release)
        } else {
            Step::Roll(release, self.random_order())
        };
        self.add(step)
    }

    fn roll_partly(&mut self, to: Release) -> bool {
        let nodes = self
            .rng
            .range(1, (self.state.nodes().len() as u64 - 1).max(1));
        let step = Step::PartialRoll(to, self.random_order(), nodes as usize);
        let is_added = self.add(step);
        if self.rng.chance(1, 3) {
            self.add(Step::RefusedUpdate(finalization(to)));
        }
        is_added
    }

    fn finalize(&mut self) {
        let mut update = finalization(self.state.release);
        if self.rng.chance(1, 3) {
            update.feature = METADATA_VERSION;
        }
        self.add(Step::Upgrade(update));
    }

    fn roll_back(&mut self) -> bool {
        let downgrades = self.state.downgrades_for_rollback();
        downgrades.is_some_and(|steps| steps.into_iter().all(|step| self.add(step)))
            && self.switch_release(self.state.setup.release)
    }

    /// Tries a rollback, and returns whether the path ends with it. Otherwise the operator continues with the upgrade.
    fn try_final_rollback(&mut self) -> bool {
        self.roll_back() && self.rng.chance(2, 3)
    }

    /// Adds up to three feature or voter changes. Before each one, it continues with probability `numerator / denominator`.
    fn add_maintenance(&mut self, numerator: u64, denominator: u64) {
        for _ in 0..3 {
            if !self.rng.chance(numerator, denominator) || !(0..10).any(|_| self.add_change()) {
                break;
            }
        }
    }

    fn add_change(&mut self) -> bool {
        let voters: Vec<NodeId> = self.state.voters.iter().copied().collect();
        let voter = pick(self.rng, &voters);
        match self.rng.below(12) {
            0 | 1 => self.make_dynamic(),
            2 => self.add(Step::AddController),
            3 => self.add(Step::RetireController(voter)),
            4 if self.add(Step::ReplaceController(voter)) => {
                if self.rng.chance(1, 2) {
                    self.make_dynamic();
                }
                true
            }
            _ => self.change_feature(),
        }
    }

    fn make_dynamic(&mut self) -> bool {
        let is_upgraded = self.state.level(KRAFT_VERSION) == 0
            && self.add(Step::Upgrade(FeatureLevel::new(KRAFT_VERSION, 1)));
        self.add(Step::UseBootstrapServers) || is_upgraded
    }

    fn change_feature(&mut self) -> bool {
        let table = self.state.release.features();
        let mut features: Vec<_> = table.features.iter().map(|feature| feature.name).collect();
        features.extend([METADATA_VERSION, METADATA_VERSION, RELEASE_VERSION]);
        let feature = pick(self.rng, &features);
        let difference = pick(self.rng, &[-2, -1, -1, -1, 1, 1, 1, 2]);
        let update = FeatureLevel::new(feature, self.state.level(feature) + difference);
        if difference > 0 {
            self.add(Step::Upgrade(update))
        } else {
            self.add(Step::Downgrade(update))
                || self.rng.chance(1, 3) && self.add(Step::RefusedUpdate(update))
        }
    }
}
