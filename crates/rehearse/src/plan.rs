use std::collections::{BTreeMap, BTreeSet};

use bytes::Bytes;
use config::{ProcessRole, ServerConfig};
use determinism::Time;
use engine::run::BugOverrides;
use node::NodeConfig;
use quorum_controller::request::Execution;
use raft_log::partition_metadata::{self, PartitionMetadata};
use records::{NodeId, Uuid};
use releases::Release;
use scenario::action::{ClientAction, DiskPoint, Format, UpgradeType};
use scenario::{Command, ExpectedOutcome, Spanned};
use world::{EPOCH_MS, SimDisk};

use crate::stored;

/// The operations to simulate: a first start of all nodes, then steps. The first start and each step are one phase each.
#[derive(Clone, Debug)]
pub struct Plan {
    pub nodes: Vec<PlannedNode>,
    /// The changes to make to the nodes before they start. Losses are measured against the state before these edits.
    pub edits: Vec<Edit>,
    /// The order of the first start. Each [`PlannedNode`] specifies its own release.
    pub order: StartOrder,
    pub steps: Vec<Step>,
    /// The known bugs that are injected into, or fixed in, every release.
    pub bug_overrides: BugOverrides,
    /// The seed of all random choices: delays, elections and pauses between starts.
    pub seed: u64,
    /// The maximum duration of a phase, in simulated time. Quorum timeouts above their defaults extend it.
    pub phase_limit: Time,
    /// The initial wall-clock time of the nodes, in milliseconds since 1970.
    pub clock_ms: i64,
    pub crash: Option<CrashPoint>,
    /// Whether each phase tries a rollback to the earlier releases.
    pub rollback_check: RollbackCheck,
    /// The maximum number of attempts to update a feature level or to add a voter.
    pub attempts: u32,
    /// The fault to inject in each phase, by phase number. The first start is phase 0.
    pub faults: BTreeMap<usize, PhaseFault>,
    /// The bootstrap servers that reach the controllers, although no listener has their address.
    pub aliases: Vec<config::HostAndPort>,
}

/// A moment at which a process is killed; a supervisor starts it again a second later.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum CrashPoint {
    /// Before the node's `nth` disk operation, counted from 1 since the first start.
    Disk { node: NodeId, nth: u32 },
    /// At the arrival time of a message, after the node has processed all events at that time.
    Message { node: NodeId, at: Time },
}

/// A node with its configuration and disk before the first start.
#[derive(Clone, Debug)]
pub struct PlannedNode {
    pub config: NodeConfig,
    pub disk: SimDisk,
    /// The release of the first phase.
    pub release: Release,
}

/// Whether each phase tries a rollback to the earlier releases.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RollbackCheck {
    /// Rollbacks are tried, which costs one more phase for each release that ran before.
    Tried,
    NotTried,
}

/// An operation on a running cluster. Each step is a phase, which ends when the cluster is quiet: its state has stopped changing.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Step {
    /// A clean stop of all nodes, then a start of all.
    Restart(NodeChanges, StartOrder),
    /// A rolling restart: stops and starts each node in turn, and waits for the cluster to become quiet in between. It ends early
    /// if a restarted node does not recover, for example because no controller is active.
    ///
    /// It restarts exactly the listed nodes, in their order. Without a list, it takes the controllers and the brokers that the
    /// [`NodeChanges`] name, in order of id, and the leader last.
    Roll(NodeChanges, Option<Vec<NodeId>>),
    /// A rolling restart, in order of id, of the broker-only nodes and of the brokers that are known only from the metadata.
    RollBrokers(Release),
    /// Creates a topic with this number of partitions and the default replication factor.
    CreateTopic(String, u32),
    /// Updates a feature level. In a plan without [`Step::RollBrokers`], the brokers that are not given are rolled first
    /// if they do not support the level.
    ///
    /// If `feature` is `release-version`, the step is `kafka-features --release-version`, and `level` is a metadata.version level.
    UpdateFeature {
        feature: String,
        level: i16,
        change: UpgradeType,
    },
    AddVoter(NodeId),
    RemoveVoter(NodeId),
    /// Kills the node as `kill -9` does, and restarts it once the others have an active controller.
    Kill(NodeId),
    /// Stops the node cleanly, erases its directories, formats them with its current release, and starts it.
    Reformat(NodeId),
    /// Stops a node or a registered broker cleanly. Restarts and rolls skip it until [`Step::Start`] or [`Step::Reformat`].
    Stop(NodeId),
    /// Starts a stopped node, and formats it first if it has no files. See also [`Plan::joins_later`].
    Start(NodeId, Release),
    /// Removes the registration of a controller, which need not be a node of the plan.
    UnregisterController(NodeId),
    /// Removes the registration of a broker. One that is known only from the metadata is stopped first.
    UnregisterBroker(NodeId),
    /// Any other line of a path, such as an admin request, a fault or an `expect`.
    Command(Box<CommandStep>),
}

/// A change to a stopped node.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Edit {
    /// Sets or removes a property in a node's `server.properties`.
    Set {
        node: NodeId,
        key: String,
        value: Option<String>,
    },
    /// Writes the file with this full path.
    Put {
        node: NodeId,
        file: String,
        content: Bytes,
    },
    /// Replaces the metadata log and snapshots of one node with those of another. Each node keeps its own `quorum-state`.
    CopyLog { from: NodeId, to: NodeId },
    /// Moves the file or folder with this full path out of the directories.
    Remove { node: NodeId, file: String },
    /// Runs `kafka-storage format`.
    Format(Format),
    /// Renames a file or folder. Anything at the target path is moved out of the directories.
    Move {
        node: NodeId,
        from: String,
        to: String,
    },
    /// Delays the node's start until the other nodes have an active controller.
    StartLast(NodeId),
    /// The node does not start at all.
    KeepStopped(NodeId),
}

/// A fault that is injected during a phase.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PhaseFault {
    /// The process crashes at a disk operation, counted from the beginning of the phase, and restarts after a second.
    Crash(NodeId, DiskPoint),
    /// A node that has just become leader or active is, in half of the cases, isolated from all others for up to six seconds.
    LeadersCutOff,
}

/// Scenario commands that are executed as one phase. [`planning`](crate::planning) builds it.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct CommandStep {
    /// One command, or those that take nodes down and start them again.
    pub(crate) commands: Vec<Command>,
    pub(crate) outcome: ExpectedOutcome,
    /// What the nodes that it starts get.
    pub(crate) changes: NodeChanges,
    /// The nodes that are down from the first start until this step.
    pub(crate) joining: Vec<NodeId>,
}

/// The new releases and configurations with which nodes restart. A node that is not listed keeps its current ones.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct NodeChanges {
    pub releases: BTreeMap<NodeId, Release>,
    pub configs: BTreeMap<NodeId, NodeConfig>,
}

/// The order and timing of nodes that start together.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum StartOrder {
    /// Random order: each node starts at a random time within three seconds, as real servers do.
    #[default]
    Random,
    /// An explicit sequence. Nodes that are not listed start with the last ones.
    Given(Vec<StartEvent>),
}

/// One entry of an explicit start order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StartEvent {
    Start(NodeId),
    Wait(Time),
}

impl Step {
    pub(crate) fn node_changes(&self) -> Option<&NodeChanges> {
        match self {
            Step::Restart(changes, _) | Step::Roll(changes, _) => Some(changes),
            Step::Command(step) => {
                Some(&step.changes).filter(|changes| **changes != NodeChanges::default())
            }
            _ => None,
        }
    }

    /// The configurations that the step gives to nodes.
    pub(crate) fn new_configs(&self) -> impl Iterator<Item = &NodeConfig> {
        let changes = self.node_changes().into_iter();
        changes.flat_map(|changes| changes.configs.values())
    }
}

impl NodeChanges {
    /// Gives all `ids` the same release, and keeps their configurations.
    pub fn for_release(ids: &[NodeId], release: Release) -> Self {
        NodeChanges {
            releases: ids.iter().map(|id| (*id, release)).collect(),
            configs: BTreeMap::new(),
        }
    }
}

impl Edit {
    pub(crate) fn set(node: NodeId, key: &str, value: Option<String>) -> Self {
        let key = key.to_owned();
        Edit::Set { node, key, value }
    }

    /// Whether it removes a `meta.properties`. A procedure does so only to format a new cluster in place of the given one.
    pub(crate) fn is_part_of_reformat(&self) -> bool {
        matches!(self, Edit::Remove { file, .. } if disk::path::file_name(file) == config::meta_properties::FILE_NAME)
    }
}

impl PlannedNode {
    pub(crate) fn id(&self) -> NodeId {
        self.config.node_id()
    }

    pub(crate) fn server(&self) -> &ServerConfig {
        self.config.server()
    }

    /// The topic id in the `partition.metadata` of a folder; `None` if that file is missing or damaged.
    pub(crate) fn topic_id_in(&self, folder: &str) -> Option<Uuid> {
        let (name, parse) = (partition_metadata::FILE_NAME, PartitionMetadata::parse);
        Some(stored::read(&self.disk, folder, name, parse)?.topic_id)
    }

    pub(crate) fn is_controller(&self) -> bool {
        self.server().has_role(ProcessRole::Controller)
    }

    pub(crate) fn is_broker(&self) -> bool {
        self.server().has_role(ProcessRole::Broker)
    }
}

impl Plan {
    pub(crate) fn node_ids(&self) -> impl Iterator<Item = NodeId> {
        self.nodes.iter().map(PlannedNode::id)
    }

    pub(crate) fn servers(&self) -> impl Iterator<Item = &ServerConfig> {
        self.nodes.iter().map(PlannedNode::server)
    }

    /// The nodes that begin with the controller role.
    pub(crate) fn controllers(&self) -> impl Iterator<Item = &PlannedNode> {
        self.nodes.iter().filter(|node| node.is_controller())
    }

    /// The nodes that begin with the broker role.
    pub(crate) fn brokers(&self) -> impl Iterator<Item = &PlannedNode> {
        self.nodes.iter().filter(|node| node.is_broker())
    }

    pub(crate) fn node(&self, id: NodeId) -> Option<&PlannedNode> {
        self.nodes.iter().find(|node| node.id() == id)
    }

    /// The configuration and the release of a node in each phase.
    pub(crate) fn starts<'a>(
        &'a self,
        node: &'a PlannedNode,
    ) -> impl Iterator<Item = (&'a NodeConfig, Release)> {
        let (id, mut config, mut release) = (node.id(), &node.config, node.release);
        (0..=self.steps.len()).map(move |phase| {
            let step = self.step_of(phase);
            if let Some(changes) = step.and_then(Step::node_changes) {
                config = changes.configs.get(&id).unwrap_or(config);
                release = changes.releases.get(&id).copied().unwrap_or(release);
            }
            if let Some(new) = step.and_then(Step::broker_release)
                && !config.server().has_role(ProcessRole::Controller)
            {
                release = new;
            }
            if let Some(Step::Start(started, new)) = step
                && *started == id
            {
                release = *new;
            }
            (config, release)
        })
    }

    /// The nodes that are left out of the first start: a [`Step::Start`] starts them, and no earlier step stops them.
    pub fn joins_later(&self) -> Vec<NodeId> {
        let (mut seen, mut joining) = (BTreeSet::new(), Vec::new());
        for step in &self.steps {
            match step {
                Step::Start(id, _) if seen.insert(*id) => joining.push(*id),
                Step::Stop(id) | Step::Kill(id) | Step::Reformat(id) => _ = seen.insert(*id),
                Step::Command(step) => {
                    joining.extend(step.joining.iter().filter(|id| seen.insert(**id)));
                    seen.extend(step.halted().into_iter().chain(step.started()));
                }
                _ => {}
            }
        }
        joining
    }

    /// The configurations of the first start, and those of later steps.
    #[doc(hidden)]
    pub fn all_configs(&self) -> impl Iterator<Item = &NodeConfig> {
        let first = self.nodes.iter().map(|node| &node.config);
        first.chain(self.steps.iter().flat_map(Step::new_configs))
    }

    pub(crate) fn all_servers(&self) -> impl Iterator<Item = &ServerConfig> {
        self.all_configs().map(NodeConfig::server)
    }

    /// Those of [`Self::all_configs`] that have the controller role.
    pub(crate) fn controller_configs(&self) -> impl Iterator<Item = &NodeConfig> {
        let configs = self.all_configs();
        configs.filter(|config| config.server().has_role(ProcessRole::Controller))
    }

    /// Whether a node of the plan begins with the controller role.
    pub(crate) fn has_controller(&self, id: NodeId) -> bool {
        self.node(id).is_some_and(PlannedNode::is_controller)
    }

    pub(crate) fn with_seed(&self, seed: u64) -> Plan {
        Plan {
            seed,
            ..self.clone()
        }
    }

    /// The step of a phase; `None` for the first start.
    pub(crate) fn step_of(&self, phase: usize) -> Option<&Step> {
        self.steps.get(phase.checked_sub(1)?)
    }

    /// A plan that only starts `nodes`, with seed 1 and a limit of 12 simulated seconds per phase.
    pub fn new(nodes: Vec<PlannedNode>) -> Self {
        Plan {
            nodes,
            edits: Vec::new(),
            order: StartOrder::Random,
            steps: Vec::new(),
            bug_overrides: BugOverrides::default(),
            seed: 1,
            phase_limit: Time::from_secs(12),
            clock_ms: EPOCH_MS,
            crash: None,
            rollback_check: RollbackCheck::NotTried,
            attempts: 1,
            faults: BTreeMap::new(),
            aliases: Vec::new(),
        }
    }
}

pub(super) fn update_request(feature: &str, level: String, change: UpgradeType) -> ClientAction {
    ClientAction::UpdateFeature {
        feature: Spanned::unspanned(feature.to_owned()),
        level: Spanned::unspanned(level),
        change,
        execution: Execution::Apply,
    }
}
