use std::collections::BTreeMap;

use records::NodeId;
use records::feature::VersionRange;
use releases::Rules;
use scenario::action::QuorumKind;

/// The initial configuration of the cluster that a `Drive` runs.
#[derive(Clone, Debug)]
pub(super) struct Setup {
    /// The rules of the release that all nodes run.
    pub rules: Rules,
    /// All features that a server of this release supports, sorted by name.
    pub supported_features: Vec<(String, VersionRange)>,
    /// The initial voters in ascending order.
    pub nodes: Vec<NodeId>,
    /// Controllers that are not voters.
    pub observers: Vec<NodeId>,
    pub quorum: QuorumKind,
    pub seed: i64,
    /// The `server.properties` entries of every node.
    pub properties: BTreeMap<String, String>,
    /// Per-node overrides of `properties`.
    pub node_properties: BTreeMap<NodeId, BTreeMap<String, String>>,
    /// Per-node values that the random number generator returns first.
    pub draws: BTreeMap<NodeId, Vec<i32>>,
    /// The `--release-version` option of `kafka-storage format`.
    pub release_version: Option<String>,
    /// The `--feature` options of `kafka-storage format`, each as `NAME=LEVEL`.
    pub features: Vec<String>,
    /// The `--add-scram` options of `kafka-storage format`.
    pub scram: Vec<String>,
    pub cluster_id: String,
    /// The initial time of the clock, in ms since 1970.
    pub clock_ms: i64,
    /// If not, each node stays down until its first `restart` command.
    pub starts_nodes: bool,
    /// If not, the Raft listener only records its callbacks, and never appends.
    pub has_controller: bool,
    /// Whether every response contains the nodes whose state changed.
    pub traces_changes: bool,
}
