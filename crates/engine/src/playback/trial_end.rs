//! [`TrialEnd`]: the violation at which a run stops early.

use invariants::Violation;
use node::ExitReason;
use scenario::check::check;
use scenario::{Problem, Scenario};

use super::executor::{Executor, LoadFiles, Options};
use super::scenario_agent::ScenarioAgent;
use super::trial::Trial;
use crate::run::Run;

/// The violation that ends a trial, even if the scenario expects it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum TrialEnd {
    AnyViolation,
    /// A violation of this invariant, by an exit for this reason if one is given.
    Violation(&'static str, Option<ExitReason>),
    /// No violation ends it.
    EndOfScenario,
}

impl TrialEnd {
    /// Ends at a violation like this one.
    pub fn at(violation: &Violation) -> Self {
        TrialEnd::Violation(violation.id, violation.breach.exit_reason())
    }

    /// Whether this violation ends the trial.
    pub fn matches(self, violation: &Violation) -> bool {
        match self {
            TrialEnd::AnyViolation => true,
            TrialEnd::Violation(id, exit) => {
                id == violation.id && (exit.is_none() || exit == violation.breach.exit_reason())
            }
            TrialEnd::EndOfScenario => false,
        }
    }
}

impl ScenarioAgent {
    pub(super) fn has_reached(&self, end: TrialEnd, run: &Run) -> bool {
        self.violations(run)
            .any(|(violation, _)| end.matches(violation))
    }
}

/// Runs a scenario up to `end`. It is an error if that takes more than `max_events` events.
pub fn trial_until(
    scenario: &Scenario,
    options: &Options,
    (end, max_events): (TrialEnd, u64),
    load: &mut LoadFiles<'_>,
) -> Result<Trial, Problem> {
    check(scenario)?;
    let mut executor = Executor::new(scenario, options, load)?;
    executor.agent.trial = Some((end, max_events));
    let mut began = Vec::new();
    for statement in scenario.statements() {
        began.push(executor.run.now());
        let done = executor.statement(statement);
        if executor.agent.has_reached(end, &executor.run) {
            break;
        }
        done?;
        executor.agent.take_printed();
    }
    Ok(Trial {
        judgement: executor.agent.judge(&executor.run, &[]),
        run: executor.run,
        failures: executor.agent.failures,
        began,
    })
}

/// Judges the violations and assertions of a scenario up to its first impossible command. Also returns the number of events.
pub fn judge_attempt(
    scenario: &Scenario,
    options: &Options,
    load: &mut LoadFiles<'_>,
) -> Result<(crate::judge::Judgement, u64), Problem> {
    check(scenario)?;
    let mut executor = Executor::new(scenario, options, load)?;
    // A violation can be the reason why a later command is impossible.
    let _ = executor.body(&scenario.lines);
    Ok((
        executor.agent.judge(&executor.run, &[]),
        executor.run.world().events(),
    ))
}
