//! Reports the lines whose role has [moved](MovedRole) to another node.

use scenario::Problem;

use super::scenario_agent::ScenarioAgent;
use crate::run::{MovedRole, Run};

impl ScenarioAgent {
    /// Refuses a line that can mean either node. Any other gets a note, unless an earlier one says the same.
    pub(super) fn report_move(&mut self, moved: Option<MovedRole>) -> Result<(), Problem> {
        let Some(note) = moved.map(MovedRole::into_note).transpose()? else {
            return Ok(());
        };
        let is_known = |old: &Problem| old.span == note.span || old.message == note.message;
        if !self.notes.iter().any(is_known) {
            self.notes.push(note.clone());
        }
        self.moved_role = Some(note);
        Ok(())
    }

    /// A command that has missed its node needs that node's name, and not `try`.
    pub(super) fn advise_on_moved_role(&self, problem: &mut Problem) {
        if let Some(note) = self
            .moved_role
            .as_ref()
            .filter(|note| note.span == problem.span)
        {
            problem.suggestion = problem.suggestion.take().or(note.suggestion.clone());
        }
    }

    /// A `never` below a fault on `follower` is about that node. One above it is about whichever node follows.
    pub(super) fn check_roles_of_never(&self, run: &Run) -> Result<(), Problem> {
        if self.never.is_empty() || !run.has_fault_on_follower() {
            return Ok(());
        }
        self.never.iter().try_for_each(|never| {
            let moved = run.moved_role(&never.condition.selectors(), &never.span, never.span.start);
            moved.map(MovedRole::into_note).transpose().map(drop)
        })
    }
}
