//! [`run_until`] executes the statements of a scenario until a [`StopRule`] ends it.

use std::collections::BTreeSet;

use determinism::Time;
use scenario::{Problem, Scenario, Statement};

use super::abridgement::Abridgement;
use super::options::{LoadFiles, Options};
use super::outcome::ScenarioOutcome;
use super::requirements::IneffectiveCommand;
use super::sim::Sim;
use super::violation_filter::ViolationFilter;
use crate::judge::Judgement;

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
) -> Result<Sim, Problem> {
    Sim::new(scenario, options, load)?.play_until(scenario, stop)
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
    let sim = run_until(scenario, options, StopRule::End, load)?;
    let began = sim.began().to_vec();
    let outcome = sim.finish(scenario, options);
    if outcome.omitted_events == 0 {
        return Ok(outcome);
    }
    let Some(abridgement) = Abridgement::around_failures(scenario, &outcome, &began) else {
        return Ok(outcome);
    };
    drop(outcome);
    let mut sim = Sim::unchecked(scenario, options, load)?;
    sim.agent.abridgement = Some(abridgement);
    let sim = sim.play_until(scenario, StopRule::End)?;
    Ok(sim.finish(scenario, options))
}

impl Sim {
    /// Executes the next statement of the scenario, and keeps its output for the [outcome](Self::finish).
    ///
    /// # Errors
    ///
    /// Like [`Self::execute`].
    pub fn play(&mut self, statement: &Statement) -> Result<(), Problem> {
        if let Some(saver) = &mut self.agent.saver {
            saver.statement = self.played.times.len();
        }
        self.played.times.push(self.run.now());
        let journal = self.run.observer().journal();
        self.played.journal_starts.push(journal.len());
        let printed = self.execute(statement)?;
        self.played.printed.push(printed);
        Ok(())
    }

    pub(super) fn play_until(
        mut self,
        scenario: &Scenario,
        stop: StopRule,
    ) -> Result<Self, Problem> {
        if let StopRule::Violation(filter, max_events) = stop {
            self.agent.trial = Some((filter, max_events));
        }
        self.is_complete = self.reaches_end(scenario, stop)?;
        match stop {
            StopRule::End => self.run.check_configs()?,
            StopRule::Violation(..) | StopRule::Stuck(_) => self.run.check_state(),
            StopRule::InvalidCommand => {}
        }
        Ok(self)
    }

    fn reaches_end(&mut self, scenario: &Scenario, stop: StopRule) -> Result<bool, Problem> {
        let mut early_timeouts = 0;
        for statement in scenario.statements() {
            if let StopRule::Stuck(patience) = stop {
                if self.run.now() <= patience {
                    early_timeouts = self.agent.timeout_count;
                }
                if self.agent.timeout_count >= early_timeouts + MAX_LATE_TIMEOUTS {
                    return Ok(false);
                }
            }
            match (self.play(statement), stop) {
                (_, StopRule::Violation(filter, _))
                    if self.agent.meets_stop_condition(filter, &self.run) =>
                {
                    return Ok(false);
                }
                (Ok(()), _) => {}
                (Err(error), StopRule::End) => return Err(self.earlier_refusal(error)),
                (Err(error), StopRule::Violation(..)) => return Err(error),
                (Err(_), StopRule::InvalidCommand | StopRule::Stuck(_)) => return Ok(false),
            }
        }
        Ok(true)
    }

    /// The time at which each played statement began.
    pub fn began(&self) -> &[Time] {
        &self.played.times
    }

    /// The first `admin` line that got an error which no later line expects.
    pub fn failed_request(&self) -> Option<Problem> {
        let requirements = &self.agent.requirements;
        let mut unmet = requirements.unmet.iter();
        let request = unmet.find(|unmet| requirements.is_admin_line(&unmet.problem.span));
        request.map(IneffectiveCommand::failure)
    }

    /// Lets a complete run go on until `end`, with the commands that still wait for their time. Another release or a fix can shorten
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

    /// Judges the played part of the scenario, without the commands that still wait for an effect. Each call compares the state of every process once more.
    pub fn judge_played(&self) -> Judgement {
        if self.is_complete {
            self.agent.judge_end(&self.run, &[])
        } else {
            self.agent.judge(&self.run, &[])
        }
    }
}
