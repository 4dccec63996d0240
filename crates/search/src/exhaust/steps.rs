//! [`Step`]: a line that runs on every path, and what it waits for after a fault.
//!
//! A line is written for the state that the lines before it reach. It should not fail merely because the process that the search has
//! killed is still down, or because the fault has caused an election.

use engine::run::Run;
use records::NodeId;
use scenario::action::{NodeSelector, Nodes, ProcessAction};
use scenario::condition::Fact;
use scenario::document::statements;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Action, Command, Condition, ScenarioLine, Spanned, Statement};

use super::start::{MAX_TASKS, StartError};

/// A statement outside of a `repeat`, or one round of a statement inside it.
#[derive(Clone, Debug)]
pub(super) struct Step {
    pub(super) statement: Statement,
    /// The source position at which a command can be inserted just before this step; `None` in the middle of a `repeat`.
    pub(super) position: Option<usize>,
    pub(super) fault_free: FaultFree,
}

/// What a step meets on the path without faults.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct FaultFree {
    pub(super) before: Readiness,
    pub(super) is_refused: bool,
    /// The number of nodes that are down afterwards.
    pub(super) down_count: usize,
}

#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum Readiness {
    #[default]
    Leaderless,
    Active,
    Stable,
}

impl Readiness {
    pub(super) fn of(run: &Run) -> Self {
        let holds = |level: &Readiness| level.fact().is_some_and(|fact| run.holds(&fact.into()));
        let mut levels = [Readiness::Stable, Readiness::Active].into_iter();
        levels.find(holds).unwrap_or_default()
    }

    pub(super) fn fact(self) -> Option<Fact> {
        match self {
            Readiness::Leaderless => None,
            Readiness::Active => Some(Fact::Active(Some(Spanned::unspanned(NodeSelector::Leader)))),
            Readiness::Stable => Some(Fact::Stable),
        }
    }
}

/// What a step waits for.
#[derive(Debug)]
pub(super) struct Wait {
    /// Whether the processes that the search has killed must run again.
    pub(super) for_restarts: bool,
    pub(super) condition: Condition,
}

impl Wait {
    pub(super) fn with_restarts(condition: Condition) -> Self {
        Wait {
            for_restarts: true,
            condition,
        }
    }
}

impl Step {
    /// The steps of these lines, in the order of their execution.
    pub(super) fn all_of(lines: &[ScenarioLine]) -> Result<Vec<Step>, StartError> {
        let mut steps = Vec::new();
        for statement in statements(lines) {
            let first = steps.len();
            unroll(statement, &mut steps, &mut 0)?;
            if let Some(step) = steps.get_mut(first) {
                step.position = Some(statement.command.span.start);
            }
        }
        Ok(steps)
    }

    pub(super) fn command(&self) -> &Command {
        &self.statement.command.value
    }

    /// What the step waits for after a fault. `killed` are the nodes that wait for their restart, and `is_disturbed` says that the
    /// cluster has not been stable since the fault.
    pub(super) fn wait(&self, run: &Run, killed: &[NodeId], is_disturbed: bool) -> Option<Wait> {
        let readiness = self.fault_free.before;
        let as_ready = Condition::all(readiness.fact());
        match self.command() {
            Command::Timing(Timing::RunFor(_) | Timing::RunUntil(..))
            | Command::Inspection(_)
            | Command::Declaration(_) => None,
            // `stable` does not wait for a process that is down.
            _ if readiness == Readiness::Stable => Some(Wait::with_restarts(as_ready)),
            Command::Assertion(Assertion::Expect(condition, _))
                if is_disturbed && !run.holds(condition) =>
            {
                Some(Wait::with_restarts(condition.clone()))
            }
            // The admin client waits by itself.
            Command::Timing(Timing::Admin(_)) | Command::Assertion(Assertion::Expect(..)) => None,
            command => Some(Wait {
                for_restarts: may_need(command, run, killed),
                condition: as_ready,
            }),
        }
    }

    /// The command that starts the `stopped` nodes, if this is a `start old-leader` that has missed them. A fault can cause one more
    /// election, after which `old-leader` is not the node that the scenario has stopped.
    pub(super) fn missed_start(&self, stopped: Vec<NodeId>) -> Option<Command> {
        let Command::Action(Action::Process(ProcessAction::Start(nodes, release))) = self.command()
        else {
            return None;
        };
        let starts_old_leader = nodes
            .0
            .iter()
            .any(|node| node.value == NodeSelector::OldLeader);
        (starts_old_leader && stopped.len() > self.fault_free.down_count)
            .then(|| ProcessAction::Start(Nodes::from_ids(stopped), *release).into())
    }
}

/// `visited` counts the statements and the rounds, because a `repeat` with an empty body adds no step.
fn unroll(
    statement: &Statement,
    steps: &mut Vec<Step>,
    visited: &mut usize,
) -> Result<(), StartError> {
    let Command::Timing(Timing::Repeat(times, body)) = &statement.command.value else {
        steps.push(Step {
            statement: statement.clone(),
            position: None,
            fault_free: FaultFree::default(),
        });
        return Ok(());
    };
    for _ in 0..*times {
        *visited += 1;
        if *visited + steps.len() > MAX_TASKS {
            return Err(StartError::TooLong);
        }
        statements(body).try_for_each(|inner| unroll(inner, steps, visited))?;
    }
    Ok(())
}

/// Whether a command can mean something else while these nodes are down. `crash leader` does not, so it can add to a fault.
fn may_need(command: &Command, run: &Run, killed: &[NodeId]) -> bool {
    use NodeSelector::{Active, Leader, Named, Number};
    use ProcessAction::{Crash, LoseUnsynced, Pause, PauseThread, Stop};
    match command {
        Command::Action(Action::Network(_) | Action::Client(_)) => false,
        Command::Action(Action::Process(
            Crash(nodes)
            | Stop(nodes, _)
            | Pause(nodes, _)
            | PauseThread(nodes, ..)
            | LoseUnsynced(nodes, _),
        )) => nodes.0.iter().any(|node| {
            !matches!(node.value, Leader | Active | Number(_) | Named(_))
                || killed
                    .iter()
                    .any(|id| run.selector_matches(node.value, *id))
        }),
        _ => true,
    }
}
