//! Runs a scenario up to its first violation.

use determinism::Time;

use super::executor::{Executor, LoadFiles, Options};
use super::stage::{TrialEnd, is_violated};
use crate::run::{Problem, Run};
use crate::scenario::check::check;
use crate::scenario::document::Scenario;

/// A run that ended with its first violation, or at the end of the scenario.
#[derive(Debug)]
pub(crate) struct Trial {
    pub(crate) run: Run,
    /// Commands and expectations that failed before that.
    pub(crate) failures: Vec<Problem>,
    /// The time at which each command began.
    pub(crate) began: Vec<Time>,
}

/// Runs a scenario until an invariant is violated, for at most `most_events` events.
///
/// # Errors
///
/// If the scenario is invalid, or if it holds for more events than that.
pub(crate) fn trial(
    scenario: &Scenario,
    options: &Options,
    most_events: u64,
    load: &mut LoadFiles<'_>,
) -> Result<Trial, Problem> {
    check(scenario)?;
    let mut executor = Executor::new(scenario, options, load)?;
    executor.stage.trial = Some(TrialEnd { most_events });
    let mut began = Vec::new();
    for statement in scenario.statements() {
        began.push(executor.run.now());
        let done = executor.statement(statement);
        if is_violated(&executor.run) {
            break;
        }
        done?;
        executor.stage.take_printed();
    }
    Ok(Trial {
        run: executor.run,
        failures: executor.stage.failures,
        began,
    })
}
