//! Functions that run a scenario from its text.

use engine::judge::Judgement;
use engine::playback::{InputFiles, Options, ScenarioOutcome, old, run};
use scenario::{Problem, Scenario, parse};
use search::{ChangeEffects, ScenarioInputs, unused_changes};

use crate::Release;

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
    Ok(play_with_jars(text, &[])?.1)
}

/// Like [`play`], but each release in `jar_releases` replaces the modelled release of the same name.
fn play_with_jars(
    text: &str,
    jar_releases: &[Release],
) -> Result<(Scenario, ScenarioOutcome), Problem> {
    let no_files = &mut |path: &str| Err(format!("{path}: only a scenario file can load"));
    let text = &old::with_inferred_version(text.to_owned(), no_files);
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
    Ok((scenario, outcome))
}

/// Runs the text of a scenario, and returns the verdict of `kraftsim run`, with the known causes of its failures.
///
/// ```
/// use kraftsim::judge::{CheckResult, RunResult};
///
/// let judgement = kraftsim::judge("version 6\ncontrollers 1\nformat 1\nstart 1\nrun 5s\n")?;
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
    let (mut judgement, effects) = judge_variant(text, jar_releases)?;
    judgement.unused_changes = unused_changes([&effects]);
    Ok(judgement)
}

/// The verdict on one of several variants of a scenario. A bug or a rule set that has no effect in it can have one in another.
pub(crate) fn judge_variant(
    text: &str,
    jar_releases: &[Release],
) -> Result<(Judgement, ChangeEffects), Problem> {
    let (scenario, mut outcome) = play_with_jars(text, jar_releases)?;
    let (options, files) = (Options::default(), InputFiles::new());
    let inputs = ScenarioInputs::new(&scenario, &options, &files);
    inputs.attribute_outcome(&mut outcome);
    let effects = inputs.effects_on(&outcome.judgement, Some(outcome.hash));
    Ok((outcome.judgement, effects))
}
