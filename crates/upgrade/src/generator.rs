//! Generates random upgrade paths: the steps of Kafka's upgrade guide, with rollbacks and maintenance in between.
//!
//! A seed draws these:
//!
//! * **The environment:** `lan` in three paths of four, about half of them with other times for links or syncs.
//! * **The nodes:** one, three or five voters, an observer in a third of the dynamic quorums, and brokers in three paths of ten.
//! * **The format:** the old, the new or an earlier tool, with any metadata.version and options. Later nodes have options of their own.
//! * **An early upgrade:** before the first start, for some of the nodes, or with a kill during the first activation. Together with the
//!   tools, this gives each state of KIP-1170.
//! * **What differs:** each config, feature level and record version in which the tables of the two releases differ. A path uses it
//!   before the roll, and again after the steps.
//! * **Mistakes,** which must be refused: a level that is too new or lacks its dependency, the wrong direction, `--unsafe`, an upgrade
//!   while an old node is down, and voter changes that cannot apply.
//! * **Maintenance,** in half of the paths. Clients delete or change the formatted users, and a voter that is removed is sometimes slow.
//!   Nodes run `format --ignore-formatted` before a start, some with an added disk. Which nodes are new, which one leads a mixed quorum,
//!   and which one is down during a feature update is drawn evenly. An early upgrade of a dynamic quorum tries to finalize before its
//!   old voter has registered.

mod draft;
mod faults;
mod formats;
mod unsupported;

use determinism::Rng;
use itertools::iproduct;
use records::feature::KRAFT_VERSION;
use releases::Release;
use scenario::action::{EnvironmentKind, QuorumKind};

use self::draft::Draft;
use crate::error::Error;
use crate::expected::ExpectedState;
use crate::format::FormatOptions;
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::step::Step;
use crate::stored_config::{Scope, differing_configs, differing_properties};
use search::workload::{
    Draw, Fault, random_environment, random_start_time, random_zone_latency, supports,
};

/// How many supported paths are searched for a point at which one kind of unsupported step applies.
const PATHS_PER_UNSUPPORTED_STEP: usize = 30;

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
    has_unsupported_step: bool,
    environment: Option<EnvironmentKind>,
    /// The only path, which each seed gives another timing.
    fixed: Option<Box<UpgradePath>>,
}

impl Generator {
    /// Generates upgrades from a release in `from` to one in `to`, and rollbacks. A path may pass through another release in `to`,
    /// or through an older one in `from`.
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
            has_unsupported_step: false,
            environment: None,
            fixed: None,
        }
    }

    /// Every published release. The command line calls this set `any`.
    pub fn all_releases() -> Vec<Release> {
        Release::ALL
            .into_iter()
            .filter(|release| release.published() == *release)
            .collect()
    }

    /// Selects the profile `latest`, which is the default.
    pub fn latest(self) -> Self {
        self
    }

    /// Gives each path one [`UnsupportedStep`](crate::UnsupportedStep), unless none applies to its releases and its cluster.
    pub fn unsupported(mut self) -> Self {
        self.has_unsupported_step = true;
        self
    }

    /// Generates only this path, with each seed.
    #[doc(hidden)]
    pub fn fixed(mut self, path: UpgradePath) -> Self {
        self.fixed = Some(Box::new(path));
        self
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

    /// The network and the disks of every path. By default, each seed chooses them, and most choose `lan`.
    pub fn environment(mut self, environment: EnvironmentKind) -> Self {
        self.environment = Some(environment);
        self
    }

    /// Sets the possible broker layouts. By default, 30% of the clusters have brokers.
    pub fn brokers(mut self, brokers: impl IntoIterator<Item = Brokers>) -> Self {
        self.brokers = brokers.into_iter().collect();
        self
    }

    /// The kinds of faults, of which a step gets at most one. The default is all, and an empty list means none.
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
        if let Some(path) = &self.fixed {
            let releases = path.releases().into_iter();
            return Ok(releases.map(|to| (path.setup.release, to)).collect());
        }
        if self.voters.is_empty() || self.brokers.is_empty() || self.max_steps == 0 {
            let message =
                "`voters` and `brokers` need at least one value, and `max_steps` must be above 0";
            return Err(Error::InvalidArgument(message.to_owned()));
        }
        let mut releases = self.from.iter().chain(&self.to);
        if self.has_unsupported_step && releases.any(|release| release.runs_on_jars()) {
            let message = "unsupported steps cannot run on jars; leave out one or the other";
            return Err(Error::InvalidArgument(message.to_owned()));
        }
        let all = iproduct!(self.from.clone(), self.to.clone());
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
        let layouts = self
            .brokers
            .iter()
            .map(|&brokers| Setup { brokers, ..base });
        for setup in sizes.chain(layouts) {
            ExpectedState::new(&setup).map_err(Error::UnsupportedCluster)?;
        }
        Ok(pairs)
    }

    /// The path of a seed. If the configuration is not valid, every seed has the same error.
    pub fn generate(&self, seed: u64) -> Result<UpgradePath, Error> {
        if let Some(path) = &self.fixed {
            return Ok(UpgradePath {
                seed,
                ..(**path).clone()
            });
        }
        let rng = &mut Rng::from_seed(seed).fork("operator");
        let (from, to) = rng.choose(&self.pairs()?);
        if self.has_unsupported_step {
            for step in unsupported::candidates(&self.from, rng) {
                for _ in 0..PATHS_PER_UNSUPPORTED_STEP {
                    let path = self.supported_path(seed, from, to, rng)?;
                    let path = unsupported::insert(path, step, &self.to, rng);
                    if let Some(path) = path.filter(|path| path.steps().len() <= self.max_steps) {
                        return Ok(path);
                    }
                }
            }
        }
        self.supported_path(seed, from, to, rng)
    }

    fn supported_path(
        &self,
        seed: u64,
        from: Release,
        to: Release,
        rng: &mut Rng,
    ) -> Result<UpgradePath, Error> {
        let mut intermediates = self.to.clone();
        intermediates.retain(|release| from.base() < release.base() && release.base() < to.base());
        let mut older = self.from.clone();
        older.retain(|release| release.base() < from.base());
        // Retry until a path is valid. Most retries are due to a format that the tool refuses.
        for _ in 0..10_000 {
            let mut setup = self.random_setup(from, rng);
            formats::vary(&mut setup, to, rng);
            setup.environment = (self.environment).unwrap_or_else(|| random_environment(seed));
            if self.environment.is_none() {
                setup.start_time = random_start_time(seed, setup.environment);
                setup.zone_latency = random_zone_latency(seed, setup.environment);
            }
            let Ok(state) = ExpectedState::new(&setup) else {
                continue;
            };
            let drawn = rng.pick(&intermediates).copied();
            let intermediate = drawn.filter(|_| rng.chance(1, 4) && setup.early_upgrade.is_none());
            let mut draft = Draft {
                path: UpgradePath::new(seed, state.setup),
                state,
                rng,
                target: to,
            };
            draft.visit_older_release(&older);
            draft.add_upgrade_steps(intermediate);
            let mut path = draft.path;
            path.steps.truncate(self.max_steps.saturating_add(1));
            add_differences(&mut path, to, rng);
            faults::add(&mut path, &self.faults, rng);
            let has_combined_jar_nodes = path.has_jars() && path.setup.brokers == Brokers::Combined;
            let reaches_target = path.setup.early_upgrade.is_some()
                || path.steps().iter().any(|step| step.release() == Some(to));
            if !has_combined_jar_nodes && reaches_target {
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
        let versions = [&[oldest, oldest, older, older][..], &[latest; 4]].concat();
        let histories = [Metadata, Metadata, Snapshots, Snapshots, DeletedLogStart];
        let mut setup = Setup {
            metadata_version: rng.choose(&versions),
            quorum: self.quorum.unwrap_or(rng.choose(&QuorumKind::ALL)),
            voters: rng.choose(&self.voters),
            brokers: rng.choose(&self.brokers),
            history: rng.choose(&histories),
            ..Setup::new(release)
        };
        setup.observers = usize::from(setup.quorum == QuorumKind::Dynamic && rng.chance(1, 3));
        let is_single_node =
            (setup.voters, setup.brokers, setup.quorum) == (1, Brokers::None, QuorumKind::Static);
        setup.has_wildcard_listener =
            is_single_node && !supports(release, KRAFT_VERSION, 1) && rng.chance(1, 2);
        setup
    }
}

/// Lets clients use the configs and the records that differ between the releases.
fn add_differences(path: &mut UpgradePath, to: Release, rng: &mut Rng) {
    path.setup.touches_records = rng.chance(2, 3);
    let mut configs = differing_configs(path.setup.release, to);
    // Brokers validate their own defaults, and the model does not know all of their rules.
    configs.retain(|config| config.scope == Scope::Topic || path.setup.brokers == Brokers::None);
    rng.shuffle(&mut configs);
    configs.truncate(rng.choose(&[0, 1, 1, 2, 3]));
    if path.setup.history != History::None {
        path.configs = configs;
        let mut properties = differing_properties(path.setup.release, to);
        let releases = path.releases();
        properties.retain(|property| property.lets_start(&releases));
        path.configs
            .extend(rng.pick(&properties).filter(|_| rng.chance(1, 2)).cloned());
    }
    let formats_later =
        |step: &Step| matches!(step, Step::AddController | Step::ReplaceController(_));
    if !path.steps().iter().any(formats_later) {
        path.setup.later_format = FormatOptions::default();
    }
    path.setup.has_maintenance = rng.chance(1, 2);
}
