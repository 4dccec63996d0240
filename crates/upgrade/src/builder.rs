//! Builds an upgrade path from explicit steps.

use engine::operator::RollOrder;
use records::build::Build;
use records::feature::{FeatureTable, METADATA_VERSION, ReleaseLine};
use releases::Release;
use releases::topic_configs::TopicConfig;
use scenario::action::{EnvironmentKind, QuorumKind, RELEASE_VERSION};
use search::workload::Fault;

use crate::error::Error;
use crate::expected::{ExpectedState, finalization};
use crate::format::{EarlyUpgrade, FormatOptions};
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::step::{FeatureLevel, Step};
use crate::stored_config::{Scope, StoredConfig};

/// Builds an [`UpgradePath`]. [`Self::build`] reports the first error.
#[derive(Clone, Debug)]
#[non_exhaustive]
#[must_use]
pub struct UpgradePathBuilder {
    path: UpgradePath,
    error: Option<Error>,
    has_version: bool,
}

impl UpgradePath {
    /// Begins a path on this release. The defaults are seed 1, a static quorum of three in `lan`, [`History::Metadata`] and random client requests.
    pub fn builder(release: Release) -> UpgradePathBuilder {
        UpgradePathBuilder::of(UpgradePath::new(1, Setup::new(release)))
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
        let Some(name) = names.iter().find(|name| **name == feature) else {
            let known = names.join(", ");
            let message = format!("there is no feature `{feature}`; write one of {known}");
            return Err(Error::InvalidArgument(message));
        };
        let level = scenario::feature_level(name, &level.into()).map_err(Error::invalid)?;
        Ok(FeatureLevel::new(name, level))
    }

    /// Parses `FEATURE=LEVEL`.
    pub(crate) fn parse_assignment(word: &str) -> Option<Self> {
        let (feature, level) = word.split_once('=')?;
        FeatureLevel::parse(feature, level).ok()
    }
}

impl UpgradePathBuilder {
    pub(crate) fn of(path: UpgradePath) -> Self {
        UpgradePathBuilder {
            path,
            error: None,
            has_version: false,
        }
    }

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

    /// Sets the number of observers, which need a dynamic quorum.
    pub fn observers(mut self, observers: usize) -> Self {
        self.path.setup.observers = observers;
        self
    }

    /// Sets the kind of quorum at the first start.
    pub fn quorum(mut self, quorum: QuorumKind) -> Self {
        self.path.setup.quorum = quorum;
        self
    }

    /// Sets the network and the disks. The default is [`EnvironmentKind::LAN`].
    pub fn environment(mut self, environment: EnvironmentKind) -> Self {
        self.path.setup.environment = environment;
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

    /// Formats the initial nodes at this metadata.version, such as `3.9-IV0`. The default is the newest that the tool and the nodes know.
    pub fn metadata_version(mut self, version: &str) -> Self {
        self.has_version = true;
        self.push_update(METADATA_VERSION, version, |path, parsed| {
            path.setup.metadata_version = parsed.level;
        })
    }

    /// Formats the initial nodes with the tool of another release.
    pub fn formatted_by(self, release: Release) -> Self {
        let options = self.path.setup.format.by(release);
        self.format(options)
    }

    /// Sets how the initial nodes are formatted. Options that name no tool keep that of [`Self::formatted_by`].
    pub fn format(mut self, mut options: FormatOptions) -> Self {
        options.release = options.release.or(self.path.setup.format.release);
        self.path.setup.format = options;
        self.choose_version()
    }

    /// Sets how an added controller and a replaced disk are formatted.
    pub fn later_format(mut self, options: FormatOptions) -> Self {
        self.path.setup.later_format = options;
        self
    }

    /// Upgrades the nodes to this release before or during their first activation.
    pub fn early_upgrade(mut self, release: Release, moment: EarlyUpgrade) -> Self {
        self.path.setup.early_upgrade = Some((release, moment));
        self.choose_version()
    }

    fn choose_version(mut self) -> Self {
        let setup = &mut self.path.setup;
        let first = match setup.early_upgrade {
            Some((release, EarlyUpgrade::BeforeStart)) => release,
            _ => setup.release,
        };
        let [of_tool, of_nodes] =
            [setup.tool(), first].map(|release| release.features().latest_production.0);
        if !self.has_version {
            setup.metadata_version = if setup.format.has_default_version {
                of_tool
            } else {
                of_tool.min(of_nodes)
            };
        }
        self
    }

    /// Stores a config in a topic before step 1, and changes the topic's configs after every step. Kafka may refuse each request.
    pub fn topic_config(mut self, key: &str, value: &str) -> Self {
        let is_word = |text: &str| {
            !text.is_empty() && !text.contains(|c: char| c.is_whitespace() || c == ';')
        };
        let is_known = Release::ALL
            .into_iter()
            .any(|release| TopicConfig::named_in(release, key).is_some());
        if !is_known || !is_word(value) {
            let message = format!(
                "{key:?} must be a topic config of some release, and {value:?} a value without spaces and `;`"
            );
            self.error.get_or_insert(Error::InvalidArgument(message));
        }
        let config = StoredConfig::new(key, value, Scope::Topic);
        self.path.configs.push(config);
        self
    }

    /// Sets [`Setup::touches_records`].
    pub fn touch_records(mut self) -> Self {
        self.path.setup.touches_records = true;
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
        let update = finalization(self.path.last_release());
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

    /// Returns the path, if Kafka's documentation supports its cluster and every step but a [`Step::Unsupported`].
    pub fn build(self) -> Result<UpgradePath, Error> {
        match (self.error, ExpectedState::after_each_step(&self.path)) {
            (Some(error), _) => Err(error),
            (None, Err((0, reason))) => Err(Error::UnsupportedCluster(reason)),
            (None, Err((step, reason))) => Err(Error::UnsupportedStep { step, reason }),
            (None, Ok(_)) => Ok(self.path),
        }
    }

    /// Changes the path, and keeps the first error.
    pub(crate) fn change(
        mut self,
        change: impl FnOnce(&mut UpgradePath) -> Result<(), Error>,
    ) -> Self {
        let result = change(&mut self.path);
        self.error = self.error.or(result.err());
        self
    }

    fn push_update(
        self,
        feature: &str,
        level: &str,
        change: fn(&mut UpgradePath, FeatureLevel),
    ) -> Self {
        self.change(|path| FeatureLevel::parse(feature, level).map(|parsed| change(path, parsed)))
    }
}
