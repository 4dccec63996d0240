//! Refuses a `start-time` that no start follows.

use scenario::action::{Declaration, ProcessAction};
use scenario::verbs::time::Timing;
use scenario::{Action, Command, Problem};

use super::error::{PlanError, PlanErrorKind};
use super::line::PathLine;
use crate::Step;

fn is_start_time(command: &Command) -> bool {
    matches!(command, Command::Declaration(Declaration::StartTime(..)))
}

fn starts_nodes(step: &Step) -> bool {
    let starts = |command: &Command| {
        matches!(
            command,
            Command::Action(Action::Process(ProcessAction::Start(..)))
                | Command::Timing(Timing::Roll(_) | Timing::Restart(..))
        )
    };
    match step {
        Step::Command(step) => step.commands.iter().any(starts),
        Step::Stop(_)
        | Step::UpdateFeature { .. }
        | Step::RemoveVoter(_)
        | Step::UnregisterController(_)
        | Step::UnregisterBroker(_) => false,
        _ => true,
    }
}

/// `steps` were built from `lines`.
pub(super) fn check(steps: &[Step], lines: &[PathLine]) -> Result<(), PlanError> {
    let parts = steps.split(
        |step| matches!(step, Step::Command(step) if step.commands.iter().any(is_start_time)),
    );
    let declared = lines
        .iter()
        .filter(|line| line.step().is_some_and(|step| is_start_time(&step.command)));
    let mut pairs = declared.zip(parts.skip(1));
    let Some((line, _)) = pairs.find(|(_, later)| !later.iter().any(starts_nodes)) else {
        return Ok(());
    };
    let problem = Problem::new(
        0..0,
        "this has no effect, because no node starts with this time",
    )
    .with_suggestion("write it above the step that starts the nodes");
    Err(PlanError {
        kind: PlanErrorKind::Command(problem),
        location: line.location.clone(),
    })
}
