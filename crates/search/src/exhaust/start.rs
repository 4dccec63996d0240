//! [`Start`]: where in its scenario a search begins, and why it may not.

use scenario::action::ClientAction;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Action, Command, Condition, Problem, Scenario, ScenarioLine, Spanned, Statement};

/// The maximum number of states on the path without deviations. Each of them branches, so a larger search would never finish.
pub(super) const MAX_TASKS: usize = 20_000;

/// Where the faults of a search begin.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Start {
    /// After the last line, except for the `expect` lines that end the scenario.
    End,
    /// Before the line with this index in [`Scenario::lines`]. It and the later lines run on every path.
    Line(usize),
}

impl Start {
    /// The lines that change something, the last one first. The others only declare, wait, print or check.
    pub fn at_changes(scenario: &Scenario) -> impl Iterator<Item = Self> {
        let lines = scenario.lines.iter().enumerate().rev();
        lines.filter_map(|(index, line)| is_change(line).then_some(Start::Line(index)))
    }
}

fn is_change(line: &ScenarioLine) -> bool {
    let Some(command) = line.command() else {
        return false;
    };
    match command.deferred().unwrap_or(command) {
        Command::Action(Action::Client(request)) | Command::Timing(Timing::Admin(request)) => {
            !matches!(
                request,
                ClientAction::DescribeFeatures(_) | ClientAction::DescribeQuorum
            )
        }
        Command::Timing(Timing::Repeat(_, body)) => body.iter().any(is_change),
        Command::Timing(
            Timing::RunFor(_) | Timing::RunUntil(..) | Timing::RunWhile(..) | Timing::MarkLeader,
        )
        | Command::Action(Action::Let(..))
        | Command::Declaration(_)
        | Command::Inspection(_)
        | Command::Assertion(_) => false,
        Command::Action(_) | Command::Timing(_) => true,
    }
}

/// The number of lines before the first one that is no declaration. No fault can precede these.
pub(super) fn header_length(scenario: &Scenario) -> usize {
    let is_header =
        |line: &&ScenarioLine| matches!(line.command(), None | Some(Command::Declaration(_)));
    scenario.lines.iter().take_while(is_header).count()
}

/// The index from which all lines are `expect` lines, or only print.
pub(super) fn trailing_expectations_start(lines: &[ScenarioLine]) -> usize {
    let is_trailing = |line: &&ScenarioLine| {
        matches!(
            line.command(),
            None | Some(Command::Assertion(Assertion::Expect(_, None)) | Command::Inspection(_))
        )
    };
    lines.len() - lines.iter().rev().take_while(is_trailing).count()
}

/// The condition of an `expect` line, at the position of that line.
pub(super) fn expectation(statement: &Statement) -> Option<Spanned<Condition>> {
    let Spanned { value, span } = &statement.command;
    let Assertion::Expect(condition, _) = value.as_assertion()? else {
        return None;
    };
    Some(Spanned::new(condition.clone(), span.clone()))
}

/// Why a search cannot begin.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[non_exhaustive]
pub enum StartError {
    /// The scenario cannot run, fails, or leaves a pending command that the search would not execute.
    #[error("{}", .0.message)]
    Scenario(Problem),
    #[error("the cluster has settled at the end of the scenario, so there is nothing to search")]
    Settled,
    #[error("without any fault, the cluster neither settles nor fails within {MAX_TASKS} steps")]
    TooLong,
    #[error(
        "the scenario leaves no majority of the voters connected, so no path can end with a leader"
    )]
    NoMajority,
    #[error("no node writes or sends anything from this line on, so there is nothing to search")]
    Idle,
}
