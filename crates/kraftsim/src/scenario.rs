//! Functions that run a scenario from its text.

use engine::judge::{Judgement, Transcript};
use engine::playback::{InputFiles, Options, ScenarioOutcome, run};
use scenario::{Problem, parse};
use search::ScenarioInputs;

use crate::{Error, Release};

/// Runs the text of a scenario. Failed expectations are part of the outcome; an error means that the text cannot be run.
///
/// ```
/// let outcome = kraftsim::play("
///     controllers 1 2 3
///     release 4.4.0
///     format all
///     start all
///     run until metadata-version 4.4-IV2 within 10s
/// ")?;
/// assert_eq!(outcome.failures, []);
/// assert_eq!(outcome.violations, []);
/// # Ok::<(), kraftsim::Problem>(())
/// ```
///
/// # Errors
///
/// If the text is not a valid scenario, or loads files, which only `kraftsim run` supports.
pub fn play(text: &str) -> Result<ScenarioOutcome, Problem> {
    play_with_jars(text, &[])
}

/// Like [`play`], but each release in `jar_releases` replaces the modelled release of the same name.
pub(crate) fn play_with_jars(
    text: &str,
    jar_releases: &[Release],
) -> Result<ScenarioOutcome, Problem> {
    let no_files = &mut |path: &str| Err(format!("{path}: only a scenario file can load"));
    let locate = |problem: Problem| problem.with_line(text);
    let scenario = parse(text).map_err(locate)?.with_jars(jar_releases);
    let mut outcome = run(&scenario, &Options::default(), no_files).map_err(locate)?;
    if !jar_releases.is_empty() {
        outcome.remove_timing_mismatches(&scenario, no_files);
    }
    for problem in outcome.failures.iter_mut().chain(&mut outcome.warnings) {
        *problem = locate(problem.clone());
    }
    outcome.judgement.add_line_numbers(text);
    Ok(outcome)
}

/// Runs the text of a scenario, and returns the verdict of `kraftsim run`, with the known causes of its failures.
///
/// ```
/// use kraftsim::judge::{CheckResult, RunResult};
///
/// let judgement = kraftsim::judge("version 4\ncontrollers 1\nformat 1\nstart 1\nrun 5s\n")?;
/// assert_eq!(judgement.result(), RunResult::Passed, "{judgement}");
/// // The scenario has no broker.
/// assert!(matches!(judgement.checks().result("BRK-1"), CheckResult::NotChecked(_)));
/// # Ok::<(), kraftsim::Problem>(())
/// ```
///
/// # Errors
///
/// Fails in the same cases as [`play`].
pub fn judge(text: &str) -> Result<Judgement, Problem> {
    judge_with_jars(text, &[])
}

/// Like [`judge`], with the jars of [`play_with_jars`].
pub(crate) fn judge_with_jars(text: &str, jar_releases: &[Release]) -> Result<Judgement, Problem> {
    let mut outcome = play_with_jars(text, jar_releases)?;
    ScenarioInputs::new(
        &parse(text)?.with_jars(jar_releases),
        &Options::default(),
        &InputFiles::new(),
    )
    .attribute(&mut outcome.judgement, outcome.events);
    Ok(outcome.judgement)
}

/// Like [`play`], but a failed expectation, an unexpected violation and output that differs from the expected `|` lines are errors.
///
/// # Errors
///
/// Returns the first such failure, or the error of [`play`].
pub fn verify(text: &str) -> Result<(), Error> {
    let mut judgement = judge(text)?;
    judgement.policy.transcript = Transcript::ComparedIfPresent;
    if let Some(failure) = judgement.failures().next() {
        return Err(Error::Violated(Box::new(failure.violation.clone())));
    }
    let first_problem = judgement
        .failed_lines()
        .chain(judgement.output_mismatches())
        .next();
    first_problem.map_or(Ok(()), |problem| Err(problem.clone().into()))
}
