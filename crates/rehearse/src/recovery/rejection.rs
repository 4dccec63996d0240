//! The procedures that were tried and are not offered, and why.

use std::collections::BTreeSet;
use std::fmt;

use engine::describe::nodes;
use records::NodeId;

use crate::diagnose::{Finding, ProcedureKind};
use crate::{PhaseOutcome, RunResults};

/// A procedure that a finding has proposed, and that is not offered.
#[derive(Clone, Debug)]
#[non_exhaustive]
pub struct RejectedProcedure {
    pub kind: ProcedureKind,
    pub title: String,
    pub reason: Rejection,
}

/// Why a procedure is not offered.
#[derive(Clone, Debug, PartialEq, Eq, strum::IntoStaticStr)]
#[strum(serialize_all = "kebab-case")]
#[non_exhaustive]
pub enum Rejection {
    /// Its edits contradict each other, give an invalid configuration, or need an id that no file has.
    Impossible,
    /// The files would still contradict each other.
    LeavesFault(Box<Finding>),
    NeedsAssumption,
    /// Some run ends with nodes that do not work.
    #[non_exhaustive]
    Unhealthy {
        /// The nodes that have exited.
        exited: Vec<NodeId>,
        has_leader: bool,
        finding: Option<Box<Finding>>,
    },
    /// A run violates the invariant with this id.
    Violation(&'static str),
    /// A run violates the invariant with this id. The procedure is offered once the user accepts these known bugs.
    #[strum(serialize = "violation")]
    KnownBugs(&'static str, Vec<&'static str>),
    /// Voters that lack records could elect a leader of their own.
    SecondQuorum,
    /// It destroys data that the cluster keeps without it, or that another log has.
    LosesData,
    NoImprovement,
    /// It works in the simulation, but depends on replicas that are damaged or were not read.
    Unverifiable,
    Interrupted,
}

pub(super) fn findings_of(results: &RunResults) -> impl Iterator<Item = &Finding> {
    results.last_phases().flat_map(|phase| &phase.findings)
}

/// The nodes that have exited at the end of any run.
pub(super) fn exited_nodes(results: &RunResults) -> Vec<NodeId> {
    let nodes = results.last_phases().flat_map(|phase| &phase.nodes);
    let exited = nodes.filter(|(_, node)| node.refusal.is_some());
    Vec::from_iter(exited.map(|(id, _)| *id).collect::<BTreeSet<_>>())
}

impl Rejection {
    pub(super) fn unhealthy(results: &RunResults) -> Self {
        let has_leader = |phase: &PhaseOutcome| phase.leader.is_some();
        Rejection::Unhealthy {
            exited: exited_nodes(results),
            has_leader: results.last_phases().all(has_leader),
            finding: findings_of(results).next().cloned().map(Box::new),
        }
    }

    /// Whether the procedure violates an invariant, or leaves two quorums possible.
    pub fn is_unsafe(&self) -> bool {
        match self {
            Self::Violation(_) | Self::KnownBugs(..) => true,
            Self::LeavesFault(finding) => finding.allows_two_quorums(),
            _ => false,
        }
    }

    /// The name in `--json`.
    pub fn name(&self) -> &'static str {
        self.into()
    }
}

impl fmt::Display for Rejection {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(match self {
            Self::LeavesFault(finding)
            | Self::Unhealthy {
                finding: Some(finding),
                ..
            } => return write!(f, "after it, {finding}"),
            Self::Unhealthy { exited, .. } if !exited.is_empty() => {
                return write!(f, "after it, Kafka exits on {}", nodes(exited));
            }
            Self::Violation(id) => return write!(f, "it violates the invariant {id}"),
            Self::KnownBugs(id, bugs) => {
                let names = bugs.join(",");
                return write!(f, "it violates the invariant {id} through a known bug; `--accept {names}` allows that");
            }
            Self::Unhealthy {
                has_leader: false, ..
            } => "after it, there is not always a leader",
            Self::Unhealthy { .. } => "a step fails, or a node does not work after it",
            Self::Impossible => "it cannot be carried out with the given files",
            Self::NeedsAssumption => "it relies on addresses or limits that the files do not show",
            Self::SecondQuorum => "voters that lack records could elect a leader of their own",
            Self::LosesData => "it loses data that can be kept",
            Self::NoImprovement => "it improves nothing",
            Self::Unverifiable => "it depends on replicas that are damaged or were not read",
            Self::Interrupted => "its runs were interrupted",
        })
    }
}
