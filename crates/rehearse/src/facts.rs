//! The voters and finalized features according to the leader of a quorum.

use std::collections::{BTreeMap, BTreeSet};

use config::ProcessRole;
use engine::run::{Run, version_name};
use image::MetadataImage;
use image::parts::topics::TopicImage;
use itertools::Itertools as _;
use node::NodeView;
use raft::Role;
use records::feature::{
    Capability, FeatureTable, KRAFT_VERSION, METADATA_VERSION, MetadataVersion, ReleaseLine,
    UnstableFeatureVersions, VersionRange,
};
use records::metadata::{PartitionRecord, RegisterBrokerRecord};
use records::{NodeId, ReplicaKey};
use releases::Rules;
use scenario::action::{RELEASE_VERSION, UpgradeType};
use world::{Direction, LinkState, Machine, World};

use crate::plan::Step;

/// Whether the leader in a node's quorum state is running and still leads. That state names a dead leader until the node votes again.
pub(crate) fn has_running_leader(world: &World, node: NodeView<'_>) -> bool {
    let leader = node.leader_and_epoch().leader;
    let leader = leader.and_then(|id| world.machine(id)?.process());
    leader.is_some_and(|leader| leader.role() == Role::Leader)
}

/// Whether a node is paused, or cut off from its leader. Its quorum state can name that leader all the same.
pub(crate) fn is_kept_from_leader(world: &World, node: NodeView<'_>) -> bool {
    let leader = node.leader_and_epoch().leader;
    world.machine(node.id()).is_some_and(Machine::is_paused)
        || leader.is_some_and(|leader| is_cut(world, node.id(), leader))
}

/// Whether any process, or one of its threads, is paused.
pub(crate) fn has_pause(run: &Run) -> bool {
    let mut machines = run.world().machines();
    machines.any(|machine| machine.has_pause(run.now()))
}

/// Whether the link between two nodes is cut in either direction.
pub(crate) fn is_cut(world: &World, from: NodeId, to: NodeId) -> bool {
    let link = Direction { from, to };
    let states = [link, link.reversed()].map(|link| world.network().state(link));
    from != to && states.contains(&LinkState::Cut)
}

pub(crate) fn processes(world: &World) -> impl Iterator<Item = NodeView<'_>> {
    world.machines().filter_map(Machine::process)
}

/// Whether any running node has a leader that runs.
pub(crate) fn has_leader(world: &World) -> bool {
    processes(world).any(|node| has_running_leader(world, node))
}

pub(crate) fn replica_key(node: NodeView<'_>) -> ReplicaKey {
    ReplicaKey::new(node.id(), node.directory_id())
}

/// The brokers that the metadata has registered.
pub(crate) fn broker_ids(image: &MetadataImage) -> impl Iterator<Item = NodeId> {
    let brokers = image.cluster().brokers();
    brokers.map(|broker| NodeId(broker.broker_id))
}

/// The brokers that run and are unfenced.
pub(crate) fn serving_brokers(run: &Run) -> BTreeSet<NodeId> {
    let is_serving = |broker: &&node::Broker| run.why_fenced(broker).is_none();
    let serving = run.brokers().filter(is_serving);
    serving.map(node::Broker::id).collect()
}

pub(crate) fn machines_with(world: &World, role: ProcessRole) -> impl Iterator<Item = &Machine> {
    let machines = world.machines();
    machines.filter(move |machine| machine.has_role(role))
}

pub(crate) fn partition_in<'a>(
    node: NodeView<'a>,
    topic: &str,
    number: i32,
) -> Option<&'a PartitionRecord> {
    node.image().topics().by_name(topic)?.partition(number)
}

/// Whether the metadata.version of the node's image has a capability.
pub(crate) fn has_capability(node: NodeView<'_>, capability: Capability) -> bool {
    let version = node.image().features().metadata_version();
    version.is_some_and(|version| node.rules().features.supports(version, capability))
}

pub(crate) fn is_registered_controller(node: NodeView<'_>, id: NodeId) -> bool {
    let mut controllers = node.image().cluster().controllers();
    controllers.any(|controller| controller.controller_id == id.0)
}

/// The finalized features and the voters, according to the leader's replica and its committed metadata.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct QuorumFacts {
    /// The level of metadata.version, or `None` if no record sets one.
    pub metadata_version: Option<i16>,
    /// The levels of all other features above 0, kraft.version included.
    pub features: BTreeMap<String, i16>,
    #[serde(serialize_with = "crate::serial::ids")]
    pub voters: Vec<NodeId>,
}

impl QuorumFacts {
    /// Reads the facts from the leader of the highest epoch. Returns `None` if there is no leader.
    pub(super) fn of(run: &Run) -> Option<Self> {
        run.leading_process().map(Self::of_node)
    }

    pub(crate) fn of_node(node: NodeView<'_>) -> Self {
        let features = node.image().features();
        let levels = features.levels();
        let mut levels: BTreeMap<_, _> = levels
            .map(|(name, level)| (name.to_owned(), level))
            .collect();
        levels.insert(KRAFT_VERSION.to_owned(), node.log_kraft_version());
        levels.retain(|_, level| *level > 0);
        let voters = node.voters().iter().map(|voter| voter.voter_key.id);
        QuorumFacts {
            metadata_version: features.metadata_version().map(|version| version.0),
            features: levels,
            voters: voters.sorted().collect(),
        }
    }

    /// The level of a feature, or 0 if it is not finalized.
    pub fn level(&self, feature: &str) -> i16 {
        self.features.get(feature).copied().unwrap_or(0)
    }

    /// Describes the first finalized level that a release does not support, and that therefore prevents a switch to it.
    pub(crate) fn unsupported_by(&self, rules: &Rules) -> Option<String> {
        let finalized = self.metadata_version.map(|level| (METADATA_VERSION, level));
        let others = self.features.iter();
        let others = others.map(|(name, level)| (name.as_str(), *level));
        finalized
            .into_iter()
            .chain(others)
            .find_map(|(name, level)| unsupported(name, level, rules))
    }
}

/// Describes a level that a release does not support, with the range that it does support. Returns `None` for a supported level.
pub(super) fn unsupported(name: &str, level: i16, rules: &Rules) -> Option<String> {
    if is_supported(name, level, rules) {
        return None;
    }
    let label = |level| level_name(name, level);
    let support = match supported_range(name, rules) {
        Some(range) => format!("supports {} to {}", label(range.min), label(range.max)),
        None => "does not know that feature".to_owned(),
    };
    let (level, release) = (label(level), rules.release);
    Some(format!("{name} {level}: {release} {support}"))
}

pub(crate) fn is_supported(name: &str, level: i16, rules: &Rules) -> bool {
    supported_range(name, rules).is_some_and(|range| range.contains(level))
}

/// The stable levels of a feature that a release supports; `None` if it does not know the feature.
pub fn supported_range(name: &str, rules: &Rules) -> Option<VersionRange> {
    let stable = UnstableFeatureVersions::Disabled;
    let mut all = rules.features.supported_features(stable).into_iter();
    all.find_map(|(known, range)| (known == name).then_some(range))
}

/// Maps the pseudo-feature `release-version`, whose level is a metadata.version level, to metadata.version. Other names are unchanged.
pub(crate) fn underlying_feature(feature: &str) -> &str {
    if feature == RELEASE_VERSION {
        METADATA_VERSION
    } else {
        feature
    }
}

pub(crate) fn requested_levels(step: &Step) -> Vec<(&str, i16)> {
    let mut levels = Vec::new();
    for (feature, level, change) in step.feature_updates() {
        levels.push((underlying_feature(feature), level));
        if feature == RELEASE_VERSION
            && let Some(newest) = ReleaseLine::ALL.last()
        {
            let defaults = FeatureTable::for_line(*newest).default_levels(MetadataVersion(level));
            for (name, level) in defaults {
                if change != UpgradeType::Upgrade || level > 0 {
                    levels.push((name, level));
                }
            }
        }
    }
    levels
}

/// Whether the step asks for kraft.version itself. `release-version` raises it as a side effect.
pub(crate) fn names_kraft_version(step: &Step) -> bool {
    let mut updates = step.feature_updates().into_iter();
    updates.any(|(feature, ..)| feature == KRAFT_VERSION)
}

/// Formats a level as Kafka's tools do: by name for metadata.version, and as a number for other features.
pub fn level_name(feature: &str, level: i16) -> String {
    if underlying_feature(feature) == METADATA_VERSION {
        version_name(MetadataVersion(level))
    } else {
        level.to_string()
    }
}

/// The running nodes that the voter set lists under another directory id, as after a disk replacement. They are only observers.
pub(super) fn replaced_voters(run: &Run) -> Vec<NodeId> {
    let Some(leader) = run.leading_process() else {
        return Vec::new();
    };
    let voters = leader.voters();
    let is_replaced = |node: &NodeView<'_>| {
        voters.voter(node.id()).is_some() && !voters.is_voter(replica_key(*node))
    };
    let nodes = run.processes();
    nodes.filter(is_replaced).map(NodeView::id).collect()
}

/// Whether the quorum has a leader now, and would have no majority without these nodes.
pub(super) fn quorum_needs(run: &Run, ids: &[NodeId]) -> bool {
    run.leading_process().is_some_and(|leader| {
        let voters = leader.voters();
        let others = run.processes().filter(|node| !ids.contains(&node.id()));
        let others = others.filter(|node| has_running_leader(run.world(), *node));
        let others = others.filter(|node| voters.is_voter(replica_key(*node)));
        others.count() <= voters.len() / 2
    })
}

/// The highest level of a feature that a broker has registered, or 0.
pub(super) fn max_level(broker: &RegisterBrokerRecord, name: &str) -> i16 {
    let feature = broker.features.iter().find(|feature| feature.name == name);
    feature.map_or(0, |feature| feature.max_supported_version)
}

/// The `absent_brokers` (registered, but not in the input) that look decommissioned. All brokers of a stopped cluster are fenced, so a
/// fenced broker counts only if it has also missed an upgrade, or has no replica although the cluster is in use.
pub(super) fn unused_brokers(run: &Run, absent_brokers: &[NodeId]) -> Vec<NodeId> {
    let Some(image) = run.active_process().map(NodeView::image) else {
        return Vec::new();
    };
    let registrations = || {
        absent_brokers
            .iter()
            .filter_map(|id| image.cluster().broker(*id))
    };
    let level = |broker| max_level(broker, METADATA_VERSION);
    let newest = registrations().map(level).max().unwrap_or(0);
    let mut brokers = image.cluster().brokers();
    let is_in_use = !image.topics().is_empty()
        || brokers
            .any(|broker| !broker.fenced || !absent_brokers.contains(&NodeId(broker.broker_id)));
    let has_replica = |id: i32| {
        let mut partitions = image.topics().iter().flat_map(TopicImage::partitions);
        partitions.any(|partition| partition.replicas.contains(&id))
    };
    registrations()
        .filter(|broker| broker.fenced)
        .filter(|broker| level(broker) < newest || is_in_use && !has_replica(broker.broker_id))
        .map(|broker| NodeId(broker.broker_id))
        .collect()
}
