//! Executes a scenario only up to a violation or an invalid command.

use determinism::Time;
use scenario::check::check;
use scenario::verbs::time::Timing;
use scenario::{Command, Problem, Scenario, Span};

use super::executor::{Executor, LoadFiles, Options};
use super::requirements::IneffectiveCommand;
use super::violation_filter::ViolationFilter;
use crate::judge::Judgement;
use crate::run::Run;

/// A run that was stopped at its first matching violation, or that reached the end of the scenario.
#[derive(Debug)]
#[non_exhaustive]
pub struct Trial {
    pub run: Run,
    /// The commands and expectations that failed before the run ended.
    pub failures: Vec<Problem>,
    /// The `admin` lines that got an error which no later line expects.
    pub failed_requests: Vec<Problem>,
    /// The time at which each command began.
    pub began: Vec<Time>,
    /// The verdict on the executed part of the scenario.
    pub judgement: Judgement,
}

/// Runs a scenario until a violation matches `filter`. Fails if that takes more than `max_events` events.
pub fn run_partially(
    scenario: &Scenario,
    options: &Options,
    (filter, max_events): (ViolationFilter, u64),
    load: &mut LoadFiles<'_>,
) -> Result<Trial, Problem> {
    check(scenario)?;
    let mut executor = Executor::new(scenario, options, load)?;
    executor.agent.trial = Some((filter, max_events));
    let mut start_times = Vec::new();
    for statement in scenario.statements() {
        start_times.push(executor.run.now());
        let result = executor.execute(statement);
        if executor.agent.meets_stop_condition(filter, &executor.run) {
            break;
        }
        result?;
        executor.agent.take_printed();
    }
    executor.run.check_state();
    let statements = scenario.all_statements();
    let is_admin = |span: &Span| {
        let mut commands = statements.iter().map(|statement| &statement.command);
        commands.any(|command| {
            command.span == *span && matches!(command.value, Command::Timing(Timing::Admin(_)))
        })
    };
    let unmet = executor.agent.requirements.unmet.iter();
    let failed_requests = unmet.filter(|unmet| is_admin(&unmet.problem.span));
    Ok(Trial {
        failed_requests: failed_requests.map(IneffectiveCommand::failure).collect(),
        judgement: executor.agent.judge(&executor.run, &[]),
        run: executor.run,
        failures: executor.agent.failures,
        began: start_times,
    })
}

/// Runs a scenario until a command cannot be executed. Returns the verdict so far and the number of events.
pub fn judge_until_error(
    scenario: &Scenario,
    options: &Options,
    load: &mut LoadFiles<'_>,
) -> Result<(Judgement, u64), Problem> {
    check(scenario)?;
    let mut executor = Executor::new(scenario, options, load)?;
    // A violation can be the reason why a later command cannot be executed.
    let _ = executor.execute_lines(&scenario.lines);
    Ok((
        executor.agent.judge(&executor.run, &[]),
        executor.run.world().events(),
    ))
}
