//! [`ScenarioAgent`] runs a scenario's deferred commands, checks its `never` assertions, and collects its output.

use std::collections::BTreeSet;

use determinism::Time;
use records::NodeId;
use scenario::action::{Action, ClientAction, RELEASE_VERSION};
use scenario::command::Command;
use scenario::condition::Polarity;
use scenario::limits::{MAX_EVENTS, MAX_PRINTED_BYTES, MAX_TRACE_EVENTS, MAX_WAITING};
use scenario::verbs::assertion::Assertion;
use scenario::{Condition, Problem, Span};

use super::abridgement::Abridgement;
use super::inspection::detailed_line;
use super::never::NeverAssertion;
use super::pitfalls::weak_assertion_warning;
use super::recorder::Recorder;
use super::requirements::Requirements;
use super::saver::{SavePoint, StateSaver};
use super::supervisor::{Order, Restart, Supervisor};
use super::violation_filter::ViolationFilter;
use crate::describe::escape_unprintable;
use crate::judge::{ExpectedFailures, Policy};
use crate::observer::{Importance, JournalEvent};
use crate::run::{Agent, Effect, Refusal, Run, StalledNode, Truth};

/// A command that waits for its time or its condition.
#[derive(Clone, Debug)]
pub(super) struct DeferredCommand {
    trigger: Trigger,
    pub(super) command: Command,
    pub(super) span: Span,
}

#[derive(Clone, Debug)]
pub(super) enum Trigger {
    At(Time),
    /// After this number of steps. Each event and each action is one step.
    After(u64),
    When(Condition),
}

impl DeferredCommand {
    pub(super) fn never_triggered_error(&self, run: &Run) -> Problem {
        let command = run.spec().echo(&self.command);
        let message =
            format!("the run ended before the condition or time for `{command}` was reached");
        Problem::new(self.span.clone(), message)
    }
}

/// Executes the deferred commands of a scenario (`at`, `after step` and `when`) while simulated time advances.
#[derive(Clone, Debug, Default)]
pub(super) struct ScenarioAgent {
    pub(super) title: Option<String>,
    pub(super) requirements: Requirements,
    pub(super) deferred: Vec<DeferredCommand>,
    pub(super) failures: Vec<Problem>,
    pub(super) warnings: Vec<Problem>,
    pub(super) notes: Vec<Problem>,
    /// The last line in which a role has moved, with the advice for it.
    pub(super) moved_role: Option<Problem>,
    pub(super) policy: Policy,
    pub(super) expected: ExpectedFailures,
    pub(super) never: Vec<NeverAssertion>,
    output: Vec<String>,
    /// Number of printed bytes, including output that was already taken.
    printed_bytes: usize,
    /// Number of journal entries that were already printed.
    printed_entries: usize,
    action_count: u64,
    /// Set for a trial (a run that stops at a violation): its stop condition and its maximum number of events.
    pub(super) trial: Option<(ViolationFilter, u64)>,
    /// The times of the `at` commands that came too late to have an effect.
    pub(super) missed_times: BTreeSet<Time>,
    pub(super) may_miss: Option<BTreeSet<Time>>,
    /// Saves states of the run for replay, if enabled.
    pub(super) saver: Option<Box<StateSaver<Self>>>,
    /// Records the changes of files and metadata for an HTML report, if enabled.
    pub(super) recorder: Option<Box<Recorder>>,
    pub(super) abridgement: Option<Abridgement>,
    /// The time of each line that has waited; `None` if they are not measured.
    pub(super) waits: Option<Vec<(Span, Option<Time>)>>,
    /// Restarts the processes that a search kills, if there is one.
    pub(super) supervisor: Option<Box<Supervisor>>,
    /// Number of waits that have timed out.
    pub(super) timeout_count: usize,
    pub(super) stalled_nodes: Vec<(Span, StalledNode)>,
}

impl Agent for ScenarioAgent {
    fn next_at(&self) -> Option<Time> {
        let deferred = self.deferred.iter();
        let times = deferred.filter_map(|deferred| match deferred.trigger {
            Trigger::At(at) => Some(at),
            Trigger::After(_) | Trigger::When(_) => None,
        });
        times.min()
    }

    fn woken(&mut self, run: &mut Run) -> Result<(), Problem> {
        let next = self.next_at();
        let is_due = |trigger: &Trigger| matches!(trigger, Trigger::At(at) if Some(*at) == next);
        if let Some(due) = self.take_due(is_due) {
            self.fire(run, &due)?;
            self.end_step(run)?;
        }
        self.save_state(run, SavePoint::Iteration);
        Ok(())
    }

    /// Enforces the event limits, checks the `never` assertions, and executes the `after step` and `when` commands that are due.
    fn touched(&mut self, run: &mut Run, _node: Option<NodeId>) -> Result<(), Problem> {
        if let Some((filter, max_events)) = self.trial
            && (self.meets_stop_condition(filter, run) || run.world().events() > max_events)
        {
            return Err(Problem::new(0..0, "the trial has ended"));
        }
        if run.world().events() > MAX_EVENTS {
            return limit_error(format!("a scenario has at most {MAX_EVENTS} events"));
        }
        if run.trace_events > MAX_TRACE_EVENTS {
            return limit_error(format!(
                "a trace shows at most {MAX_TRACE_EVENTS} messages and disk operations"
            ));
        }
        self.check_roles_of_never(run)?;
        // Check `never` first, because a deferred command may undo the state that this event produced.
        if !self.deferred.is_empty() {
            self.check_never(run);
        }
        self.end_step(run)?;
        self.fire_triggers(run)?;
        self.save_state(run, SavePoint::Iteration);
        Ok(())
    }
}

/// The error for an exceeded limit. `Sim::execute` adds the position of the current command.
fn limit_error(message: String) -> Result<(), Problem> {
    Err(Problem::new(0..0, message).with_suggestion("docs/limits.md lists the main limits"))
}

impl ScenarioAgent {
    pub(super) fn check_limits(&self) -> Result<(), Problem> {
        if self.printed_bytes > MAX_PRINTED_BYTES {
            return limit_error(format!(
                "a scenario prints at most {MAX_PRINTED_BYTES} bytes"
            ));
        }
        if self.deferred.len() + self.never.len() > MAX_WAITING {
            return limit_error(format!(
                "at most {MAX_WAITING} commands with `at`, `when` and `never` wait at a time"
            ));
        }
        Ok(())
    }

    /// Passes the state of the run to the recorder and to the state saver, if there are any.
    pub(super) fn save_state(&mut self, run: &mut Run, point: SavePoint) {
        if let Some(recorder) = &mut self.recorder {
            let abridgement = self.abridgement.as_ref();
            let omits = abridgement.is_some_and(|limit| limit.omits_now(run));
            run.observer_mut().omits_routine = omits;
            if !omits || point != SavePoint::Iteration {
                recorder.observe(run, point);
            }
        }
        if let Some(mut saver) = self.saver.take() {
            let step = self.steps(run);
            saver.observe(run, self, step, point);
            self.saver = Some(saver);
        }
    }

    /// Warns about a deferred assertion that was never evaluated, if its `try` prefix suppresses the failure.
    pub(super) fn warn_if_unevaluated(&mut self, command: &Command, span: &Span) {
        if command.as_assertion().is_some() && self.requirements.allows_anything(span) {
            let message = "this assertion was never evaluated";
            self.warnings.push(Problem::new(span.clone(), message));
        }
    }

    pub(super) fn defer(&mut self, trigger: Trigger, command: &Command, span: &Span) {
        self.deferred.push(DeferredCommand {
            trigger,
            command: command.clone(),
            span: span.clone(),
        });
    }

    /// Executes a command that takes no simulated time: an action, an inspection or an assertion.
    pub(super) fn execute(
        &mut self,
        run: &mut Run,
        command: &Command,
        span: &Span,
    ) -> Result<(), Problem> {
        match command {
            Command::Action(action) => {
                self.perform(run, action, span)?;
                self.print_output(run);
            }
            Command::Inspection(inspection) => {
                for line in super::inspection::lines(run, inspection) {
                    self.print(run, &line);
                }
            }
            Command::Assertion(assertion) => self.check_assertion(run, assertion, span),
            Command::Declaration(_) | Command::Timing(_) => {
                unreachable!("`check` lets only what takes no time wait for its moment")
            }
        }
        self.print_journal(run);
        Ok(())
    }

    /// Performs an action. In a run for an HTML report, the action is written to the journal first.
    pub(super) fn perform(
        &mut self,
        run: &mut Run,
        action: &Action,
        span: &Span,
    ) -> Result<(), Problem> {
        if self.recorder.is_some() {
            let now = run.now();
            let event = JournalEvent::Acted {
                action: Box::new(action.clone()),
                text: run.spec().echo(action),
            };
            run.observer_mut().record(now, None, event);
        }
        if let Action::Client(ClientAction::UpdateFeature { feature, .. }) = action
            && feature.value != RELEASE_VERSION
            && let Err(unknown) = scenario::check_feature(&feature.value, &feature.span)
            && !self.warnings.iter().any(|old| old.span == unknown.span)
        {
            // A warning prints only its message, so append the suggestion to it.
            let hint = unknown
                .suggestion
                .map_or_default(|hint| format!("; {hint}"));
            self.warnings
                .push(Problem::new(unknown.span, unknown.message + &hint));
        }
        self.action_count += 1;
        self.requirements.record_sending(span, run.now());
        run.perform(action, span)?;
        self.check_never(run);
        Ok(())
    }

    pub(super) fn steps(&self, run: &Run) -> u64 {
        run.world().events() + self.action_count
    }

    fn take_due(&mut self, is_due: impl Fn(&Trigger) -> bool) -> Option<DeferredCommand> {
        let mut deferred = self.deferred.iter();
        let at = deferred.position(|deferred| is_due(&deferred.trigger))?;
        Some(self.deferred.remove(at))
    }

    fn fire(&mut self, run: &mut Run, due: &DeferredCommand) -> Result<(), Problem> {
        self.print_journal(run);
        if let Trigger::When(condition) = &due.trigger {
            self.report_move(run.moved_role(&condition.selectors(), &due.span, due.span.start))?;
            self.expect_exits(run, condition);
            self.print(run, &format!("when: {}", run.spec().echo(&due.command)));
        }
        self.report_move(run.resolve_roles(&due.command, &due.span))?;
        self.execute(run, &due.command, &due.span)
    }

    /// Executes the `after step` commands that are due.
    pub(super) fn end_step(&mut self, run: &mut Run) -> Result<(), Problem> {
        loop {
            let steps = self.steps(run);
            run.effects.overlaps.completed_steps = steps;
            if let Some(recorder) = &mut self.recorder {
                recorder.observe_step(run, steps);
            }
            self.supervise(run);
            let is_due = |trigger: &Trigger| matches!(trigger, Trigger::After(at) if *at <= steps);
            let Some(due) = self.take_due(is_due) else {
                return Ok(());
            };
            self.fire(run, &due)?;
        }
    }

    fn supervise(&mut self, run: &Run) {
        let Some(supervisor) = &mut self.supervisor else {
            return;
        };
        let is_same = |deferred: &DeferredCommand, restart: Restart| {
            matches!(deferred.trigger, Trigger::At(at) if at == restart.at)
                && deferred.command == restart.command()
        };
        let is_deferred = |restart| self.deferred.iter().any(|other| is_same(other, restart));
        for order in supervisor.observe(run, is_deferred) {
            match order {
                Order::Schedule(new) => self.defer(Trigger::At(new.at), &new.command(), &(0..0)),
                Order::Cancel(old) => self.deferred.retain(|other| !is_same(other, old)),
            }
        }
    }

    pub(super) fn fire_triggers(&mut self, run: &mut Run) -> Result<(), Problem> {
        while let Some(due) = self
            .take_due(|trigger| matches!(trigger, Trigger::When(condition) if run.holds(condition)))
        {
            self.fire(run, &due)?;
            self.end_step(run)?;
        }
        self.check_never(run);
        Ok(())
    }

    pub(super) fn check_never(&mut self, run: &Run) {
        let mut assertions = std::mem::take(&mut self.never);
        assertions.retain_mut(|never| {
            let failure = never.check(run);
            failure
                .inspect(|message| self.fail(run, &never.span, message))
                .is_none()
        });
        self.never = assertions;
    }

    pub(super) fn finish_never(&mut self, run: &Run) {
        self.finish_never_where(run, |_| true);
    }

    /// Stops checking the selected `never` assertions, and reports any that could not be evaluated.
    pub(super) fn finish_never_where(&mut self, run: &Run, is_selected: impl Fn(&Span) -> bool) {
        self.check_never(run);
        let finished: Vec<NeverAssertion> = self
            .never
            .extract_if(.., |never| is_selected(&never.span))
            .collect();
        for never in finished {
            if let Some(message) = never.failure() {
                // No clause is to blame, which distinguishes this failure from a condition that held.
                self.requirements
                    .unmet_clauses
                    .insert(self.failures.len(), BTreeSet::new());
                self.fail(run, &never.span, &message);
            }
            self.warnings.extend(never.warning());
            self.warnings.extend(never.pitfall());
        }
    }

    pub(super) fn on_condition_met(&mut self, run: &mut Run, condition: &Condition, span: &Span) {
        let pitfall = weak_assertion_warning(run, condition, Polarity::Negative, span);
        self.warnings
            .extend(pitfall.filter(|warning| !self.warnings.contains(warning)));
        self.collect_effects(run);
        self.requirements.accept_refusals(run, condition);
        self.expect_exits(run, condition);
    }

    pub(super) fn collect_effects(&mut self, run: &mut Run) {
        for (effect, mut problem) in run.effects.take() {
            if let Effect::Refused(Refusal::Start(id)) = effect
                && self.requirements.expects_refusal(&problem.span)
            {
                self.expect_last_exit(run, id);
            }
            self.advise_on_moved_role(&mut problem);
            problem.message = run.placeholders().replace(&problem.message);
            self.failures
                .extend(self.requirements.record_effect(effect, problem));
        }
    }

    pub(super) fn fail_condition(
        &mut self,
        run: &Run,
        condition: &Condition,
        span: &Span,
        message: &str,
    ) {
        let message = match run.evaluate(condition) {
            Truth::Unknown(why) => format!("{message}; it cannot be evaluated, because {why}"),
            _ => message.to_owned(),
        };
        let is_unmet = |index: &usize| {
            let clauses = vec![condition.clauses[*index].clone()];
            !run.holds(&Condition { clauses })
        };
        let unmet = (0..condition.clauses.len()).filter(is_unmet).collect();
        self.requirements
            .unmet_clauses
            .insert(self.failures.len(), unmet);
        self.fail(run, span, &run.placeholders().replace(&message));
    }

    pub(super) fn check_assertion(&mut self, run: &mut Run, assertion: &Assertion, span: &Span) {
        match assertion {
            Assertion::Expect(condition, invariant) => {
                let id = invariant.as_ref().map(|id| id.value.as_str());
                match run.expect(condition, id) {
                    Ok(()) => self.on_condition_met(run, condition, span),
                    Err(message) if id.is_none() => {
                        self.fail_condition(run, condition, span, &message);
                    }
                    Err(_) => {}
                }
            }
            Assertion::Never(condition) => {
                let mut never = NeverAssertion::new(condition.clone(), span.clone());
                match never.check(run) {
                    Some(message) => self.fail(run, span, &message),
                    None => self.never.push(never),
                }
            }
            Assertion::Audit => run.audit(),
            Assertion::Violation(id) => {
                run.check_state();
                self.expect_violation(run, &id.value, span);
            }
        }
    }

    // ── Printing ────────────────────────────────────────────────────────────────────────────────────────────────────

    pub(super) fn print(&mut self, run: &Run, line: &str) {
        let line = run.placeholders().replace(&escape_unprintable(line));
        self.printed_bytes += line.len() + 1;
        self.output.push(line);
    }

    /// Reports that a command has no effect.
    pub(super) fn warn(&mut self, run: &mut Run, span: &Span, why: impl Into<String>) {
        run.effects.begin(span);
        run.effects.no_effect(why);
        self.print_output(run);
    }

    pub(super) fn fail(&mut self, run: &Run, span: &Span, why: &str) {
        let message = format!("{why} (after {})", run.now());
        self.failures.push(Problem::new(span.clone(), message));
    }

    pub(super) fn print_output(&mut self, run: &mut Run) {
        for line in run.take_output() {
            self.print(run, &line);
        }
        self.collect_effects(run);
    }

    pub(super) fn print_journal(&mut self, run: &Run) {
        let journal = run.observer().journal();
        for entry in journal.iter().skip(self.printed_entries) {
            if let Some(line) = detailed_line(run, entry) {
                self.print(run, &line);
            } else if entry.what.importance() == Importance::Headline {
                self.print(run, &entry.to_string());
            }
        }
        self.printed_entries = journal.len();
    }

    pub(super) fn take_printed(&mut self) -> Vec<String> {
        std::mem::take(&mut self.output)
    }
}
