//! Hands a run over to a search that goes on after the scenario's last command. The `never` assertions, open requests and scheduled
//! faults are still checked.

use determinism::{Fingerprint, Time};
use invariants::Violation;
use scenario::verbs::assertion::Assertion;
use scenario::{Condition, Problem, Scenario, Spanned};

use super::pitfalls::coverage_warnings;
use super::sim::Sim;
use crate::judge::{AddedFaults, JudgedViolation, Judgement, Status};
use crate::run::{Agent, Run};

impl Sim {
    /// Executes all statements of the scenario, and returns the warnings so far. `attribute` gets the judgement of a run that has a
    /// violation, and its number of events, so that the policy can accept known bugs.
    ///
    /// # Errors
    ///
    /// Fails if the scenario has already failed, or if a deferred command is still waiting.
    pub fn hand_over(
        &mut self,
        scenario: &Scenario,
        attribute: impl FnOnce(&mut Judgement, u64),
    ) -> Result<Vec<Problem>, Problem> {
        let mut end_times = Vec::new();
        for statement in scenario.statements() {
            self.execute(statement)?;
            end_times.push((self.run.now(), statement.command.span.clone()));
        }
        let Sim { run, agent, .. } = self;
        run.check_configs()?;
        // The search could not tell its own violations of an invariant from those that the scenario expects. Expected exits mask nothing.
        let masks_later_violations =
            |violation: &Violation| agent.expected.has_violation(violation);
        let mut judgement = agent.judge(run, &[]);
        if judgement.needs_causes() {
            attribute(&mut judgement, run.world().events());
        }
        let blocking_violation = judgement.violations().find(|entry| {
            judgement.status(entry) == Status::Failed || masks_later_violations(&entry.violation)
        });
        if let Some(JudgedViolation { violation, .. }) = blocking_violation {
            let statement = end_times.into_iter().find(|(end, _)| *end >= violation.at);
            let message = format!("the scenario itself fails: {violation}");
            return Err(Problem::new(statement.map_or(0..0, |(_, span)| span), message)
                .with_suggestion("`kraftsim run` shows how; if a last line expects this, search with --from-line, or put `run 0s` after an expected exit"));
        }
        let waiting = agent.deferred.first();
        let untriggered = waiting.map(|waiting| waiting.never_triggered_error(run));
        if let Some(problem) = agent.failures.first().cloned().or(untriggered) {
            return Err(problem);
        }
        let mut warnings = std::mem::take(&mut agent.warnings);
        warnings.extend(coverage_warnings(scenario, run));
        warnings.extend(super::finish::logged_faults(&agent.judge(run, &[])));
        Ok(warnings)
    }

    /// Lets the search's `agent` act up to `deadline`, or until `until` holds.
    pub fn advance_with(
        &mut self,
        agent: &mut impl Agent,
        deadline: Time,
        until: impl Fn(&Run) -> bool,
    ) {
        let checks = &mut self.agent;
        // Only an interrupt causes an error, and the result of an interrupted search is discarded.
        let _ = self.run.advance(deadline, agent, |run| {
            if !checks.never.is_empty() {
                checks.check_never(run);
            }
            until(run)
        });
    }

    /// Adds the state of the pending checks to a fingerprint.
    pub fn fingerprint_checks(&self, into: &mut Fingerprint) {
        for never in &self.agent.never {
            into.add_hash(&(never.span.start, never.failure().is_some()));
        }
        into.add(&self.run.responses());
    }

    /// Checks `expectations` and finishes all pending checks, so that the search's later actions cannot affect them.
    pub fn close(&mut self, expectations: &[Spanned<Condition>]) {
        let Sim { run, agent, .. } = self;
        for expectation in expectations {
            let assertion = Assertion::Expect(expectation.value.clone(), None);
            agent.check_assertion(run, &assertion, &expectation.span);
        }
        let mut ineffective = agent.finish_pending_commands(run);
        // Actions that the search added have an empty span, and need not have an effect.
        ineffective.retain(|command| !command.problem.span.is_empty());
        agent.requirements.unmet = ineffective;
    }

    /// Judges a run to which the search has added faults. Commands without effect count only after [`Self::close`].
    pub fn judge_with(&self, added_faults: AddedFaults) -> Judgement {
        let mut judgement = self.agent.judge(&self.run, &self.agent.requirements.unmet);
        judgement.policy.added_faults = added_faults;
        judgement
    }
}
