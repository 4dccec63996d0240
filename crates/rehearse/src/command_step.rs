//! [`CommandStep`]: a step of a plan that executes scenario commands, and what can be told about any [`Step`] before it runs.

use std::fmt;

use itertools::Itertools as _;
use quorum_controller::request::Execution;
use records::NodeId;
use releases::Release;
use scenario::action::{ClientAction, DiskAction, NodeSelector, Nodes, ProcessAction, UpgradeType};
use scenario::verbs::time::Timing;
use scenario::{Action, Command, ExpectedOutcome, Spanned, feature_level, without_secrets};

use crate::plan::{CommandStep, Step};

/// The nodes that are named by their ids.
pub(crate) fn named_ids(nodes: &Nodes) -> Vec<NodeId> {
    nodes.0.iter().filter_map(named_id).collect()
}

pub(crate) fn named_id(node: &Spanned<NodeSelector>) -> Option<NodeId> {
    match node.value {
        NodeSelector::Number(id) => Some(id),
        _ => None,
    }
}

/// The nodes that a command leaves down.
pub(crate) fn halted_by(command: &Command) -> Option<&Nodes> {
    match command {
        Command::Action(
            Action::Process(
                ProcessAction::Stop(nodes, _)
                | ProcessAction::Crash(nodes)
                | ProcessAction::LoseUnsynced(nodes, _),
            )
            | Action::Disk(DiskAction::Wipe(nodes)),
        ) => Some(nodes),
        Command::Action(Action::Disk(DiskAction::Format(format))) => Some(&format.nodes),
        _ => None,
    }
}

impl CommandStep {
    /// The nodes that it takes down, as far as it names their ids.
    pub(crate) fn halted(&self) -> Vec<NodeId> {
        let groups = self.commands.iter().filter_map(halted_by);
        groups.flat_map(named_ids).collect()
    }

    /// The nodes that it starts, as far as it names their ids.
    pub(crate) fn started(&self) -> Vec<NodeId> {
        match self.commands.last() {
            Some(Command::Action(Action::Process(ProcessAction::Start(nodes, _)))) => {
                named_ids(nodes)
            }
            _ => Vec::new(),
        }
    }

    /// Whether it ends by taking nodes down.
    pub(crate) fn is_downtime(&self) -> bool {
        self.commands.last().and_then(halted_by).is_some()
    }
}

impl From<CommandStep> for Step {
    fn from(step: CommandStep) -> Self {
        Step::Command(Box::new(step))
    }
}

impl fmt::Display for CommandStep {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let mut lines = self
            .commands
            .iter()
            .map(|line| without_secrets(&line.to_string()));
        write!(f, "{}{}", self.outcome.prefix(), lines.join(", then "))
    }
}

impl Step {
    fn commands(&self) -> &[Command] {
        match self {
            Step::Command(step) => &step.commands,
            _ => &[],
        }
    }

    /// The items of the request that a [`Step::Command`] sends.
    pub(crate) fn request_items(&self) -> &[ClientAction] {
        let request = self.commands().first().and_then(Command::client_action);
        request.map_or(&[], ClientAction::items)
    }

    /// Whether the path says how much time passes between this step and the `next`, so that none may be added.
    pub(crate) fn is_timed(&self, next: &Step) -> bool {
        let is_wait = |step: &Step| {
            use Timing::{RunFor, RunUntil, RunWhile};
            matches!(
                step.commands(),
                [Command::Timing(RunFor(_) | RunUntil(..) | RunWhile(..))]
            )
        };
        let is_fault = |step: &Step| {
            matches!(
                step.commands(),
                [Command::Action(
                    Action::Network(_)
                        | Action::Machine(_)
                        | Action::Process(ProcessAction::Pause(_, None))
                )]
            )
        };
        // A fault that the next step ends lasts until the cluster is quiet. It would otherwise take no time, and test nothing.
        let mut actions = next.commands().iter().filter_map(Command::action);
        let adds_fault = is_fault(next) && !actions.any(Action::ends_fault);
        let has_length = matches!(
            self.commands(),
            [Command::Action(Action::Process(
                ProcessAction::Pause(_, Some(_)) | ProcessAction::PauseThread(..)
            ))]
        );
        is_wait(self) || has_length || is_fault(self) && (is_wait(next) || adds_fault)
    }

    /// Whether the step fails if Kafka refuses its request.
    pub(crate) fn needs_success(&self) -> bool {
        !matches!(self, Step::Command(step) if step.outcome != ExpectedOutcome::Effect)
    }

    /// Whether the step takes down a process that runs, or pauses it.
    pub(crate) fn stops_nodes(&self) -> bool {
        let stops = |command: &Command| {
            halted_by(command).is_some()
                || matches!(
                    command,
                    Command::Timing(Timing::Roll(_) | Timing::Restart(..))
                        | Command::Action(Action::Process(ProcessAction::Pause(..)))
                )
        };
        self.commands().iter().any(stops)
            || matches!(
                self,
                Step::Restart(..)
                    | Step::Roll(..)
                    | Step::RollBrokers(_)
                    | Step::Kill(_)
                    | Step::Reformat(_)
                    | Step::Stop(_)
            )
    }

    /// The release of a roll of all nodes that are only brokers; `None` for any other step.
    pub(crate) fn broker_release(&self) -> Option<Release> {
        match (self, self.commands()) {
            (Step::RollBrokers(release), _) => Some(*release),
            (_, [Command::Timing(Timing::Roll(roll))]) => roll.release.filter(
                |_| matches!(&roll.nodes.0[..], [only] if only.value == NodeSelector::Brokers),
            ),
            _ => None,
        }
    }

    /// The releases on which the step starts nodes.
    pub fn releases(&self) -> Vec<Release> {
        if let Step::Start(_, release) = self {
            return vec![*release];
        }
        let changes = self.node_changes().into_iter();
        let releases = changes.flat_map(|changes| changes.releases.values().copied());
        releases.chain(self.broker_release()).collect()
    }

    /// The features that the step updates, each with its level and the kind of the update.
    pub fn feature_updates(&self) -> Vec<(&str, i16, UpgradeType)> {
        if let Step::UpdateFeature {
            feature,
            level,
            change,
        } = self
        {
            return vec![(feature, *level, *change)];
        }
        let updates = self.request_items().iter().filter_map(|item| match item {
            ClientAction::UpdateFeature {
                feature,
                level,
                change,
                execution: Execution::Apply,
            } => {
                let level = feature_level(&feature.value, level).ok()?;
                Some((feature.value.as_str(), level, *change))
            }
            _ => None,
        });
        updates.collect()
    }
}
