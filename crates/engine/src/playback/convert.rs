//! Converts the text of a scenario to a later version of the scenario language.

use std::collections::{BTreeMap, BTreeSet};

use scenario::action::Declaration;
use scenario::verbs::time::Timing;
use scenario::{
    Command, ExpectedOutcome, GENERATED_VERSION, Problem, VersionDefault, modernize_syntax, parse,
};

use super::executor::{LoadFiles, Options, format_release_warning, run};
use super::outcome::ScenarioOutcome;
use crate::run::ClusterSpec;

/// Selects the prefix (`try` or `refused`) that conversion adds to a command that the run refuses.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusals {
    /// Adds `try`, which allows any outcome, so that the scenario can be rerun with other options.
    Allowed,
    /// Adds `refused` if the command is refused every time, and `try` otherwise.
    Expected,
    /// Refusals of admin requests fail the scenario: those commands get no prefix, and all others get `try`.
    OfRequestsFail,
}

/// Converts a scenario to version 3 unless it has a later one, updates its transcript, and puts `try` before each command that has no
/// effect. With the same options, the result runs identically and fails only on an expectation or an invariant.
///
/// Exits that were warnings become expected violations. Falls back to version 2 if version 3 would change the hash or the failures.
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
    let declared = parse(text)?.version();
    if let Some(version) = declared.filter(|version| *version >= GENERATED_VERSION) {
        return Ok(convert_to(text, version, options, refusals, load)?.0);
    }
    let (old_text, old) = convert_to(text, 2, options, refusals, load)?;
    let text = append_until_ready_to_rolls(&old_text)?;
    let (text, new) = convert_to(&text, GENERATED_VERSION, options, refusals, load)?;
    let old_violations: Vec<_> = old.unexpected_violations().collect();
    let added_violations = new
        .unexpected_violations()
        .filter(|violation| !old_violations.contains(violation));
    let added_ids: BTreeSet<&str> = added_violations.map(|violation| violation.id).collect();
    // From version 3 on, `expect exited` also expects the violation of EXIT-1 (no process exits), so an old failure can disappear.
    let still_fails = |id| {
        !added_ids.contains(id)
            && new
                .unexpected_violations()
                .any(|violation| violation.id == id)
    };
    let is_equivalent = new.hash == old.hash
        && failed_assertion_count(&new) == failed_assertion_count(&old)
        && old_violations
            .iter()
            .all(|violation| still_fails(violation.id));
    Ok(if is_equivalent {
        with_expected_violations(&text, &added_ids)
    } else {
        old_text
    })
}

fn failed_assertion_count(outcome: &ScenarioOutcome) -> usize {
    outcome.failures.len() - outcome.judgement.failed_commands().count()
}

/// Appends an `expect violation` line for each of the invariants.
pub fn with_expected_violations(text: &str, invariants: &BTreeSet<&str>) -> String {
    let mut text = text.to_owned();
    for id in invariants {
        let separator = if text.ends_with('\n') { "" } else { "\n" };
        text.extend([separator, "expect violation ", id, "\n"]);
    }
    text
}

/// Appends `until ready` to each `roll` in a cluster with brokers, so that it does not wait for the ISRs as version 3 would.
pub(super) fn append_until_ready_to_rolls(text: &str) -> Result<String, Problem> {
    let (scenario, mut text) = (parse(text)?, text.to_owned());
    let commands = scenario
        .all_statements()
        .into_iter()
        .map(|statement| &statement.command);
    let has_brokers = commands
        .clone()
        .any(|command| matches!(command.value, Command::Declaration(Declaration::Brokers(_))));
    for command in commands.rev() {
        if has_brokers && matches!(command.value, Command::Timing(Timing::Roll(..))) {
            text.insert_str(command.span.end, " until ready");
        }
    }
    Ok(text)
}

pub(super) fn convert_to(
    text: &str,
    version: u32,
    options: &Options,
    refusals: Refusals,
    load: &mut LoadFiles<'_>,
) -> Result<(String, ScenarioOutcome), Problem> {
    let mut text = text.to_owned();
    if VersionDefault::Quantifiers.applies_to(version) {
        text = modernize_syntax(&text)?;
    }
    if format_release_warning(&parse(&text)?, options).is_some() {
        // In the current version, the release option would also select the storage tool, so pin the tool's release.
        text.insert_str(
            0,
            &format!("release {}\n", ClusterSpec::default().tool_release(None)),
        );
    }
    text = parse(&text)?.with_declaration(&text, &Declaration::Version(version));
    add_outcome_prefixes(&text, options, refusals, load)
}

/// Runs the scenario, updates its transcript, and prefixes each ineffective command with `try` or `refused`.
fn add_outcome_prefixes(
    text: &str,
    options: &Options,
    refusals: Refusals,
    load: &mut LoadFiles<'_>,
) -> Result<(String, ScenarioOutcome), Problem> {
    let scenario = parse(text)?;
    let outcome = run(&scenario, options, load)?;
    let mut prefixes = BTreeMap::new();
    let statements = scenario.all_statements();
    for unmet in &outcome.ineffective {
        let mut commands = statements.iter().map(|statement| &statement.command);
        if refusals == Refusals::OfRequestsFail
            && commands
                .any(|command| command.value.is_request() && command.span == unmet.problem.span)
        {
            continue;
        }
        let expected = match refusals {
            Refusals::Expected if unmet.is_refusal() => ExpectedOutcome::Refusal,
            _ => ExpectedOutcome::Any,
        };
        prefixes.insert(unmet.problem.span.start, expected);
    }
    let with_prefixes =
        |text: &str, prefixes: &BTreeMap<usize, ExpectedOutcome>| -> Result<String, Problem> {
            let mut text = text.to_owned();
            for (statement, old) in parse(&text)?
                .all_statements()
                .into_iter()
                .zip(&statements)
                .rev()
            {
                if let Some(expected) = prefixes.get(&old.command.span.start) {
                    let prefix_span = statement.demand.span.clone();
                    text.replace_range(prefix_span, expected.prefix());
                }
            }
            Ok(text)
        };
    // A command for several nodes, or in a `repeat`, may be refused in some cases and not in others, so rerun to verify each `refused`.
    let mut candidate = scenario.clone();
    if prefixes
        .values()
        .any(|expected| *expected == ExpectedOutcome::Refusal)
    {
        candidate = parse(&with_prefixes(text, &prefixes)?)?;
    }
    let failures = if candidate == scenario {
        outcome.failures.clone()
    } else {
        run(&candidate, options, load)?.failures
    };
    for (statement, old) in candidate.all_statements().into_iter().zip(&statements) {
        // Downgrade a failing `refused` to `try`, unless the prefix was in the original scenario.
        if prefixes.get(&old.command.span.start) == Some(&ExpectedOutcome::Refusal)
            && failures
                .iter()
                .any(|failure| failure.span == statement.command.span)
        {
            prefixes.insert(old.command.span.start, ExpectedOutcome::Any);
        }
    }
    let text = with_prefixes(&scenario.bless(text, &outcome.printed), &prefixes)?;
    Ok((text, outcome))
}
