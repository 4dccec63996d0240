//! Writes scenario files: the text in the current language, with the output and the `try` prefixes of its run.

use std::collections::BTreeSet;

use scenario::{ExpectedOutcome, Problem, Statement, old, parse};

use super::options::{LoadFiles, Options};
use super::play::run;

/// Selects the commands that get `try` if they are refused or have no effect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusals {
    /// All of them. A `try` that the run does not need is removed.
    Allowed,
    /// All but admin requests, whose refusal may be the failure that the file shall show.
    OfRequestsFail,
    /// Only those that the file allows to have no effect, so that its result stays the same.
    AsWritten,
}

impl Refusals {
    /// Whether the run decides if this statement has `try`.
    fn decides(self, statement: &Statement) -> bool {
        old::has_implied_try(statement)
            || match (self, statement.expected_outcome()) {
                (Refusals::Allowed, outcome) => outcome != ExpectedOutcome::Refusal,
                (Refusals::OfRequestsFail, ExpectedOutcome::Effect) => {
                    !statement.command.value.is_request()
                }
                _ => false,
            }
    }
}

/// Runs a scenario, and returns its text in the current language, with its output. With the same options, that has the same run.
///
/// # Errors
///
/// If the scenario is invalid, or a command cannot be executed.
pub fn convert_scenario(
    text: &str,
    options: &Options,
    refusals: Refusals,
    load: &mut LoadFiles<'_>,
) -> Result<String, Problem> {
    let text = old::with_version_line(text);
    let scenario = parse(&text)?;
    let with_try = |positions: &BTreeSet<usize>| {
        scenario.with_outcomes(|statement| {
            let needs_try = positions.contains(&statement.command.span.start)
                && statement.command.value.allows_try();
            let outcome = if needs_try {
                ExpectedOutcome::Any
            } else {
                ExpectedOutcome::Effect
            };
            (refusals.decides(statement) && !statement.command.span.is_empty()).then_some(outcome)
        })
    };
    let outcome = run(&with_try(&BTreeSet::new()), options, load)?;
    let ineffective = outcome.ineffective.iter();
    let positions = ineffective.map(|command| command.problem.span.start);
    Ok(with_try(&positions.collect()).rewrite(&text, &outcome.printed))
}

/// Appends an `expect violation` line for each of the invariants.
pub fn with_expected_violations(text: &str, invariants: &BTreeSet<&str>) -> String {
    let mut text = text.to_owned();
    let ending = scenario::line_ending(&text);
    for id in invariants {
        let separator = if text.ends_with('\n') { "" } else { ending };
        text.extend([separator, "expect violation ", id, ending]);
    }
    text
}
