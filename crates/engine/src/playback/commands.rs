//! Finds commands in a scenario.

use scenario::action::{Action, DiskAction, Format};
use scenario::{Command, Scenario, Spanned};

/// The commands of a scenario, including those inside a `repeat`.
pub(super) fn commands(scenario: &Scenario) -> impl DoubleEndedIterator<Item = &Spanned<Command>> {
    let statements = scenario.all_statements().into_iter();
    statements.map(|statement| &statement.command)
}

pub(super) fn as_format(command: &Command) -> Option<&Format> {
    match command {
        Command::Action(Action::Disk(DiskAction::Format(format))) => Some(format),
        _ => None,
    }
}
