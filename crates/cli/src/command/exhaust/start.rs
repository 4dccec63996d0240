//! Finds the line at which a search begins, and explains why it cannot.

use engine::judge::{AcceptedBugs, Conclusion};
use files::problems::LocatedProblem;
use files::scenarios::ScenarioText;
use scenario::verbs::assertion::Assertion;
use scenario::verbs::time::Timing;
use scenario::{Command, Scenario, ScenarioLine, Statement};
use search::exhaust::{ExhaustiveSearch, SearchResult, Start, StartError};
use terminal::{CommandError, Console, Diagnosis, Exit};

use super::reproduce::Reproducer;
use crate::command::run::report::with_text;
use crate::command::run::run_scenario;
use crate::printing::{line_at, reject};

pub(in crate::command) fn parse_line_number(text: &str) -> Result<usize, String> {
    let number = text.parse().ok().filter(|number| *number > 0);
    number.ok_or_else(|| "expected the number of a line of the scenario; the first is 1".to_owned())
}

fn line_of(source: &ScenarioText, statement: &Statement) -> usize {
    line_at(&source.text, statement.command.span.start)
}

/// The line number of the statement at which the faults begin; `None` for the end of the scenario.
pub(super) fn line_number(
    source: &ScenarioText,
    scenario: &Scenario,
    start: Start,
) -> Option<usize> {
    let Start::Line(index) = start else {
        return None;
    };
    let first = scenario::document::statements(&scenario.lines[index..]).next();
    first.map(|statement| line_of(source, statement))
}

/// The start for `--from-line`.
pub(in crate::command) fn at_line(
    source: &ScenarioText,
    scenario: &Scenario,
    number: usize,
) -> Result<Start, Diagnosis> {
    let statements = scenario
        .lines
        .iter()
        .enumerate()
        .filter_map(|(index, line)| match line {
            ScenarioLine::Statement(statement) => {
                Some((index, line_of(source, statement), statement))
            }
            _ => None,
        });
    let previous = statements.clone().rfind(|(_, line, _)| *line <= number);
    let next = statements.clone().find(|(_, line, _)| *line > number);
    let is_in_repeat = |statement: &Statement| match &statement.command.value {
        Command::Timing(Timing::Repeat(_, body)) => {
            let lines = body.clone();
            Scenario { lines }
                .all_statements()
                .iter()
                .any(|inner| line_of(source, inner) >= number)
        }
        _ => false,
    };
    let line_count = source.text.lines().count();
    let (problem, nearest) = match previous {
        Some((index, line, _)) if line == number => return Ok(Start::Line(index)),
        Some((.., statement)) if is_in_repeat(statement) => {
            ("is inside a `repeat`".to_owned(), previous)
        }
        _ if number > line_count => (
            format!("is after the last line, which is {line_count}"),
            previous,
        ),
        _ => ("has no command".to_owned(), next.or(previous)),
    };
    let example = nearest.map_or_default(|(_, line, _)| format!(", such as {line}"));
    Err(
        Diagnosis::new(format!("--from-line: line {number} {problem}"))
            .at(&source.name)
            .advice(format!("give the number of a line with a command{example}")),
    )
}

/// A search, or why it cannot begin; `None` after Ctrl-C.
type Attempt = Option<Result<ExhaustiveSearch, StartError>>;

/// Begins at the end of the scenario if that is possible, and else at the last change after which a node writes or sends something.
pub(super) fn choose(
    scenario: &Scenario,
    search_from: impl Fn(Start) -> Attempt,
) -> (Start, Attempt) {
    let mut chosen = (Start::End, search_from(Start::End));
    if matches!(&chosen.1, Some(Err(reason)) if needs_a_line(scenario, reason)) {
        for start in Start::at_changes(scenario) {
            chosen = (start, search_from(start));
            if !matches!(chosen.1, Some(Err(StartError::Idle))) {
                break;
            }
        }
    }
    chosen
}

/// Whether to begin at a line if a search from the end is refused for this reason. A cluster at rest has nothing to disturb, and only a
/// search from a line can go on past a violation that the scenario expects.
fn needs_a_line(scenario: &Scenario, reason: &StartError) -> bool {
    let expects_violation = scenario.all_statements().iter().any(|statement| {
        matches!(
            statement.command.value.as_assertion(),
            Some(Assertion::Violation(_))
        )
    });
    match reason {
        StartError::Settled => true,
        StartError::Scenario(_) => expects_violation,
        _ => false,
    }
}

/// The result of a scenario that fails by itself, as it does in `kraftsim run`; `None` if it does not.
pub(super) fn own_failure(
    reproducer: &Reproducer<'_>,
    accepted: Option<AcceptedBugs>,
) -> Option<SearchResult> {
    let source = reproducer.source;
    let report = run_scenario(with_text(source, &source.text), &[], reproducer.options).ok()?;
    let mut outcome = report.outcome;
    outcome.set_policy(outcome.judgement.policy.clone().accepting(accepted));
    outcome.ignore_transcript();
    let result = SearchResult::of_only_run(&outcome);
    (result.batch.conclusion() == Conclusion::Failure).then_some(result)
}

/// Reports why the search cannot start.
pub(super) fn refuse(
    console: &mut Console,
    source: &ScenarioText,
    reason: StartError,
) -> Result<Exit, CommandError> {
    let advice = match reason {
        StartError::Scenario(problem) => {
            return reject(console, &LocatedProblem::new(source, problem));
        }
        StartError::NoMajority => {
            "add `heal` or `resume` at the end; --from-line and `kraftsim sweep` also accept a cluster that does not recover"
        }
        StartError::TooLong => {
            "begin later, with --from-line, or end the scenario just after what you want to test"
        }
        _ => {
            "give an earlier line to --from-line; in a cluster at rest, --window 600ms covers one idle write"
        }
    };
    Err(Diagnosis::new(reason)
        .at(&source.name)
        .advice(advice)
        .into())
}
