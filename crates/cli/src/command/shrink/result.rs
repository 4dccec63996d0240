//! Shrinks the failure of one scenario.

use campaign::jobs::Jobs;
use engine::describe::escape_unprintable;
use engine::judge::{JudgedViolation, Judgement, Status};
use engine::playback::{Options, Refusals};
use files::parsed::parse_with_files;
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use releases::Release;
use scenario::Scenario;
use search::{ScenarioInputs, ShrunkScenario, shrink_expectation};
use terminal::with_progress;

use super::shrinker::{Shrinker, filter_for};
use crate::command::run::insertion::FileLines;

pub(super) struct ShrinkResult {
    /// The scenario text, preceded by a comment that describes the failure.
    pub(super) text: String,
    /// The preserved violation, as the result has it; `None` if an expectation is preserved.
    pub(super) violation: Option<JudgedViolation>,
    pub(super) bugs: Vec<&'static str>,
    pub(super) expectation: Option<String>,
    /// Whether a refused request still fails the result. It must if it is the failure that was shrunk.
    pub(super) refusals: Refusals,
    pub(super) commands_before: usize,
    pub(super) commands: usize,
    pub(super) runs: u64,
    /// Whether nothing shorter was found, so that this is the input scenario.
    pub(super) is_unchanged: bool,
    /// Whether the budget has left candidates untried.
    pub(super) is_cut_short: bool,
    /// The verdict on the input scenario.
    pub(super) judgement: Judgement,
}

impl ShrinkResult {
    /// The result for a scenario that has no failure to preserve.
    pub(super) fn without_failure(scenario: &Scenario, judgement: Judgement) -> Self {
        let commands = search::command_count(scenario);
        ShrinkResult {
            text: scenario.to_string(),
            violation: None,
            bugs: Vec::new(),
            expectation: None,
            refusals: Refusals::Allowed,
            commands_before: commands,
            commands,
            runs: 1,
            is_unchanged: true,
            is_cut_short: false,
            judgement,
        }
    }
}

/// Shrinks the scenario's failure. Returns `None` if nothing fails.
pub(super) fn shrink(
    source: &ScenarioText,
    lines: &FileLines,
    jar_releases: &[Release],
    jobs: &Jobs,
    max_events: u64,
) -> Result<Option<ShrinkResult>, LocatedProblem> {
    let (scenario, loaded) = parse_with_files(source)?;
    let scenario = scenario.with_jars(jar_releases);
    let locate = |problem| lines.locate(source, problem);
    let options = Options::default();
    let inputs = ScenarioInputs::new(&scenario, &options, &loaded);
    let shrinker = Shrinker {
        jobs,
        max_events,
        deadline: None,
        message: format!("looking for a shorter {}", escape_unprintable(&source.name)),
    };
    let judgement = with_progress("finding the failure and its cause", || {
        inputs.judge_up_to_error()
    });
    let judgement = judgement.map_err(locate)?;
    // If the scenario passes, shrink a violation that it declares as expected.
    let status = if judgement.assertions_hold() {
        Status::Expected
    } else {
        Status::Failed
    };
    let rank =
        |entry: &&JudgedViolation| (!judgement.causes_of(entry).is_empty(), entry.violation.at);
    let Some(target) = judgement.with_status(status).min_by_key(rank) else {
        let shrunk = shrinker.with_progress(|find_first| {
            shrink_expectation(&scenario, &loaded, find_first, max_events)
        });
        return Ok(shrunk.map_err(locate)?.map(|shrunk| ShrinkResult {
            text: format!(
                "# {}.\n{}",
                escape_unprintable(&shrunk.failure),
                shrunk.scenario
            ),
            violation: None,
            bugs: Vec::from_iter(judgement.causes()),
            expectation: Some(shrunk.failure),
            refusals: if shrunk.is_request {
                Refusals::OfRequestsFail
            } else {
                Refusals::Allowed
            },
            commands_before: shrunk.commands_before,
            commands: shrunk.commands,
            runs: shrunk.runs,
            is_unchanged: shrunk.is_given,
            is_cut_short: shrunk.is_cut_short,
            judgement: judgement.clone(),
        }));
    };
    let bugs = judgement.causes_of(target);
    let violations = judgement.violations().map(|entry| &entry.violation);
    let filter = filter_for(&target.violation, violations);
    let shrunk = shrinker.run(&scenario, &loaded, (filter, &bugs));
    let mut target = target.clone();
    Ok(shrunk.map_err(locate)?.map(|shrunk| {
        target.violation = shrunk.violation.clone();
        ShrinkResult {
            text: with_violation_comment(&shrunk),
            violation: Some(target),
            bugs,
            commands_before: shrunk.commands_before,
            commands: shrunk.commands,
            runs: shrunk.runs,
            is_unchanged: shrunk.is_given,
            is_cut_short: shrunk.is_cut_short,
            ..ShrinkResult::without_failure(&scenario, judgement)
        }
    }))
}

/// The search puts `try` before every command. Without them, converting the text to a file adds only those that it needs.
pub(super) fn without_try(text: &str) -> String {
    let lines = text.split_inclusive('\n');
    lines
        .map(|line| line.strip_prefix("try ").unwrap_or(line))
        .collect()
}

pub(super) fn with_violation_comment(shrunk: &ShrunkScenario) -> String {
    let (violation, scenario) = (&shrunk.violation, &shrunk.scenario);
    let rule = match violation.breach.exit_justification() {
        Some(justification) => format!("{}.", justification.explanation()),
        None => format!("{}: {}", violation.id, violation.statement),
    };
    let violation = violation.to_string();
    format!(
        "# {}.\n# {rule}\n{scenario}",
        escape_unprintable(&violation)
    )
}
