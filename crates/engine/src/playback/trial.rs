//! Runs a scenario up to its first violation.

use determinism::Time;
use scenario::Problem;
use scenario::check::check;
use scenario::document::Scenario;

use super::continued::PendingChecks;
use super::executor::{Executor, LoadFiles, Options};
pub use super::partial::Trial;
use super::partial::run_partially;
use super::violation_filter::ViolationFilter;
use crate::judge::AddedFaults;
use crate::run::Run;

/// A generated scenario has hundreds of waits. On a broken cluster, each of them would take its full time.
const MAX_LATE_TIMEOUTS: usize = 4;

/// Runs a scenario until `invariant` (any invariant if `None`) is violated, for at most `max_events` events.
///
/// # Errors
///
/// Fails if the scenario is invalid, or if it exceeds that number of events without a violation.
pub fn trial(
    scenario: &Scenario,
    options: &Options,
    (invariant, max_events): (Option<&'static str>, u64),
    load: &mut LoadFiles<'_>,
) -> Result<Trial, Problem> {
    let filter = invariant.map_or(ViolationFilter::AnyViolation, |id| {
        ViolationFilter::Violation(id, None)
    });
    run_partially(scenario, options, (filter, max_events), load)
}

/// Runs a scenario up to the first command that cannot be executed, or until a few waits have failed after `patience` has passed.
/// Returns the run and whether it completed; `None` if the scenario is invalid.
pub fn attempt(
    scenario: &Scenario,
    options: &Options,
    patience: Time,
    load: &mut LoadFiles<'_>,
) -> Option<(Run, bool)> {
    check(scenario).ok()?;
    let mut executor = Executor::new(scenario, options, load).ok()?;
    let mut early_timeouts = 0;
    let is_complete = scenario.statements().all(|statement| {
        if executor.run.now() <= patience {
            early_timeouts = executor.agent.timeout_count;
        }
        executor.agent.timeout_count < early_timeouts + MAX_LATE_TIMEOUTS
            && executor.execute(statement).is_ok()
    });
    executor.run.check_state();
    Some((executor.run, is_complete))
}

/// Runs a scenario to its end, and returns the run so that the caller can continue it.
///
/// # Errors
///
/// Fails if the scenario does not pass, or if a deferred command or a `never` is still pending.
pub fn run_to_end(
    scenario: &Scenario,
    options: &Options,
    load: &mut LoadFiles<'_>,
) -> Result<Run, Problem> {
    run_to_end_with_warnings(scenario, options, load).map(|(run, _)| run)
}

/// Like [`run_to_end`], but also returns the warnings.
pub fn run_to_end_with_warnings(
    scenario: &Scenario,
    options: &Options,
    load: &mut LoadFiles<'_>,
) -> Result<(Run, Vec<Problem>), Problem> {
    let (mut run, mut checks, warnings) = PendingChecks::run_scenario(scenario, options, load)?;
    if let Some(never) = checks.0.never.first() {
        let message = "`never` is not checked beyond the end of the scenario";
        return Err(Problem::new(never.span.clone(), message).with_suggestion("remove this line"));
    }
    checks.close(&mut run, &[]);
    if let Some(failure) = checks.judge(&run, AddedFaults::None).failed_lines().next() {
        return Err(failure.clone());
    }
    Ok((run, warnings))
}
