//! Lets searches such as `sweep` and `exhaust` add their own commands to a scenario's run.

use determinism::Fingerprint;
use invariants::Violation;
use scenario::verbs::assertion::Assertion;
use scenario::{Command, Condition, Problem, Scenario, Span, Spanned, Statement};

use super::executor::{Executor, LoadFiles, Options};
use super::finish::StatementOutput;
use super::outcome::ScenarioOutcome;
use super::pitfalls::coverage_warnings;
use super::scenario_agent::ScenarioAgent;
use crate::judge::{AddedFaults, JudgedViolation, Judgement, Policy, Status};
use crate::run::{CrashOverlaps, Run};

/// A scenario in the middle of its run, to which the caller adds commands.
pub struct Continuation<'e, 'l, 's> {
    pub(super) executor: &'e mut Executor<'l, 's>,
    commands: Vec<Command>,
}

impl<'e, 'l, 's> Continuation<'e, 'l, 's> {
    pub(super) fn new(executor: &'e mut Executor<'l, 's>) -> Self {
        let commands = Vec::new();
        Continuation { executor, commands }
    }

    pub fn run(&self) -> &Run {
        &self.executor.run
    }

    /// Whether an assertion or a wait has failed so far.
    pub fn has_failed_line(&self) -> bool {
        let judgement = self.executor.agent.judge(self.run(), &[]);
        judgement.failed_lines().next().is_some()
    }

    /// Whether a request has got no definite response so far.
    pub fn has_unacknowledged_request(&self) -> bool {
        self.run().world().pending_admin_requests() > 0
            || !self.executor.agent.requirements.unacknowledged.is_empty()
    }

    /// Executes a command, and adds it to the list that `run_continued` returns.
    pub fn execute(&mut self, command: Command) -> Result<(), Problem> {
        self.commands.push(command.clone());
        self.executor.execute(&Statement::new(command))
    }

    /// Returns the commands that [`Self::execute`] has listed, and begins a new list.
    pub fn take_commands(&mut self) -> Vec<Command> {
        std::mem::take(&mut self.commands)
    }

    /// Stops checking the `never` assertions at the selected source positions.
    pub fn stop_watching(&mut self, is_selected: impl Fn(&Span) -> bool) {
        let Executor { run, agent, .. } = &mut *self.executor;
        agent.finish_never_where(run, is_selected);
    }
}

/// Runs a scenario under a policy, and calls `add_commands` after its first `statement_count` statements. Returns the outcome and the
/// added commands. Even on error, `overlaps` is set to where an injected crash overlapped a scenario command.
pub fn run_continued(
    scenario: &Scenario,
    (options, policy): (&Options, &Policy),
    load: &mut LoadFiles<'_>,
    statement_count: usize,
    overlaps: &mut CrashOverlaps,
    mut add_commands: impl FnMut(&mut Continuation<'_, '_, '_>) -> Result<(), Problem>,
) -> Result<(ScenarioOutcome, Vec<Command>), Problem> {
    let mut executor = Executor::checked(scenario, (options, policy), load)?;
    executor.run.effects.overlaps.clone_from(overlaps);
    let (mut output, mut added) = (StatementOutput::default(), Vec::new());
    let result = scenario.statements().try_for_each(|statement| {
        let journal = executor.run.observer().journal();
        output.journal_starts.push(journal.len());
        executor.execute(statement)?;
        if output.journal_starts.len() == statement_count {
            let mut continuation = Continuation::new(&mut executor);
            add_commands(&mut continuation)?;
            added = continuation.commands;
        }
        output.printed.push(executor.agent.take_printed());
        Ok(())
    });
    *overlaps = std::mem::take(&mut executor.run.effects.overlaps);
    let Executor { run, agent, .. } = executor;
    result.map(|()| (agent.finish(run, scenario, options, output), added))
}

/// The checks still pending after a scenario's last command: `never` assertions, open requests and scheduled faults.
#[derive(Clone, Debug)]
pub struct PendingChecks(pub(super) ScenarioAgent);

impl PendingChecks {
    /// Runs a scenario for a caller that continues the run itself. Returns the run, its pending checks, and the warnings so far.
    /// `attribute` gets the judgement of a run that has a violation, and its number of events, so that `policy` can accept known bugs.
    ///
    /// # Errors
    ///
    /// Fails if the scenario has already failed, or if a deferred command is still waiting.
    pub fn after(
        scenario: &Scenario,
        (options, policy): (&Options, &Policy),
        load: &mut LoadFiles<'_>,
        attribute: impl FnOnce(&mut Judgement, u64),
    ) -> Result<(Run, Self, Vec<Problem>), Problem> {
        let mut executor = Executor::checked(scenario, (options, policy), load)?;
        let mut end_times = Vec::new();
        for statement in scenario.statements() {
            executor.execute(statement)?;
            executor.agent.take_printed();
            end_times.push((executor.run.now(), statement.command.span.clone()));
        }
        let Executor { run, mut agent, .. } = executor;
        run.check_configs()?;
        // The search could not tell its own violations of an invariant from those that the scenario expects. Expected exits mask nothing.
        let masks_later_violations =
            |violation: &Violation| agent.expected.has_violation(violation);
        let mut judgement = agent.judge(&run, &[]);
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
        let untriggered = waiting.map(|waiting| waiting.never_triggered_error(&run));
        if let Some(problem) = agent.failures.first().cloned().or(untriggered) {
            return Err(problem);
        }
        let mut warnings = std::mem::take(&mut agent.warnings);
        warnings.extend(coverage_warnings(scenario, &run));
        warnings.extend(super::finish::logged_faults(&agent.judge(&run, &[])));
        Ok((run, PendingChecks(agent), warnings))
    }

    /// Evaluates the `never` lines. Call it after every event and action.
    pub fn check_never(&mut self, run: &Run) {
        if !self.0.never.is_empty() {
            self.0.check_never(run);
        }
    }

    /// The number of violations and exits that fail the run unless they are accepted. Cheap enough to call after every event.
    pub fn unexpected_count(&self, run: &Run) -> usize {
        self.0.violations(run).filter(|(_, fails)| *fails).count()
    }

    /// Adds the state of the pending checks to a fingerprint.
    pub fn fingerprint(&self, run: &Run, into: &mut Fingerprint) {
        for never in &self.0.never {
            into.add_hash(&(never.span.start, never.failure().is_some()));
        }
        into.add(&run.responses());
    }

    /// Checks `expectations` and finishes all pending checks, so that the caller's later actions cannot affect them.
    pub fn close(&mut self, run: &mut Run, expectations: &[Spanned<Condition>]) {
        for expectation in expectations {
            let assertion = Assertion::Expect(expectation.value.clone(), None);
            self.0.check_assertion(run, &assertion, &expectation.span);
        }
        let mut ineffective = self.0.finish_pending_commands(run);
        // Actions that the caller added have an empty span, and need not have an effect.
        ineffective.retain(|command| !command.problem.span.is_empty());
        self.0.requirements.unmet = ineffective;
    }

    /// Judges the run. Commands without effect count only after [`Self::close`].
    pub fn judge(&self, run: &Run, added_faults: AddedFaults) -> Judgement {
        let mut judgement = self.0.judge(run, &self.0.requirements.unmet);
        judgement.policy.added_faults = added_faults;
        judgement
    }
}
