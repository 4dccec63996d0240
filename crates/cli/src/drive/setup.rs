use std::collections::BTreeMap;

use records::NodeId;
use releases::Rules;
use scenario::action::QuorumKind;

/// The initial configuration of the cluster that a [`Drive`](crate::drive::Drive) runs.
#[derive(Clone, Debug)]
pub struct Setup {
    /// The rules of the release that all nodes run.
    pub rules: Rules,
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
    pub start: StartKind,
    pub listener: ListenerKind,
    pub trace: Trace,
}

/// When nodes are started.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartKind {
    /// All nodes start during the setup.
    AtOnce,
    /// Each node stays down until its first `restart` command.
    WhenTold,
}

/// The Raft listener, which receives a replica's commits and leader changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ListenerKind {
    Controller,
    /// A listener that only records its callbacks, and never appends.
    Recorder,
}

/// Whether every response contains the nodes whose state changed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trace {
    Changes,
    Off,
}

impl Setup {
    /// The default cluster id of the Java harness.
    pub const CLUSTER_ID: &str = "a3JhZnRzaW0tb3JhY2xlMQ";

    /// Creates a setup with the defaults of the Java harness, which runs real Kafka classes.
    pub fn new(rules: Rules, nodes: Vec<NodeId>) -> Self {
        Setup {
            rules,
            nodes,
            observers: Vec::new(),
            quorum: QuorumKind::Static,
            seed: 1,
            properties: BTreeMap::new(),
            node_properties: BTreeMap::new(),
            draws: BTreeMap::new(),
            release_version: None,
            features: Vec::new(),
            scram: Vec::new(),
            cluster_id: Self::CLUSTER_ID.to_owned(),
            clock_ms: 1_700_000_000_000,
            start: StartKind::AtOnce,
            listener: ListenerKind::Controller,
            trace: Trace::Off,
        }
    }

    /// Voters and observers in ascending order.
    pub fn all_nodes(&self) -> Vec<NodeId> {
        let mut all = [self.nodes.as_slice(), &self.observers].concat();
        all.sort_unstable();
        all.dedup();
        all
    }
}
