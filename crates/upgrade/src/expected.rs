//! The steps that Kafka's documentation supports, and the state that it promises after them
//! (`4.4:docs/getting-started/upgrade.md`, `4.4:docs/operations/kraft.md`).

mod formats;
mod named_nodes;
mod refusals;
mod unsupported_steps;

pub(crate) use refusals::INVALID_UPDATE;

use std::collections::{BTreeMap, BTreeSet};

use engine::operator::RollOrder;
use records::NodeId;
use records::feature::{
    Capability, KRAFT_VERSION, METADATA_VERSION, MetadataChange, MetadataVersion,
};
use releases::Release;
use releases::controller::FeatureUpdates;
use releases::raft::KRaftVersionUpgrade;
use scenario::Spanned;
use scenario::action::{QuorumKind, RELEASE_VERSION};
use scenario::condition::Fact;

use crate::format::EarlyUpgrade;
use crate::path::{Brokers, History, Setup, UpgradePath};
use crate::stage::Stage;
use crate::step::{FeatureLevel, Mistake, Step, UnsupportedStep};
use crate::unsupported::{MAX_BROKERS, MAX_CONTROLLERS, Unsupported};
use crate::unsupported_step::UnsupportedOperation;
use search::workload::supports;

/// The state of a cluster in which every step so far had its documented effect.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct ExpectedState {
    pub(crate) setup: Setup,
    /// The release of the last complete rolling restart (roll).
    pub(crate) release: Release,
    /// The release of the nodes that an incomplete roll has reached.
    partial_release: Option<Release>,
    /// Those nodes, if the steps have named them.
    moved_nodes: BTreeSet<NodeId>,
    /// Every feature that was ever finalized, metadata.version included.
    pub(crate) levels: BTreeMap<&'static str, i16>,
    pub(crate) voters: BTreeSet<NodeId>,
    /// The running controllers that are no voters.
    pub(crate) observers: BTreeSet<NodeId>,
    pub(crate) highest_controller_id: usize,
    pub(crate) has_bootstrap_servers: bool,
    /// The kafka-storage release and the metadata.version level of each `format` command so far.
    formats: Vec<(Release, i16)>,
    /// How far the upgrade has progressed; `None` while all nodes run the initial release, or an older one.
    pub(crate) stage: Option<Stage>,
    /// What an unsupported step has done. The other fields then say what the operator has asked for.
    pub(crate) unsupported: Option<UnsupportedOperation>,
}

/// The feature update that ends a release's upgrade guide. Only releases with atomic feature updates have `--release-version`.
pub(crate) fn finalization(release: Release) -> FeatureLevel {
    let feature = match release.rules().controller.feature_updates {
        FeatureUpdates::AllOrNothing => RELEASE_VERSION,
        FeatureUpdates::EachForItself => METADATA_VERSION, // Not atomic.
    };
    FeatureLevel::new(feature, release.features().latest_production.0)
}

/// Requires that a step applies. `requirement` says why it does not.
fn applies(holds: bool, requirement: &'static str) -> Result<(), Unsupported> {
    holds.ok_or(Unsupported::NotApplicable(requirement))
}

fn check_level(release: Release, feature: &'static str, level: i16) -> Result<(), Unsupported> {
    let error = Unsupported::Level(release, FeatureLevel::new(feature, level));
    supports(release, feature, level).ok_or(error)
}

impl ExpectedState {
    pub(crate) fn new(setup: &Setup) -> Result<Self, Unsupported> {
        let expected = ExpectedState::formatted(setup)?;
        let (target, moment) = setup.early_upgrade.unzip();
        if moment != Some(EarlyUpgrade::BeforeStart) {
            expected.check_can_run(setup.release)?;
        }
        let Some(target) = target else {
            return Ok(expected);
        };
        applies(
            setup.release.base() <= target.base(),
            "an early upgrade cannot go to an older release",
        )?;
        expected.after(match moment {
            Some(EarlyUpgrade::OfSomeNodes) => Step::PartialRoll(target, RollOrder::Random, 1),
            _ => Step::Restart(target),
        })
    }

    /// The levels and voters with which a cluster is formatted, whichever release then starts it.
    fn formatted(setup: &Setup) -> Result<Self, Unsupported> {
        let has_valid_brokers = !matches!(setup.brokers, Brokers::Separate(count)
            if !(1..=MAX_BROKERS).contains(&count));
        let controllers = setup.voters.saturating_add(setup.observers);
        (setup.voters > 0 && controllers <= MAX_CONTROLLERS && has_valid_brokers)
            .ok_or(Unsupported::Size)?;
        let (features, version) = (setup.tool().features(), setup.metadata_version);
        let is_dynamic = setup.quorum == QuorumKind::Dynamic;
        applies(
            is_dynamic || setup.observers == 0,
            "observers need a dynamic quorum",
        )?;
        let mut levels: BTreeMap<_, _> =
            features.default_levels(MetadataVersion(version)).collect();
        levels.extend([
            (METADATA_VERSION, version),
            (KRAFT_VERSION, is_dynamic.into()),
        ]);
        if let Some(given) = setup.format.feature {
            levels.insert(given.feature, given.level);
        }
        let mut state = ExpectedState {
            setup: *setup,
            release: setup.release,
            partial_release: None,
            moved_nodes: BTreeSet::new(),
            levels,
            voters: setup.voter_ids().into_iter().collect(),
            observers: setup.observer_ids().into_iter().collect(),
            highest_controller_id: controllers,
            has_bootstrap_servers: is_dynamic,
            formats: Vec::new(),
            stage: None,
            unsupported: None,
        };
        state.record_first_format()?;
        Ok(state)
    }

    /// Returns the state after each step of a path, or the number of the first unsupported step with the reason.
    pub(crate) fn after_each_step(path: &UpgradePath) -> Result<Vec<Self>, (usize, Unsupported)> {
        let mut states = vec![Self::after_first_start(path).map_err(|reason| (0, reason))?];
        for (index, step) in path.steps().into_iter().enumerate() {
            let state = states[index].after(step);
            states.push(state.map_err(|reason| (index + 1, reason))?);
        }
        Ok(states)
    }

    fn after_first_start(path: &UpgradePath) -> Result<Self, Unsupported> {
        let has_topic = path.configs.is_empty() || path.setup.history != History::None;
        applies(has_topic, "stored configs need a history")?;
        let mut configs = path.configs.iter();
        let lets_start = configs.all(|config| config.lets_start(&path.releases()));
        applies(lets_start, "a release rejects one of its properties")?;
        match path.steps[0].step {
            Step::Unsupported(UnsupportedStep::FirstStart) => {
                Self::after_unsupported_start(&path.setup)
            }
            _ => Self::new(&path.setup),
        }
    }

    pub(crate) fn level(&self, feature: &str) -> i16 {
        let feature = match feature {
            RELEASE_VERSION => METADATA_VERSION,
            other => other,
        };
        self.levels.get(feature).copied().unwrap_or(0)
    }

    pub(crate) fn has(&self, capability: Capability) -> bool {
        self.release
            .features()
            .supports(MetadataVersion(self.level(METADATA_VERSION)), capability)
    }

    /// The conditions under which a cluster has these levels and voters.
    pub(crate) fn facts(&self) -> Vec<Fact> {
        let controllers = (1..).take(self.highest_controller_id).map(NodeId);
        let membership = controllers.map(|id| {
            if self.voters.contains(&id) {
                Fact::Voter(Spanned::unspanned(id))
            } else {
                Fact::NonVoter(Spanned::unspanned(id))
            }
        });
        self.level_facts().chain(membership).collect()
    }

    pub(crate) fn level_facts(&self) -> impl Iterator<Item = Fact> {
        let levels = self.levels.iter();
        levels.map(|(feature, level)| Fact::Feature((*feature).to_owned(), *level, None))
    }

    /// The running controllers and brokers, sorted by id.
    pub(crate) fn nodes(&self) -> Vec<NodeId> {
        let mut nodes = &self.voters | &self.observers;
        nodes.extend(self.setup.broker_ids());
        nodes.into_iter().collect()
    }

    /// The nodes without which the quorum still has a majority.
    pub(crate) fn spare_nodes(&self) -> Vec<NodeId> {
        let mut nodes = self.nodes();
        nodes.retain(|id| self.voters.len() >= 3 || !self.voters.contains(id));
        nodes
    }

    pub(crate) fn after(&self, step: Step) -> Result<Self, Unsupported> {
        self.check_can_follow(step)?;
        let mut next = self.clone();
        match step {
            Step::Start => return Err(Unsupported::NotApplicable("the first start is implied")),
            Step::Roll(release, _) | Step::Restart(release) => {
                self.check_can_run(release)?;
                (next.release, next.partial_release) = (release, None);
                next.moved_nodes.clear();
                let first = self.setup.release;
                let is_upgraded = release != first && release.base() >= first.base();
                next.stage = self.stage.max(Some(Stage::Roll)).filter(|_| is_upgraded);
            }
            Step::PartialRoll(release, _, nodes) => {
                self.check_can_run(release)?;
                applies(
                    release != self.release && (1..self.nodes().len()).contains(&nodes),
                    "a partial roll needs another release, and some but not all of the nodes",
                )?;
                (next.partial_release, next.stage) =
                    (Some(release), self.stage.max(Some(Stage::PartialRoll)));
            }
            Step::RollNodes(release, nodes) => return self.after_roll_of(&nodes, release),
            Step::Upgrade(update) => {
                next.apply_update(update, true)?;
                next.stage = self.stage.map(|stage| stage.max(self.stage_of(update)));
            }
            Step::Downgrade(update) => {
                next.apply_update(update, false)?;
                if self.has_newer_levels() && !next.has_newer_levels() {
                    next.stage = Some(Stage::FeatureDowngrade);
                }
            }
            Step::Mistake(mistake) => self.check_is_refused(mistake)?,
            Step::UseBootstrapServers => {
                self.require_level(KRAFT_VERSION, 1)?;
                applies(
                    !self.has_bootstrap_servers && !self.setup.has_wildcard_listener,
                    "the nodes have no static voters to replace",
                )?;
                next.has_bootstrap_servers = true;
            }
            Step::AddController => {
                self.require_dynamic_quorum()?;
                (self.highest_controller_id < MAX_CONTROLLERS).ok_or(Unsupported::Size)?;
                next.highest_controller_id += 1;
                next.voters
                    .insert(NodeId(next.highest_controller_id as i32));
                next.record_later_format()?;
            }
            Step::RetireController(id) => next.remove_voter(id)?,
            Step::RemoveVoter(id) => {
                next.remove_voter(id)?;
                next.observers.insert(id);
            }
            Step::AddVoter(id) => next.add_voter(id)?,
            Step::ReplaceController(id) => {
                if !self.observers.contains(&id) {
                    self.check_removable(id)?;
                }
                next.record_replaced_disk()?;
            }
            Step::Unsupported(step) => next.apply_unsupported(step)?,
        }
        Ok(next)
    }

    fn add_voter(&mut self, id: NodeId) -> Result<(), Unsupported> {
        self.voters.insert(id);
        applies(
            self.observers.remove(&id),
            "only an observer can become a voter",
        )
    }

    fn remove_voter(&mut self, id: NodeId) -> Result<(), Unsupported> {
        self.require_dynamic_quorum()?;
        self.check_removable(id)?;
        self.voters.remove(&id);
        Ok(())
    }

    fn record_replaced_disk(&mut self) -> Result<(), Unsupported> {
        (self.has_bootstrap_servers || self.level(KRAFT_VERSION) == 0)
            .ok_or(Unsupported::StaticQuorum)?;
        self.record_later_format()
    }

    pub(crate) fn stage_of(&self, upgrade: FeatureLevel) -> Stage {
        if upgrade == finalization(self.release) {
            Stage::Finalization
        } else {
            Stage::FeatureUpgrade
        }
    }

    /// Whether a finalized level is too new for the initial release.
    pub(crate) fn has_newer_levels(&self) -> bool {
        self.levels
            .iter()
            .any(|(feature, level)| !supports(self.setup.release, feature, *level))
    }

    /// The downgrades after which the initial release can run again; `None` if Kafka supports no rollback.
    pub(crate) fn downgrades_for_rollback(&self) -> Option<Vec<Step>> {
        let initial = self.setup.release;
        let mut too_new = Vec::from_iter(&self.levels);
        too_new.retain(|(feature, level)| !supports(initial, feature, **level));
        // The other features can depend on metadata.version.
        too_new.sort_by_key(|(feature, _)| **feature == METADATA_VERSION);
        let downgrades = too_new.into_iter().map(|(feature, level)| {
            let highest = (1..*level).rfind(|level| supports(initial, feature, *level));
            Step::Downgrade(FeatureLevel::new(feature, highest.unwrap_or(0)))
        });
        let downgrades: Vec<Step> = downgrades.collect();
        let mut state = self.clone();
        for step in &downgrades {
            state = state.after(*step).ok()?;
        }
        state
            .after(Step::Roll(initial, RollOrder::LeaderLast))
            .ok()?;
        Some(downgrades)
    }

    /// Few steps can follow an incomplete roll, or an unsupported step.
    fn check_can_follow(&self, step: Step) -> Result<(), Unsupported> {
        use Mistake::{Downgrade, Upgrade, UpgradeWhileOldNodeIsDown};
        let switches_release = matches!(step, Step::Roll(..) | Step::Restart(_));
        applies(
            self.unsupported
                .is_none_or(|operation| operation.can_be_followed() && switches_release),
            "it cannot follow the unsupported step",
        )?;
        let allows_mixed_releases = switches_release
            || matches!(
                step,
                Step::RollNodes(..)
                    | Step::Mistake(Upgrade(_) | Downgrade(_) | UpgradeWhileOldNodeIsDown(_))
            );
        (allows_mixed_releases || self.partial_release.is_none()).ok_or(Unsupported::RollIncomplete)
    }

    fn check_removable(&self, id: NodeId) -> Result<(), Unsupported> {
        let is_separate = self.voters.contains(&id) && !self.setup.broker_ids().contains(&id);
        (is_separate && self.voters.len() >= 3).ok_or(Unsupported::NotRemovable(id))
    }

    fn apply_update(&mut self, update: FeatureLevel, is_upgrade: bool) -> Result<(), Unsupported> {
        let features = self.release.features();
        let kraft_version_is_fixed = self.has_fixed_kraft_version();
        let mut updates = vec![(update.feature, update.level)];
        if update.feature == RELEASE_VERSION {
            (finalization(self.release).feature == RELEASE_VERSION)
                .ok_or(Unsupported::ReleaseTooOld(self.release))?;
            updates = features
                .default_levels(MetadataVersion(update.level))
                .collect();
            // The tool requests no upgrade to level 0, and before 4.1 an upgrade of kraft.version has no effect.
            updates.retain(|(feature, level)| {
                !is_upgrade || *level > 0 && !(kraft_version_is_fixed && *feature == KRAFT_VERSION)
            });
            updates.insert(0, (METADATA_VERSION, update.level));
        }
        // After a roll, operators finalize the upgrade even if the release has no new levels, so that no-op is supported.
        let is_needed = is_upgrade && self.stage.is_some()
            || updates
                .iter()
                .any(|(feature, level)| self.level(feature) != *level);
        applies(is_needed, "these levels are finalized already")?;
        for (feature, level) in updates {
            self.set_level(feature, level, is_upgrade)?;
        }
        self.check_dependencies()
    }

    fn set_level(
        &mut self,
        feature: &'static str,
        level: i16,
        is_upgrade: bool,
    ) -> Result<(), Unsupported> {
        let (current, is_lossy) = (self.level(feature), self.is_lossy(feature, level));
        self.levels.insert(feature, level);
        check_level(self.release, feature, level)?;
        let can_change = match feature {
            METADATA_VERSION => true,
            KRAFT_VERSION if self.has_fixed_kraft_version() => false,
            _ => self.release.features().feature(feature).is_some(),
        };
        can_change.ok_or(Unsupported::ReleaseTooOld(self.release))?;
        (level == current || (level > current) == is_upgrade).ok_or(Unsupported::WrongDirection)?;
        (!is_lossy).ok_or(Unsupported::LossyDowngrade)
    }

    pub(crate) fn has_fixed_kraft_version(&self) -> bool {
        self.release.rules().raft.kraft_version_upgrade == KRaftVersionUpgrade::Absent
    }

    fn is_lossy(&self, feature: &str, level: i16) -> bool {
        let (features, current) = (self.release.features(), self.level(feature));
        let mut crossed_versions = features
            .metadata_versions
            .iter()
            .filter(|info| level < info.version.0 && info.version.0 <= current);
        match feature {
            METADATA_VERSION => {
                level < features.minimum_bootstrap.0
                    || crossed_versions.any(|info| info.changes_metadata == MetadataChange::Changed)
            }
            KRAFT_VERSION => level < current,
            _ => false,
        }
    }

    fn check_dependencies(&self) -> Result<(), Unsupported> {
        let features = self.release.features();
        let finalized_levels = self
            .levels
            .iter()
            .filter_map(|(name, level)| features.feature(name)?.level(*level));
        for (feature, needed) in finalized_levels.flat_map(|level| level.dependencies) {
            self.require_level(feature, *needed)?;
        }
        Ok(())
    }

    fn require_dynamic_quorum(&self) -> Result<(), Unsupported> {
        self.has_bootstrap_servers.ok_or(Unsupported::StaticQuorum)
    }

    fn require_level(&self, feature: &'static str, minimum: i16) -> Result<(), Unsupported> {
        let error = Unsupported::Dependency(FeatureLevel::new(feature, minimum));
        (self.level(feature) >= minimum).ok_or(error)
    }
}
