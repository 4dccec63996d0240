//! Shrinks the failure of one scenario.

use campaign::jobs::Jobs;
use engine::describe::escape_unprintable;
use engine::judge::{Judgement, Status, describe_causes, describe_causes_of};
use engine::playback::{Options, Refusals};
use files::parsed::parse_with_files;
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use releases::Release;
use search::{ScenarioInputs, ShrunkExpectation, ShrunkScenario, shrink_expectation};
use serde_json::Value;
use terminal::catch_interrupt;

use super::shrinker::{Shrinker, filter_for};

pub(super) struct ShrinkResult {
    /// The scenario text, preceded by a comment that describes the failure.
    pub(super) text: String,
    /// The last message printed: the violated invariant or failed expectation, with its known causes.
    pub(super) verdict: String,
    pub(super) invariant: Option<&'static str>,
    pub(super) violation: Value,
    pub(super) bugs: Vec<&'static str>,
    pub(super) expectation: Option<String>,
    /// Whether a refused request still fails the result. It must if it is the failure that was shrunk.
    pub(super) refusals: Refusals,
    pub(super) commands_before: usize,
    pub(super) commands: usize,
    pub(super) runs: u64,
    /// Whether nothing shorter was found, so that this is the input scenario.
    pub(super) is_unchanged: bool,
    /// The verdict on the input scenario.
    pub(super) judgement: Judgement,
}

impl ShrinkResult {
    fn from_violation(
        shrunk: &ShrunkScenario,
        bugs: Vec<&'static str>,
        judgement: Judgement,
    ) -> Self {
        let id = shrunk.violation.id;
        ShrinkResult {
            judgement,
            text: with_violation_comment(shrunk),
            verdict: if shrunk.scenario.has_jars() && bugs.is_empty() {
                format!("{id}: no known bug was confirmed on the jars")
            } else if shrunk.violation.breach.exit_justification().is_some() {
                format!(
                    "unexpected exit: {}",
                    describe_causes_of(&shrunk.violation, &bugs)
                )
            } else {
                format!("{id}: {}", describe_causes_of(&shrunk.violation, &bugs))
            },
            invariant: Some(id),
            violation: files::json::violation_with_bugs(&shrunk.violation, &bugs),
            bugs,
            expectation: None,
            refusals: Refusals::Allowed,
            commands_before: shrunk.commands_before,
            commands: shrunk.commands,
            runs: shrunk.runs,
            is_unchanged: shrunk.is_given,
        }
    }

    fn from_expectation(
        shrunk: &ShrunkExpectation,
        bugs: Vec<&'static str>,
        judgement: Judgement,
    ) -> Self {
        let verdict = escape_unprintable(&shrunk.failure).into_owned();
        ShrinkResult {
            text: format!("# {verdict}.\n{}", shrunk.scenario),
            verdict: match &bugs[..] {
                [] => verdict,
                bugs => format!(
                    "{verdict}\na process exits in the given run: {}",
                    describe_causes(bugs)
                ),
            },
            judgement,
            invariant: None,
            violation: Value::Null,
            bugs,
            expectation: Some(shrunk.failure.clone()),
            refusals: if shrunk.is_request {
                Refusals::OfRequestsFail
            } else {
                Refusals::Allowed
            },
            commands_before: shrunk.commands_before,
            commands: shrunk.commands,
            runs: shrunk.runs,
            is_unchanged: shrunk.is_given,
        }
    }
}

/// Shrinks the scenario's failure. Returns `None` if nothing fails, or if Ctrl-C interrupted the first run.
pub(super) fn shrink(
    source: &ScenarioText,
    jar_releases: &[Release],
    jobs: &Jobs,
    max_events: u64,
) -> Result<Option<ShrinkResult>, LocatedProblem> {
    let (scenario, loaded) = parse_with_files(source)?;
    let scenario = scenario.with_jars(jar_releases);
    let locate = |problem| LocatedProblem::new(source, problem);
    let options = Options::default();
    let inputs = ScenarioInputs::new(&scenario, &options, &loaded);
    let Some(judgement) = catch_interrupt(|| inputs.judge_up_to_error()) else {
        return Ok(None);
    };
    let judgement = judgement.map_err(locate)?;
    let message = format!("looking for a shorter {}", escape_unprintable(&source.name));
    let shrinker = Shrinker {
        jobs,
        max_events,
        deadline: None,
        message,
    };
    // If the scenario passes, shrink a violation that it declares as expected.
    let status = if judgement.assertions_hold() {
        Status::Expected
    } else {
        Status::Failed
    };
    let violations = judgement
        .violations()
        .filter(|entry| judgement.status(entry) == status);
    let Some(target) = violations.min_by_key(|entry| {
        let is_known = entry.causes.iter().flatten().next().is_some();
        (is_known, entry.violation.at)
    }) else {
        let shrunk = shrinker.with_progress(|find_first| {
            shrink_expectation(&scenario, &loaded, find_first, max_events)
        });
        return match shrunk {
            // An interrupted initial run returns an error, which is not a problem of the scenario.
            Err(_) if jobs.interrupted() => Ok(None),
            shrunk => Ok(shrunk.map_err(locate)?.as_ref().map(|shrunk| {
                ShrinkResult::from_expectation(
                    shrunk,
                    Vec::from_iter(judgement.causes()),
                    judgement.clone(),
                )
            })),
        };
    };
    let bugs = target.causes.clone().unwrap_or_default();
    let shrunk = shrinker
        .run(
            &scenario,
            &loaded,
            (
                filter_for(
                    &target.violation,
                    judgement.violations().map(|entry| &entry.violation),
                ),
                &bugs,
            ),
        )
        .map_err(locate)?;
    Ok(shrunk.map(|shrunk| ShrinkResult::from_violation(&shrunk, bugs, judgement.clone())))
}

/// The search puts `try` before every command. The text has none, so that converting it to a file adds only those that it needs.
pub(super) fn with_violation_comment(shrunk: &ShrunkScenario) -> String {
    let (violation, scenario) = (&shrunk.violation, shrunk.scenario.to_string());
    let lines = scenario.split_inclusive('\n');
    let scenario: String = lines
        .map(|line| line.strip_prefix("try ").unwrap_or(line))
        .collect();
    let rule = match violation.breach.exit_justification() {
        Some(justification) => format!("{}.", justification.explanation()),
        None => format!("{}: {}", violation.id, violation.statement()),
    };
    let violation = violation.to_string();
    format!(
        "# {}.\n# {rule}\n{scenario}",
        escape_unprintable(&violation)
    )
}
