//! Parses and classifies a scenario [`Command`].

use determinism::Time;
use releases::Release;
use winnow::combinator::{alt, opt};
use winnow::prelude::*;

use super::grammar::{Input, ParseResult, after, keyword, refuse};
use super::nodes::binding;
use super::verbs::assertion::{Assertion, assertion};
use super::verbs::client::client;
use super::verbs::declaration::declaration;
use super::verbs::disk::disk;
use super::verbs::inspection::{Inspection, inspection};
use super::verbs::machine::machine;
use super::verbs::network::network;
use super::verbs::process::process;
use super::verbs::time::{Roll, Timing, timing};
use crate::action::{ClientAction, Declaration, DiskAction, ProcessAction};
pub use crate::verbs::syntax::Command;
use crate::verbs::syntax::ExpectedOutcome;
use crate::{Action, Condition, Span};

impl Command {
    /// The assertion, if this command is one, such as `expect` or `never`.
    pub fn as_assertion(&self) -> Option<&Assertion> {
        match self {
            Command::Assertion(assertion) => Some(assertion),
            _ => None,
        }
    }

    /// The inspection, if this command only prints cluster state.
    pub fn as_inspection(&self) -> Option<&Inspection> {
        match self {
            Command::Inspection(inspection) => Some(inspection),
            _ => None,
        }
    }

    /// The declaration, if this command is one.
    pub fn as_declaration(&self) -> Option<&Declaration> {
        match self {
            Command::Declaration(declaration) => Some(declaration),
            _ => None,
        }
    }

    /// The action of the command, whether it is immediate or deferred.
    pub fn action(&self) -> Option<&Action> {
        match self.deferred().unwrap_or(self) {
            Command::Action(action) => Some(action),
            _ => None,
        }
    }

    /// Whether this is one of the forms of `run`.
    pub fn is_wait(&self) -> bool {
        use Timing::{RunFor, RunUntil, RunWhile};
        matches!(
            self,
            Command::Timing(RunFor(_) | RunUntil(..) | RunWhile(..))
        )
    }

    /// The release that the command declares, formats with or starts.
    pub fn release(&self) -> Option<Release> {
        match self {
            Command::Declaration(Declaration::Release(release))
            | Command::Timing(Timing::Upgrade(_, release)) => Some(*release),
            Command::Timing(Timing::Roll(roll)) => roll.release,
            Command::Action(Action::Disk(DiskAction::Format(format))) => format.release,
            Command::Timing(Timing::Restart(_, release))
            | Command::Action(Action::Process(ProcessAction::Start(_, release))) => *release,
            _ => self.deferred()?.release(),
        }
    }

    /// This command after `at TIME`.
    #[must_use]
    pub fn at(self, time: Time) -> Self {
        Timing::At(time, Box::new(self)).into()
    }

    /// The command that follows `at`, `after` or `when`; `None` for all other commands.
    pub fn deferred(&self) -> Option<&Command> {
        match self {
            Command::Timing(
                Timing::At(_, inner) | Timing::After(_, inner) | Timing::When(_, inner),
            ) => Some(inner),
            _ => None,
        }
    }

    /// The command's condition, if it has one. The condition of a nested command is not included.
    pub fn condition(&self) -> Option<&Condition> {
        match self {
            Command::Assertion(Assertion::Expect(condition, _) | Assertion::Never(condition))
            | Command::Timing(
                Timing::RunUntil(condition, ..)
                | Timing::RunWhile(condition, ..)
                | Timing::Roll(Roll {
                    until: Some(condition),
                    ..
                })
                | Timing::When(condition, _),
            ) => Some(condition),
            _ => None,
        }
    }

    pub(crate) fn condition_mut(&mut self) -> Option<&mut Condition> {
        match self {
            Command::Assertion(Assertion::Expect(condition, _) | Assertion::Never(condition))
            | Command::Timing(
                Timing::RunUntil(condition, ..)
                | Timing::RunWhile(condition, ..)
                | Timing::When(condition, _),
            ) => Some(condition),
            Command::Timing(Timing::Roll(roll)) => roll.until.as_mut(),
            _ => None,
        }
    }

    /// Whether the command accepts the `try` prefix, which lets it fail or have no effect.
    pub fn allows_try(&self) -> bool {
        use Declaration::{Release, Set, StartTime, Unset, With, Without};
        match self {
            Command::Declaration(declaration) => matches!(
                declaration,
                Set { .. } | Unset { .. } | With(_) | Without(_) | Release(_) | StartTime(..)
            ),
            Command::Timing(Timing::Repeat(..))
            | Command::Inspection(_)
            | Command::Assertion(_) => false,
            Command::Timing(_) | Command::Action(_) => !self.is_wait(),
        }
    }

    /// The client action of the command, whether it is immediate, deferred, or follows `admin`.
    pub fn client_action(&self) -> Option<&ClientAction> {
        match self.deferred().unwrap_or(self) {
            Command::Action(Action::Client(action)) | Command::Timing(Timing::Admin(action)) => {
                Some(action)
            }
            _ => None,
        }
    }

    /// Whether the command sends an admin request, immediately or deferred.
    pub fn is_request(&self) -> bool {
        use ClientAction::{InjectException, StartBroker, StopBroker};
        // These only control the simulation.
        let is_control =
            |action: &_| matches!(action, StartBroker(..) | StopBroker(_) | InjectException);
        !self.client_action().is_none_or(is_control)
    }

    /// Whether Kafka can reject the command: true for `format`, for commands that start a process, and for requests.
    pub(crate) fn can_be_refused(&self) -> bool {
        match self.deferred().unwrap_or(self) {
            Command::Action(
                Action::Disk(DiskAction::Format(_)) | Action::Process(ProcessAction::Start(..)),
            )
            | Command::Timing(Timing::Restart(..) | Timing::Upgrade(..)) => true,
            _ => self.is_request(),
        }
    }

    /// The command that follows `at`, `after` or `when`; `self` for all other commands.
    pub fn inner_mut(&mut self) -> &mut Command {
        match self {
            Command::Timing(
                Timing::At(_, inner) | Timing::After(_, inner) | Timing::When(_, inner),
            ) => inner,
            other => other,
        }
    }
}

/// Parses the optional `try` or `refused` prefix, which sets the command's expected outcome.
pub(crate) fn outcome_prefix(
    input: &mut Input<'_>,
) -> ParseResult<Option<(ExpectedOutcome, Span)>> {
    let word = |word, outcome| keyword(word).map(move |span| (outcome, span));
    let refused = word("refused", ExpectedOutcome::Refusal);
    opt(alt((word("try", ExpectedOutcome::Any), refused))).parse_next(input)
}

pub(crate) fn command(input: &mut Input<'_>) -> ParseResult<Command> {
    if let Some((_, span)) = outcome_prefix(input)? {
        let hint = "write one `try` or `refused` at the beginning of the line";
        return refuse(input, span, "this word is not allowed here", hint);
    }
    alt((
        declaration.map(Command::Declaration),
        action.map(Command::Action),
        |input: &mut Input<'_>| timing(input, command).map(Command::Timing),
        inspection.map(Command::Inspection),
        assertion.map(Command::Assertion),
    ))
    .parse_next(input)
}

impl From<Assertion> for Command {
    fn from(assertion: Assertion) -> Self {
        Command::Assertion(assertion)
    }
}

impl From<Declaration> for Command {
    fn from(declaration: Declaration) -> Self {
        Command::Declaration(declaration)
    }
}

impl<T: Into<Action>> From<T> for Command {
    fn from(action: T) -> Self {
        Command::Action(action.into())
    }
}

impl From<Timing> for Command {
    fn from(timing: Timing) -> Self {
        Command::Timing(timing)
    }
}

fn action(input: &mut Input<'_>) -> ParseResult<Action> {
    alt((
        disk.map(Action::Disk),
        process.map(Action::Process),
        network.map(Action::Network),
        machine.map(Action::Machine),
        client.map(Action::Client),
        after("let", binding),
    ))
    .parse_next(input)
}
