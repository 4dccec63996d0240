//! Converts the text of a scenario to the current version.

use std::collections::BTreeMap;

use scenario::action::Declaration;
use scenario::{Demand, Problem, parse};

use super::executor::{LoadFiles, Options, run, unreached_format};
use crate::run::Setting;

/// What [`converted`] writes before a command that was refused.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Refusals {
    /// `try`, for a run that is repeated with other options.
    Allowed,
    /// `refused`, where it is refused every time.
    Expected,
    /// `try`, but nothing before a request, so that its refusal fails the scenario.
    OfRequestsFail,
}

/// The text with the current version, with its transcript, and with `try` before each command that has no effect. With the same
/// options it has the same run, and fails only where an expectation or an invariant does.
///
/// # Errors
///
/// If the scenario is invalid, or a command is impossible.
pub fn converted(
    text: &str,
    options: &Options,
    refusals: Refusals,
    load: &mut LoadFiles<'_>,
) -> Result<String, Problem> {
    let mut text = text.to_owned();
    if unreached_format(&parse(&text)?, options).is_some() {
        // In the current version, the release option would also select the storage tool, so pin the tool's release.
        text.insert_str(
            0,
            &format!("release {}\n", Setting::default().tool_release(None)),
        );
    }
    text = parse(&text)?.with_declaration(&text, &Declaration::Version(2));
    let scenario = parse(&text)?;
    let outcome = run(&scenario, options, load)?;
    let mut demands = BTreeMap::new();
    let requests = scenario
        .all_statements()
        .into_iter()
        .filter(|one| one.command.value.is_request());
    let kept: Vec<_> = requests
        .filter(|_| refusals == Refusals::OfRequestsFail)
        .map(|one| &one.command.span)
        .collect();
    for one in outcome
        .ineffective
        .iter()
        .filter(|one| !kept.contains(&&one.problem.span))
    {
        let is_expected = one.is_refusal() && refusals == Refusals::Expected;
        demands.insert(
            one.problem.span.start,
            if is_expected {
                Demand::Refusal
            } else {
                Demand::Any
            },
        );
    }
    let marked = |text: &str, demands: &BTreeMap<usize, Demand>| -> Result<String, Problem> {
        let mut text = text.to_owned();
        for (statement, old) in parse(&text)?
            .all_statements()
            .into_iter()
            .zip(scenario.all_statements())
            .rev()
        {
            if let Some(demand) = demands.get(&old.command.span.start) {
                text.replace_range(statement.demand.span.clone(), demand.prefix());
            }
        }
        Ok(text)
    };
    // A command for several nodes, or in a `repeat`, can be refused only in part.
    let mut trial = scenario.clone();
    if demands.values().any(|demand| *demand == Demand::Refusal) {
        trial = parse(&marked(&text, &demands)?)?;
    }
    let failures = if trial == scenario {
        outcome.failures
    } else {
        run(&trial, options, load)?.failures
    };
    for (statement, old) in trial
        .all_statements()
        .into_iter()
        .zip(scenario.all_statements())
    {
        if statement.demand.value == Demand::Refusal
            && failures
                .iter()
                .any(|one| one.span == statement.command.span)
        {
            demands.insert(old.command.span.start, Demand::Any);
        }
    }
    marked(&scenario.bless(&text, &outcome.printed), &demands)
}
