//! Generates random voter changes, feature updates and release changes during fault injection.

use determinism::{Rng, Time};
use engine::run::Run;
use node::NodeView;
use quorum_controller::request::Execution;
use records::feature::{KRAFT_VERSION, METADATA_VERSION, UnstableFeatureVersions};
use records::{NodeId, ReplicaKey};
use releases::{Release, Rules};
use scenario::action::{ClientAction, UpgradeType};

use crate::workload::{Faults, pick, random_execution, selector, update_feature};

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
            max_interval_ms: pick(&mut rng, &[800, 3_000]),
            rng,
            min_voters: if faults.lossy_nodes.is_empty() { 2 } else { 3 },
            releases: rules.iter().map(|rules| rules.release).collect(),
        }
    }

    /// Returns the action to take now (`None` if none is possible), and the delay until the next action.
    pub(crate) fn next(&mut self, run: &Run, ids: &[NodeId]) -> (Option<AdminAction>, Time) {
        let actions = self.possible_actions(run, ids);
        let delay_ms = self.rng.range(20, self.max_interval_ms);
        let action = if self.rng.chance(1, 4) {
            self.random_feature_update(run)
        } else {
            self.rng.pick(&actions).cloned()
        };
        (action, Time::from_millis(delay_ms))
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
    fn possible_actions(&self, run: &Run, ids: &[NodeId]) -> Vec<AdminAction> {
        let Some((voters, is_dynamic)) = leader_voters(run) else {
            return Vec::new();
        };
        let mut actions = Vec::new();
        if is_dynamic {
            let observers = non_voters(ids, &voters).into_iter();
            actions.extend(observers.map(|id| AdminAction::Request(add_voter(id))));
            if voters.len() > self.min_voters {
                let removals = voters.iter().map(|voter| remove_voter(voter.id));
                actions.extend(removals.map(AdminAction::Request));
            }
        } else {
            let request = upgrade_request(KRAFT_VERSION, "1", Execution::Apply);
            actions.push(AdminAction::Request(request));
        }
        let (leader, mut compatible) = (run.leading_process(), self.releases.clone());
        compatible
            .retain(|release| leader.is_some_and(|leader| is_compatible(*release, leader, run)));
        for id in ids {
            let machine = run.world().machine(*id);
            let current = machine.map(|machine| machine.rules().release);
            let mut others = compatible.iter().copied();
            let other = others.find(|other| Some(*other) != current);
            actions.extend(other.map(|other| AdminAction::ChangeRelease(*id, other)));
        }
        actions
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

/// The voters according to the leader, and whether the quorum is dynamic; `None` if there is no leader.
pub fn leader_voters(run: &Run) -> Option<(Vec<ReplicaKey>, bool)> {
    let leader = run.leading_process()?;
    let voters = leader.voters().voter_keys().collect();
    Some((voters, leader.log_kraft_version() > 0))
}

/// The `ids` that are not among `voters`.
pub fn non_voters(ids: &[NodeId], voters: &[ReplicaKey]) -> Vec<NodeId> {
    let is_observer = |id: &NodeId| voters.iter().all(|voter| voter.id != *id);
    ids.iter().copied().filter(is_observer).collect()
}
