//! An upgrade step as the user typed it, on the command line or in the file of `--path`.

use crate::StartEvent;
use records::NodeId;
use releases::Release;

use super::assignment::{Assignment, Assignments};
use super::error::PlanErrorKind;

/// A step before validation, or a modifier of the previous step.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum StepArg {
    /// `--then`: restarts all nodes together.
    Then(Assignments),
    Roll(Assignments),
    /// The order of the preceding `--roll RELEASE`.
    RollOrder(RollOrderArg),
    RollBrokers(Release),
    /// `--then-config ID=FILE`
    Config(NodeId, String),
    /// Raises a feature: its name and its new level, not yet parsed.
    Upgrade(String, String),
    Downgrade(String, String),
    /// `--unsafe`, after a downgrade.
    Unsafe,
    AddVoter(NodeId),
    RemoveVoter(NodeId),
    Kill(NodeId),
    Reformat(NodeId),
    /// The start order for the preceding `--on` or `--then`.
    StartOrder(Vec<StartEvent>),
    Stop(Group),
    Start(Group, Option<Release>),
    UnregisterController(NodeId),
    UnregisterBroker(NodeId),
    /// The scenario command `roll`.
    RollGroup(Group, Option<Release>),
    /// The scenario command `restart` or `upgrade`.
    RestartGroup(Group, Option<Release>),
    /// The scenario command `format`, for a node without files.
    Format(NodeId, Option<Release>),
    /// The file and line of the steps that follow. It is empty for the command line.
    Location(String),
}

impl StepArg {
    /// The release that the step specifies for all its nodes, or `None` if it has no such release.
    pub(super) fn release(&self) -> Option<Release> {
        match self {
            StepArg::RollBrokers(release) => Some(*release),
            StepArg::Start(_, release)
            | StepArg::RollGroup(_, release)
            | StepArg::RestartGroup(_, release)
            | StepArg::Format(_, release) => *release,
            _ => None,
        }
    }

    /// The releases that the step gives in the form `[ID=]RELEASE,…`.
    fn assignments(&self) -> &[Assignment] {
        match self {
            StepArg::Then(releases) | StepArg::Roll(releases) => &releases.0,
            _ => &[],
        }
    }

    /// Every release that the steps name.
    pub fn releases(steps: &[StepArg]) -> impl Iterator<Item = Release> {
        let assignments = steps.iter().flat_map(StepArg::assignments);
        let releases = assignments.map(|entry| entry.release);
        releases.chain(steps.iter().filter_map(StepArg::release))
    }
}

/// The order in which a rolling restart takes the nodes.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum RollOrderArg {
    Explicit(Vec<NodeId>),
    /// Every permutation, each in a separate run.
    Every,
}

impl RollOrderArg {
    pub(super) fn check_distinct(ids: &[NodeId]) -> Result<(), PlanErrorKind> {
        match (1..ids.len()).find(|at| ids[..*at].contains(&ids[*at])) {
            Some(at) => Err(PlanErrorKind::RolledTwice(ids[at])),
            None => Ok(()),
        }
    }
}

/// The nodes that a step applies to.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Group {
    All,
    Controllers,
    Brokers,
    Ids(Vec<NodeId>),
}
