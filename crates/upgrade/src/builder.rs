//! Builds an upgrade path from explicit steps.

use records::build::Build;
use records::feature::{FeatureTable, METADATA_VERSION, ReleaseLine};
use releases::Release;
use scenario::Spanned;
use scenario::action::{QuorumKind, RELEASE_VERSION};

use crate::error::Error;
use crate::expected::{ExpectedState, finalization};
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::step::{Fault, FeatureLevel, RollOrder, Step};

/// Builds an [`UpgradePath`]. [`Self::build`] reports the first error.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[must_use]
pub struct UpgradePathBuilder {
    path: UpgradePath,
    error: Option<Error>,
}

impl UpgradePath {
    /// Begins a path on this release. The defaults are seed 1, a static quorum of three, [`History::Metadata`] and random client requests.
    pub fn builder(release: Release) -> UpgradePathBuilder {
        UpgradePathBuilder {
            path: UpgradePath::new(1, Setup::new(release)),
            error: None,
        }
    }
}

impl FeatureLevel {
    /// Parses a feature and its level in scenario syntax: `("group.version", "1")`, `("metadata.version", "4.1-IV1")` or
    /// `("release-version", "4.4")`.
    pub fn parse(feature: &str, level: &str) -> Result<Self, Error> {
        let newest_features = ReleaseLine::ALL
            .last()
            .into_iter()
            .flat_map(|line| FeatureTable::for_line(*line).features);
        let custom_build_features =
            Build::all().filter_map(|build| build.features.feature(feature));
        let names: Vec<_> = newest_features
            .chain(custom_build_features)
            .map(|known| known.name)
            .chain([METADATA_VERSION, RELEASE_VERSION])
            .collect();
        let name = names.iter().find(|name| **name == feature).ok_or_else(|| {
            Error::InvalidArgument(format!(
                "there is no feature `{feature}`; write one of {}",
                names.join(", ")
            ))
        })?;
        let level = scenario::feature_level(name, &Spanned::unspanned(level.to_owned()));
        Ok(FeatureLevel::new(
            name,
            level.map_err(|problem| Error::InvalidArgument(problem.to_string()))?,
        ))
    }
}

impl UpgradePathBuilder {
    /// Sets [`UpgradePath::seed`].
    pub fn seed(mut self, seed: u64) -> Self {
        self.path.seed = seed;
        self
    }

    /// Sets the number of voters.
    pub fn voters(mut self, voters: usize) -> Self {
        self.path.setup.voters = voters;
        self
    }

    /// Sets the kind of quorum at the first start.
    pub fn quorum(mut self, quorum: QuorumKind) -> Self {
        self.path.setup.quorum = quorum;
        self
    }

    /// Gives the cluster brokers.
    pub fn brokers(mut self, brokers: Brokers) -> Self {
        self.path.setup.brokers = brokers;
        self
    }

    /// Sets what happens to the cluster before the upgrade.
    pub fn history(mut self, history: History) -> Self {
        self.path.setup.history = history;
        self
    }

    /// Sends no random requests. Each step still ends with one write.
    pub fn without_clients(mut self) -> Self {
        self.path.setup.has_clients = false;
        self
    }

    /// Adds any step.
    pub fn step(mut self, step: Step) -> Self {
        self.path.push(step);
        self
    }

    /// Adds a rolling restart to a newer or older release, which restarts the leader last.
    pub fn roll(self, release: Release) -> Self {
        self.step(Step::Roll(release, RollOrder::LeaderLast))
    }

    /// Adds an upgrade of a feature. The arguments are those of [`FeatureLevel::parse`].
    pub fn upgrade(self, feature: &str, level: &str) -> Self {
        self.push_update(feature, level, |path, parsed| {
            path.push(Step::Upgrade(parsed));
        })
    }

    /// Adds a downgrade of a feature.
    pub fn downgrade(self, feature: &str, level: &str) -> Self {
        self.push_update(feature, level, |path, parsed| {
            path.push(Step::Downgrade(parsed));
        })
    }

    /// Adds the finalization step from the current release's upgrade guide: `upgrade --release-version`.
    pub fn finalize(self) -> Self {
        let release = self.path.steps().into_iter().rev().find_map(Step::release);
        let update = finalization(release.unwrap_or(self.path.setup.release));
        self.step(Step::Upgrade(update))
    }

    /// Injects a fault into the preceding step, or into the first start. A step has at most one.
    pub fn with_fault(mut self, fault: Fault) -> Self {
        let number = self.path.steps.len() - 1;
        if self.path.steps[number].fault.replace(fault).is_some() {
            self.error.get_or_insert(Error::InvalidArgument(format!(
                "step {number} has two faults; keep one of them"
            )));
        }
        self
    }

    /// Returns the path, if Kafka's documentation supports its cluster and every step.
    pub fn build(self) -> Result<UpgradePath, Error> {
        match (self.error, ExpectedState::after_each_step(&self.path)) {
            (Some(error), _) => Err(error),
            (None, Err((0, reason))) => Err(Error::UnsupportedCluster(reason)),
            (None, Err((step, reason))) => Err(Error::UnsupportedStep { step, reason }),
            (None, Ok(_)) => Ok(self.path),
        }
    }

    fn push_update(
        mut self,
        feature: &str,
        level: &str,
        change: fn(&mut UpgradePath, FeatureLevel),
    ) -> Self {
        match FeatureLevel::parse(feature, level) {
            Ok(parsed) => change(&mut self.path, parsed),
            Err(error) => self.error = self.error.or(Some(error)),
        }
        self
    }
}
