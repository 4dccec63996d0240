//! What a rehearsal found out, as plain values to print or compare.

use std::collections::BTreeMap;

use determinism::Time;
use node::ExitReason;
use records::NodeId;
use records::metadata::VersionedRecord;
use releases::Release;

use super::diagnose::Finding;
use super::facts::QuorumFacts;
use super::inventory::Audit;
use super::loss::Loss;
use super::messages::MessageState;
use super::plan::CrashPoint;
use super::tools::ToolOutput;
use engine::observer::ResponseCode;
use invariants::{SourceKind, Violation};
use scenario::Command;
use world::SimDisk;

/// The whole rehearsal under one seed: the first start, then one phase for each step.
#[derive(Clone, Debug, Default)]
pub struct Rehearsal {
    pub seed: u64,
    /// Where a process was killed on the way.
    pub crash: Option<CrashPoint>,
    /// The phases in the order in which they ran.
    pub phases: Vec<PhaseOutcome>,
    /// All that was done, as commands of a scenario; the nodes' configurations and directories come before them.
    pub script: Vec<Command>,
    /// The invariants that did not hold, in order, each at most once.
    pub violations: Vec<Violation>,
    /// The determinism hash of all phases.
    pub hash: u64,
    /// How many records the metadata log has gained. The cost of a run grows with it.
    pub written_records: u64,
}

/// What happened between one start of all nodes and the stop after it.
#[derive(Clone, Debug)]
pub struct PhaseOutcome {
    /// How it stood at the end.
    pub verdict: PhaseVerdict,
    /// The node that was active at the end.
    pub leader: Option<NodeId>,
    /// Why the phase ended.
    pub end: PhaseEnd,
    /// Simulated time since the start of the phase.
    pub took: Time,
    /// The determinism hash at the end of the phase.
    pub hash: u64,
    /// Why processes ended and why nodes that run know no leader; empty where every node runs and knows one.
    pub findings: Vec<Finding>,
    /// What the leader knows of the quorum at the end; `None` where nobody leads.
    pub facts: Option<QuorumFacts>,
    /// Nodes that are no voters, although a voter has their id: it has another directory id.
    pub replaced: Vec<NodeId>,
    /// Records that some log held before the phase, and that the cluster does not have after it.
    pub losses: Vec<Loss>,
    /// The lost topics, ACLs and other entities, and what else the phase costs.
    pub audit: Audit,
    /// What was asked of the cluster in this phase, with the answer.
    pub answers: Vec<(String, String)>,
    /// The error code of each of these answers.
    pub codes: Vec<ResponseCode>,
    /// The node after which a roll ended before its end, since no controller was active.
    pub stopped_after: Option<NodeId>,
    /// Whether the cluster could go back to each release that ran before, the newest first; empty where it was not tried.
    pub way_back: Vec<Rollback>,
    /// What Kafka's tools would print; empty where it was not tried, and where nobody leads.
    pub tools: Vec<ToolOutput>,
    /// Whether the trouble that the plan has for this phase came: a crash at an operation that nobody makes does not.
    pub troubled: bool,
    /// What each started node did.
    pub nodes: BTreeMap<NodeId, NodeOutcome>,
}

/// A phase in one word.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PhaseVerdict {
    /// A node is active.
    Active,
    /// Some processes live, and none of them is active.
    NoLeader,
    /// The process of every started node ended.
    Exited,
}

impl PhaseVerdict {
    /// `active`, `no-leader`, `exited`.
    pub fn name(self) -> &'static str {
        match self {
            PhaseVerdict::Active => "active",
            PhaseVerdict::NoLeader => "no-leader",
            PhaseVerdict::Exited => "exited",
        }
    }
}

/// Why a phase ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PhaseEnd {
    /// The live controllers are active, registered and quiet, or no process lives.
    Quiet,
    /// The simulated time that a phase may take was over.
    TimeLimit,
}

/// What one process did in one phase.
#[derive(Clone, Debug)]
pub struct NodeOutcome {
    /// The release it ran.
    pub release: Release,
    /// Why the process ended by itself, in plain words with Kafka's reason; `None` when it lived to the end.
    pub refusal: Option<String>,
    /// The kind of `refusal` or of `hangs`.
    pub exit: Option<ExitReason>,
    /// The Java exception that Kafka logs for `refusal`, if it is known.
    pub exception: Option<&'static str>,
    /// The leader that its replica knows at the end of the phase; `None` where it knows none, or does not live.
    pub leader: Option<NodeId>,
    /// The endless loop that its process is in, in plain words: Kafka's process lives on and does nothing more.
    pub hangs: Option<String>,
    /// What its controller warned of, in order.
    pub warnings: Vec<String>,
    /// Every time that it became the active controller, in order.
    pub activations: Vec<ActivationOutcome>,
    /// The node's directories as a reader sees them at the end of the phase, before it is stopped.
    pub disk: SimDisk,
}

/// Whether a cluster can go back to a release.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Rollback {
    pub release: Release,
    /// Why it cannot: a finalized level that the release does not know, or what its processes say. `None` where a start of
    /// all nodes on that release ends with an active controller, and nothing is lost.
    pub barred_by: Option<String>,
}

impl Rehearsal {
    /// Whether any phase lost records, entities or committed messages.
    pub fn has_losses(&self) -> bool {
        self.phases.iter().any(PhaseOutcome::has_losses)
    }
}

impl PhaseOutcome {
    /// Whether records, entities or committed messages were lost in it.
    pub fn has_losses(&self) -> bool {
        self.loses_metadata() || self.audit.messages.state() == MessageState::Lost
    }

    pub(crate) fn loses_metadata(&self) -> bool {
        !self.losses.is_empty() || !self.audit.missing.is_empty()
    }

    /// The nodes that have exited, hang, know no leader or have a fenced broker at its end.
    pub fn unhealthy(&self) -> impl Iterator<Item = NodeId> {
        let unhealthy = self.nodes.iter().filter(|(id, node)| {
            node.refusal.is_some()
                || node.hangs.is_some()
                || node.leader.is_none()
                || self.audit.brokers.not_serving.contains_key(id)
        });
        unhealthy.map(|(id, _)| *id)
    }
}

impl NodeOutcome {
    /// The activation that decided where bootstrap records came from: the last one that had a source, else the last.
    pub fn deciding_activation(&self) -> Option<&ActivationOutcome> {
        let with_source = self
            .activations
            .iter()
            .rev()
            .find(|one| one.source != SourceKind::None);
        with_source.or(self.activations.last())
    }
}

/// One activation of a controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActivationOutcome {
    /// The epoch that was claimed.
    pub epoch: i32,
    /// Where the bootstrap records came from.
    pub source: SourceKind,
    /// The bootstrap records that were appended, transaction markers not counted.
    pub records: Vec<VersionedRecord>,
    /// What the release's log says about the activation, in our words.
    pub text: String,
}
