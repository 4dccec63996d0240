//! Generates random voter changes, feature updates and release changes during fault injection.

use determinism::{Rng, Time};
use engine::run::Run;
use node::NodeView;
use quorum_controller::request::Execution;
use records::NodeId;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, UnstableFeatureVersions};
use releases::{Release, Rules};
use scenario::action::{ClientAction, UpgradeType};
use world::Machine;

use crate::workload::{Draw, Faults, random_execution, selector, update_feature};

/// A simulated administrator that takes random actions at random intervals.
#[derive(Clone, Debug)]
pub(crate) struct Administration {
    rng: Rng,
    max_interval_ms: u64,
    /// The minimum number of voters, so that the nodes that can lose data remain a minority.
    min_voters: usize,
    releases: Vec<Release>,
}

#[derive(Clone, Debug)]
pub(crate) enum AdminAction {
    /// A request to the leader.
    Request(ClientAction),
    /// A new release for the next process of a node.
    ChangeRelease(NodeId, Release),
}

impl Administration {
    /// An administrator who rolls to the releases of `rules`, and keeps enough voters for `faults`.
    pub(crate) fn random(mut rng: Rng, faults: &Faults, rules: &[Rules]) -> Self {
        Administration {
            max_interval_ms: rng.choose(&[800, 3_000]),
            rng,
            min_voters: if faults.lossy_nodes.is_empty() { 2 } else { 3 },
            releases: rules.iter().map(|rules| rules.release).collect(),
        }
    }

    /// Returns the action to take now (`None` if none is possible), and the delay until the next action.
    pub(crate) fn next(&mut self, run: &Run) -> (Option<AdminAction>, Time) {
        let actions = self.possible_actions(run);
        let delay = self.rng.millis(20..self.max_interval_ms);
        let action = if self.rng.chance(1, 4) {
            self.random_feature_update(run)
        } else {
            self.rng.pick(&actions).cloned()
        };
        (action, delay)
    }

    /// Generates an update of a random feature, which the controller may reject. `None` if there is no leader.
    fn random_feature_update(&mut self, run: &Run) -> Option<AdminAction> {
        let leader = run.world().machine(run.leader()?)?;
        let node = leader.process()?;
        let table = leader.rules().features;
        let mut features = table.supported_features(UnstableFeatureVersions::Disabled);
        features.retain(|(name, _)| ![METADATA_VERSION, KRAFT_VERSION].contains(name));
        let (name, range) = *self.rng.pick(&features)?;
        let [min, max] = [range.min, range.max].map(|level| level.max(0) as u64);
        let level = self.rng.range(min, max) as i16;
        let change = if level < node.image().features().level(name) {
            UpgradeType::Downgrade
        } else {
            UpgradeType::Upgrade
        };
        let execution = random_execution(&mut self.rng, 4);
        let request = update_feature(name, &level.to_string(), change, execution);
        Some(AdminAction::Request(request))
    }

    /// The actions that are possible now from the leader's point of view; empty if there is no leader.
    fn possible_actions(&self, run: &Run) -> Vec<AdminAction> {
        let (Some(quorum), Some(leader)) = (Quorum::of(run), run.leading_process()) else {
            return Vec::new();
        };
        let mut requests = Vec::new();
        if quorum.is_dynamic {
            requests.extend(quorum.non_voters.into_iter().map(add_voter));
            if quorum.voters.len() > self.min_voters {
                requests.extend(quorum.voters.into_iter().map(remove_voter));
            }
        } else {
            requests.push(upgrade_request(KRAFT_VERSION, "1", Execution::Apply));
        }
        let mut compatible = self.releases.clone();
        compatible.retain(|release| is_compatible(*release, leader, run));
        let changes = run.world().machines().filter_map(|machine| {
            let other = compatible
                .iter()
                .find(|other| **other != machine.rules().release)?;
            Some(AdminAction::ChangeRelease(machine.id(), *other))
        });
        requests
            .into_iter()
            .map(AdminAction::Request)
            .chain(changes)
            .collect()
    }
}

/// Whether a process of this release can run with this level of a feature.
pub fn supports(release: Release, name: &str, level: i16) -> bool {
    let table = release.rules().features;
    let supported = table.supported_features(UnstableFeatureVersions::Disabled);
    let mut ranges = supported.iter();
    (level == 0 && name != METADATA_VERSION)
        || ranges.any(|(feature, range)| *feature == name && range.contains(level))
}

/// Whether a process of this release supports the feature levels in the leader's metadata image.
fn is_compatible(release: Release, leader: NodeView<'_>, run: &Run) -> bool {
    let features = leader.image().features();
    let supports_version = match features.metadata_version() {
        Some(version) => supports(release, METADATA_VERSION, version.0),
        // No metadata.version is finalized yet. The oldest release formatted the storage, so no older one is safe.
        None => releases_in(run).any(|other| other.base() <= release.base()),
    };
    let mut levels = features.levels();
    supports_version && levels.all(|(name, level)| supports(release, name, level))
}

/// The release of each node's latest process.
pub(crate) fn releases_in(run: &Run) -> impl Iterator<Item = Release> {
    let machines = run.world().machines();
    machines.map(|machine| machine.rules().release)
}

/// The request to raise a feature.
pub fn upgrade_request(feature: &str, level: &str, execution: Execution) -> ClientAction {
    update_feature(feature, level, UpgradeType::Upgrade, execution)
}

/// The request to add a voter.
pub fn add_voter(id: NodeId) -> ClientAction {
    ClientAction::AddVoter(selector(id))
}

/// The request to remove a voter.
pub fn remove_voter(id: NodeId) -> ClientAction {
    ClientAction::RemoveVoter {
        node: selector(id),
        directory: None,
    }
}

/// The nodes of a cluster, as its leader sees them.
pub(crate) struct Quorum {
    /// It can have removed itself from the voters.
    pub(crate) leader: NodeId,
    pub(crate) voters: Vec<NodeId>,
    /// The voters other than the leader.
    pub(crate) followers: Vec<NodeId>,
    pub(crate) non_voters: Vec<NodeId>,
    pub(crate) is_dynamic: bool,
}

impl Quorum {
    /// `None` if there is no leader.
    pub(crate) fn of(run: &Run) -> Option<Self> {
        let leader = run.leading_process()?;
        let voters = || leader.voters().voter_ids();
        let ids = run.world().machines().map(Machine::id);
        Some(Quorum {
            leader: leader.id(),
            voters: voters().collect(),
            followers: voters().filter(|id| *id != leader.id()).collect(),
            non_voters: ids
                .filter(|id| leader.voters().voter(*id).is_none())
                .collect(),
            is_dynamic: leader.log_kraft_version() > 0,
        })
    }
}
