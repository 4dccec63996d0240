//! Handles the scenario lines that expect an invariant violation or a process exit.

use determinism::Time;
use invariants::{Invariants, Violation};
use records::NodeId;
use scenario::action::Nodes;
use scenario::condition::Fact;
use scenario::{Condition, Problem, Span};

use super::scenario_agent::ScenarioAgent;
use super::violation_filter::ViolationFilter;
use crate::judge::{ExpectedViolation, canonical_name};
use crate::run::{Run, positive_facts};

impl ScenarioAgent {
    /// Marks the process exits that a satisfied condition refers to as expected, so that they do not fail the run.
    pub(super) fn expect_exits(&mut self, run: &Run, condition: &Condition) {
        for fact in positive_facts(condition) {
            let Fact::Exited(nodes, text) = fact else {
                continue;
            };
            for id in run.select_all(nodes) {
                if run.holds(&Fact::Exited(Nodes::single(id), text.clone()).into()) {
                    self.expect_last_exit(run, id);
                }
            }
        }
    }

    pub(super) fn expect_last_exit(&mut self, run: &Run, id: NodeId) {
        let exits = run.observer().invariants().process_exits();
        if let Some(exit) = exits.iter().rfind(|exit| exit.violation.node == Some(id)) {
            self.expected.add_exit(&exit.violation);
        }
    }

    /// Whether the run has a violation that matches `filter`. A run that only looks for such a violation stops there.
    pub(super) fn meets_stop_condition(&self, filter: ViolationFilter, run: &Run) -> bool {
        self.violations(run)
            .any(|(violation, _)| filter.matches(violation))
    }

    /// The violations so far, each with `true` if it fails the scenario.
    pub(super) fn violations<'a>(
        &'a self,
        run: &'a Run,
    ) -> impl Iterator<Item = (&'a Violation, bool)> {
        self.policy
            .violations(run.observer().invariants().results(), &self.expected)
    }

    /// Executes `expect violation`. `id` names an invariant, or a known bug, which matches any of the invariants that it violates.
    pub(super) fn expect_violation(&mut self, run: &Run, id: &str, span: &Span) {
        let ids = Invariants::resolve_id(id);
        let is_expected = |violation: &Violation| ids.contains(&violation.id);
        let mut later = None;
        if !self.violations(run).any(|(found, _)| is_expected(found)) {
            // The verdict includes what a start that is under way will show, so the line can expect that.
            later = run.summary_after_starts();
            let shows_it = |summary| {
                let mut found = self.policy.violations(summary, &self.expected);
                found.any(|(found, _)| is_expected(found))
            };
            if !later.as_ref().is_some_and(shows_it) {
                let message = format!("expected a violation of {id}; there was none");
                self.fail(run, span, &message);
            }
        }
        let summary = later
            .as_ref()
            .unwrap_or(run.observer().invariants().results());
        let seen = self.policy.violations(summary, &self.expected);
        let times = seen
            .filter(|(found, _)| is_expected(found))
            .map(|(found, _)| found.at);
        let at = times.fold(run.now(), Time::max);
        self.expected.lines.push(ExpectedViolation {
            // On jars, a bug is often not confirmed.
            bug: canonical_name(id).filter(|_| !run.has_used_jars()),
            invariants: ids,
            at,
            other_cause: Problem::new(
                span.clone(),
                format!("expected a violation by {id}; only other causes violated its invariants"),
            ),
        });
    }
}
