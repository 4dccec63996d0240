//! The texts that a file has with the values of `--vary`.

use std::collections::BTreeSet;

use determinism::Time;
use disk::DiskState;

use crate::action::{
    Action, ClockChange, MachineAction, MessageFault, MessageRange, NetworkAction, ProcessAction,
};
use crate::parse::checked_parameters;
use crate::verbs::time::Timing;
use crate::{Command, ExpectedOutcome, Problem, Scenario, Statement, parse};

/// The text with these values as the defaults of its parameters. It lacks the transcript, which belongs to other values.
///
/// # Errors
///
/// If the text does not declare one of the names.
pub fn bind(text: &str, values: &[(String, String)]) -> Result<String, Problem> {
    checked_parameters(text, None)?.bind(text, values)
}

/// Finds the *controls* among the variants of a scenario: those in which a fault has size zero, while it has a size in another one.
///
/// In a control, that fault and the lines that end faults get `try`. The other variant shows that they can have an effect. Returns the
/// index of such a variant for each control.
pub fn mark_controls(texts: &mut [&mut String]) -> Vec<Option<usize>> {
    let parsed = texts.iter().map(|text| parse(text).unwrap_or_default());
    let scenarios: Vec<Scenario> = parsed.collect();
    let variants: Vec<_> = scenarios.iter().map(Scenario::all_statements).collect();
    let mut witnesses = vec![None; texts.len()];
    for (index, lines) in variants.iter().enumerate() {
        let mut positions = BTreeSet::new();
        for at in (0..lines.len()).filter(|at| has_size_zero(&lines[*at].command.value)) {
            let has_size = |other: &usize| {
                variants[*other]
                    .get(at)
                    .is_some_and(|line| !has_size_zero(&line.command.value))
            };
            let nearest_first = (index..variants.len()).chain((0..index).rev());
            if let Some(other) = nearest_first.into_iter().find(has_size) {
                witnesses[index].get_or_insert(other);
                positions.extend(idle_lines(lines, at).map(|line| line.command.span.start));
            }
        }
        for position in positions.into_iter().rev() {
            texts[index].insert_str(position, ExpectedOutcome::Any.prefix());
        }
    }
    witnesses
}

/// The lines that may have no effect because the one at this index has size zero.
fn idle_lines<'a>(lines: &[&'a Statement], at: usize) -> impl Iterator<Item = &'a Statement> {
    // The length of a wait is the size of the faults that it follows.
    let is_wait = lines[at].command.value.is_wait();
    let earlier = lines[..at].iter().rev();
    let faults = earlier
        .take_while(move |line| is_wait && !line.command.value.is_wait())
        .filter(|line| line.command.value.action().is_some_and(needs_time));
    let ends = lines[at..].iter().filter(|line| {
        has_size_zero(&line.command.value)
            || line.command.value.action().is_some_and(Action::ends_fault)
    });
    faults.chain(ends).copied().filter(|line| {
        line.command.value.allows_try() && line.expected_outcome() == ExpectedOutcome::Effect
    })
}

fn needs_time(action: &Action) -> bool {
    use ProcessAction::{Pause, PauseThread};
    matches!(
        action,
        Action::Network(_) | Action::Machine(_) | Action::Process(Pause(..) | PauseThread(..))
    )
}

/// Whether a fault or a wait has size zero, as in the control of a table.
pub fn has_size_zero(command: &Command) -> bool {
    use ClockChange::{Back, Forward, Gains, Loses};
    match command.deferred().unwrap_or(command) {
        Command::Timing(Timing::RunFor(time) | Timing::RunWhile(_, time, _))
        | Command::Action(
            Action::Process(
                ProcessAction::Pause(_, Some(time)) | ProcessAction::PauseThread(_, _, time),
            )
            | Action::Machine(
                MachineAction::Disk(_, DiskState::Slow(time))
                | MachineAction::Clock(_, Forward(time) | Back(time) | Gains(time) | Loses(time)),
            )
            | Action::Network(NetworkAction::Delay(_, time)),
        ) => *time == Time::ZERO,
        Command::Action(Action::Network(NetworkAction::Loss {
            parts_per_million, ..
        })) => *parts_per_million == 0,
        Command::Action(Action::Network(NetworkAction::Single { fate, which, .. })) => {
            *fate == MessageFault::Delayed(Time::ZERO)
                || matches!(which, MessageRange::Next { count: 0, .. })
        }
        _ => false,
    }
}
