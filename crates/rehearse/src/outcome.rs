//! The results of a rehearsal, as plain values to print or compare.

use std::collections::{BTreeMap, BTreeSet};

use determinism::Time;
use engine::observer::ResponseCode;
use invariants::{SourceKind, Violation};
use node::ExitReason;
use records::NodeId;
use records::metadata::VersionedRecord;
use releases::Release;
use scenario::Command;
use world::SimDisk;

use super::diagnose::Finding;
use super::facts::QuorumFacts;
use super::inventory::Audit;
use super::loss::Loss;
use super::messages::MessageState;
use super::plan::CrashPoint;
use super::tools::ToolOutput;

/// A rehearsal with one seed: the first start, then one phase for each step.
#[derive(Clone, Debug, Default)]
pub struct Rehearsal {
    pub seed: u64,
    pub crash: Option<CrashPoint>,
    pub phases: Vec<PhaseOutcome>,
    /// The executed actions as scenario commands, preceded by the nodes' configurations and directories.
    pub script: Vec<Command>,
    /// Every violation, in order, once for each invariant and symptom.
    pub violations: Vec<Violation>,
    /// The known bugs that cause each violation. It is filled only if the user has accepted a bug.
    pub causes: BTreeSet<Vec<&'static str>>,
    /// The determinism hash of all phases.
    pub hash: u64,
    /// A hash of the events and the resulting states alone.
    pub events_hash: u64,
    /// How many records the metadata log has gained. The cost of a run grows with it.
    pub written_records: u64,
    /// What the invariant checks recorded: violations, process exits and skipped checks.
    pub check_summary: invariants::CheckSummary,
}

/// The result of the first start or of one step.
#[derive(Clone, Debug)]
pub struct PhaseOutcome {
    pub verdict: PhaseVerdict,
    /// The active controller at the end, if there is one.
    pub leader: Option<NodeId>,
    pub end: PhaseEnd,
    /// The duration of the phase, in simulated time.
    pub took: Time,
    /// The determinism hash at the end of the phase.
    pub hash: u64,
    /// Why processes exited, and why running nodes have no leader. Empty if every node runs and has a leader.
    pub findings: Vec<Finding>,
    /// The voters and finalized features at the end, or `None` if there is no leader.
    pub facts: Option<QuorumFacts>,
    /// The replaced voters: running nodes that the voter set lists under another directory id, so that they are only observers.
    pub replaced: Vec<NodeId>,
    /// Records that some log held before the phase, and that the cluster does not have after it.
    pub losses: Vec<Loss>,
    /// The lost topics, ACLs and other entities, and the other effects of the phase.
    pub audit: Audit,
    /// The admin requests of this phase, each with its response.
    pub answers: Vec<(String, String)>,
    /// The error code of each response.
    pub codes: Vec<ResponseCode>,
    /// The node after which a rolling restart stopped early, because no controller was active.
    pub stopped_after: Option<NodeId>,
    /// The rollback results, one for each release that ran before, the newest first. Empty if rollbacks were not tried.
    pub rollbacks: Vec<Rollback>,
    /// What Kafka's tools would print. Empty if rollbacks were not tried, or if there is no leader.
    pub tools: Vec<ToolOutput>,
    /// Whether the planned fault of this phase fired. A crash does not fire if the node never performs its disk operation.
    pub fault_fired: bool,
    /// What each started node did.
    pub nodes: BTreeMap<NodeId, NodeOutcome>,
}

/// The state of the quorum at the end of a phase.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
pub enum PhaseVerdict {
    /// A controller is active.
    Active,
    /// Some processes are running, but none of them is active.
    NoLeader,
    /// The process of every started node exited.
    Exited,
}

impl PhaseVerdict {
    /// The name in reports: `active`, `no-leader` or `exited`.
    pub fn name(self) -> &'static str {
        self.into()
    }
}

/// Why a phase ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum PhaseEnd {
    /// The cluster has settled: a controller is active and no state changes any more, or every process has exited.
    Quiet,
    /// The phase reached its limit of simulated time.
    TimeLimit,
}

/// What one process did in one phase.
#[derive(Clone, Debug)]
pub struct NodeOutcome {
    pub release: Release,
    /// The error exit: the message of the process, including Kafka's error, or `None` if it did not exit with an error.
    pub refusal: Option<String>,
    /// The category of the error exit or of the endless loop, if either occurred.
    pub exit: Option<ExitReason>,
    /// The Java exception that Kafka logs for `refusal`, if it is known.
    pub exception: Option<&'static str>,
    /// The leader that its Raft replica knows at the end of the phase, or `None` if it knows none or is not running.
    pub leader: Option<NodeId>,
    /// A description of the endless loop that the process is in. Kafka's process stays alive but makes no progress.
    pub hangs: Option<String>,
    /// The warnings of its controller, in order.
    pub warnings: Vec<String>,
    /// Every time that the node became the active controller, in order.
    pub activations: Vec<ActivationOutcome>,
    /// The node's directories at the end of the phase, as the next process would find them.
    pub disk: SimDisk,
}

/// Whether a cluster can roll back to a release.
#[derive(Clone, Debug, PartialEq, Eq, serde::Serialize)]
pub struct Rollback {
    #[serde(serialize_with = "crate::serial::release")]
    pub release: Release,
    /// Why the rollback is impossible: a finalized level that the release does not support, or the error of a process. `None` if a restart
    /// of all nodes on that release results in an active controller and loses nothing.
    #[serde(rename = "barred_by")]
    pub obstacle: Option<String>,
    /// Whether the nodes have also returned to the configurations that they had on that release.
    pub restores_configs: bool,
}

impl Rehearsal {
    pub fn has_losses(&self) -> bool {
        self.phases.iter().any(PhaseOutcome::has_losses)
    }
}

impl PhaseOutcome {
    /// Whether records, entities or committed messages were lost in this phase.
    pub fn has_losses(&self) -> bool {
        self.loses_metadata() || self.audit.messages.state() == MessageState::Lost
    }

    pub(crate) fn has_metadata_version(&self) -> bool {
        let facts = self.facts.as_ref();
        facts.is_some_and(|facts| facts.metadata_version.is_some())
    }

    pub(crate) fn loses_metadata(&self) -> bool {
        !self.losses.is_empty() || !self.audit.missing.is_empty()
    }

    /// A misplaced folder is still on its disk, and the metadata still assigns its partition.
    pub(crate) fn loses_more_than_misplaced_folders(&self) -> bool {
        !self.losses.is_empty() || !self.audit.missing.is_subset(&self.audit.misplaced)
    }

    /// The nodes that have exited, hang, know no leader or have a fenced broker at the end of the phase, unless a step has stopped them.
    pub fn unhealthy(&self) -> impl Iterator<Item = NodeId> {
        let unhealthy = self.nodes.iter().filter(|(id, node)| {
            node.is_down()
                || node.leader.is_none()
                || self.audit.brokers.not_serving.contains_key(id)
        });
        unhealthy
            .map(|(id, _)| *id)
            .filter(|id| !self.audit.stopped.contains(id))
    }
}

impl NodeOutcome {
    /// Whether the process has exited or hangs.
    pub fn is_down(&self) -> bool {
        self.refusal.is_some() || self.hangs.is_some()
    }

    /// The last activation that had a source of bootstrap records, or else the last activation.
    pub fn deciding_activation(&self) -> Option<&ActivationOutcome> {
        let with_source = self
            .activations
            .iter()
            .rev()
            .find(|activation| activation.source != SourceKind::None);
        with_source.or(self.activations.last())
    }
}

/// One activation of a controller.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ActivationOutcome {
    /// The leader epoch in which the controller became active.
    pub epoch: i32,
    /// Where the bootstrap records came from.
    pub source: SourceKind,
    /// The bootstrap records that were appended, transaction markers not counted.
    pub records: Vec<VersionedRecord>,
    /// A paraphrase of what the release logs about the activation.
    pub text: String,
}

impl std::fmt::Display for Rollback {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "{}", self.release)?;
        if self.restores_configs {
            f.write_str(" with the earlier configuration")?;
        }
        Ok(())
    }
}
