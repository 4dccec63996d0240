//! [`run_until`] executes the statements of a scenario until a [`StopRule`] ends it.

use std::collections::BTreeSet;

use determinism::Time;
use scenario::check::check;
use scenario::verbs::time::Timing;
use scenario::{Command, Problem, Scenario, Span};

use super::abridgement::Abridgement;
use super::commands::commands;
use super::executor::{Executor, LoadFiles, Options};
use super::finish::StatementOutput;
use super::outcome::ScenarioOutcome;
use super::requirements::IneffectiveCommand;
use super::scenario_agent::ScenarioAgent;
use super::violation_filter::ViolationFilter;
use crate::judge::Judgement;
use crate::run::Run;

/// A generated scenario has hundreds of waits. On a broken cluster, each of them would take its full time.
const MAX_LATE_TIMEOUTS: usize = 4;

/// Where the execution of a scenario stops.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StopRule {
    /// After the last statement. A command that cannot be executed is an error.
    End,
    /// At the first violation that matches the filter. It is an error to need more events than the given number.
    Violation(ViolationFilter, u64),
    /// At the first command that cannot be executed. That is no error, because a violation can be the reason.
    InvalidCommand,
    /// Like `InvalidCommand`, and also once a few waits that began after the given time have timed out.
    Stuck(Time),
}

/// A scenario that has run as far as its [`StopRule`] allows.
#[derive(Debug)]
pub struct Trial {
    pub run: Run,
    /// The time at which each command began.
    pub began: Vec<Time>,
    /// Whether the stop rule let the scenario reach its end.
    pub is_complete: bool,
    /// The `admin` lines that got an error which no later line expects.
    pub failed_requests: Vec<Problem>,
    pub(super) agent: ScenarioAgent,
    output: StatementOutput,
}

/// Runs a scenario until `stop` ends it.
///
/// # Errors
///
/// Fails if the scenario is invalid, and as the stop rule says. Failed expectations and violations are no errors.
pub fn run_until(
    scenario: &Scenario,
    options: &Options,
    stop: StopRule,
    load: &mut LoadFiles<'_>,
) -> Result<Trial, Problem> {
    check(scenario)?;
    Executor::new(scenario, options, load)?.execute_until(scenario, stop)
}

/// Runs a scenario to its [end](StopRule::End), and compares its output.
///
/// # Errors
///
/// An error means bad input. All other results, including failed expectations, are outcomes.
pub fn run(
    scenario: &Scenario,
    options: &Options,
    load: &mut LoadFiles<'_>,
) -> Result<ScenarioOutcome, Problem> {
    let mut trial = run_until(scenario, options, StopRule::End, load)?;
    let began = std::mem::take(&mut trial.began);
    let outcome = trial.into_outcome(scenario, options);
    if outcome.omitted_events == 0 {
        return Ok(outcome);
    }
    let Some(abridgement) = Abridgement::around_failures(scenario, &outcome, &began) else {
        return Ok(outcome);
    };
    drop(outcome);
    let mut executor = Executor::new(scenario, options, load)?;
    executor.agent.abridgement = Some(abridgement);
    let trial = executor.execute_until(scenario, StopRule::End)?;
    Ok(trial.into_outcome(scenario, options))
}

impl Executor<'_, '_> {
    pub(super) fn execute_until(
        mut self,
        scenario: &Scenario,
        stop: StopRule,
    ) -> Result<Trial, Problem> {
        if let StopRule::Violation(filter, max_events) = stop {
            self.agent.trial = Some((filter, max_events));
        }
        let (mut began, mut output) = (Vec::new(), StatementOutput::default());
        let mut early_timeouts = 0;
        for (number, statement) in scenario.statements().enumerate() {
            if let StopRule::Stuck(patience) = stop {
                if self.run.now() <= patience {
                    early_timeouts = self.agent.timeout_count;
                }
                if self.agent.timeout_count >= early_timeouts + MAX_LATE_TIMEOUTS {
                    break;
                }
            }
            if let Some(saver) = &mut self.agent.saver {
                saver.statement = number;
            }
            began.push(self.run.now());
            let journal = self.run.observer().journal();
            output.journal_starts.push(journal.len());
            match (self.execute(statement), stop) {
                (_, StopRule::Violation(filter, _))
                    if self.agent.meets_stop_condition(filter, &self.run) =>
                {
                    break;
                }
                (Ok(()), _) => output.printed.push(self.agent.take_printed()),
                (Err(error), StopRule::End) => return Err(self.earlier_refusal(error)),
                (Err(error), StopRule::Violation(..)) => return Err(error),
                (Err(_), StopRule::InvalidCommand | StopRule::Stuck(_)) => break,
            }
        }
        match stop {
            StopRule::End => self.run.check_configs()?,
            StopRule::Violation(..) | StopRule::Stuck(_) => self.run.check_state(),
            StopRule::InvalidCommand => {}
        }
        Ok(Trial {
            failed_requests: self.failed_requests(scenario),
            run: self.run,
            began,
            is_complete: output.printed.len() == scenario.statements().count(),
            agent: self.agent,
            output,
        })
    }

    fn failed_requests(&self, scenario: &Scenario) -> Vec<Problem> {
        let admin_spans: Vec<&Span> = commands(scenario)
            .filter(|command| matches!(command.value, Command::Timing(Timing::Admin(_))))
            .map(|command| &command.span)
            .collect();
        let unmet = self.agent.requirements.unmet.iter();
        let requests = unmet.filter(|unmet| admin_spans.contains(&&unmet.problem.span));
        requests.map(IneffectiveCommand::failure).collect()
    }
}

impl Trial {
    /// Lets a complete trial go on until `end`, with the commands that still wait for their time. Another release or a fix can shorten
    /// the waits of a recorded scenario, which would otherwise end before its last faults.
    pub fn continue_until(&mut self, end: Time) {
        if self.is_complete && self.run.now() < end {
            self.is_complete = self.run.advance(end, &mut self.agent, |_| false).is_ok();
            self.run.check_state();
        }
    }

    /// The times of the `at` commands that came too late to have an effect.
    pub fn missed_times(&self) -> &BTreeSet<Time> {
        &self.agent.missed_times
    }

    /// Judges the executed part of the scenario. Each call compares the state of every process once more.
    pub fn judge(&self) -> Judgement {
        if self.is_complete {
            self.agent.judge_end(&self.run, &[])
        } else {
            self.agent.judge(&self.run, &[])
        }
    }

    /// The commands and expectations that failed before the run ended.
    pub fn failures(&self) -> &[Problem] {
        &self.agent.failures
    }

    pub(super) fn into_outcome(self, scenario: &Scenario, options: &Options) -> ScenarioOutcome {
        self.agent.finish(self.run, scenario, options, self.output)
    }
}
