//! `run --baseline`: whether the jars have introduced or fixed the failures of a scenario.

use std::collections::BTreeSet;

use engine::playback::ScenarioOutcome;
use jvm::Jars;
use releases::Release;
use scenario::{Problem, Scenario, parse};
use search::Failure;
use search::explore::Comparison;

use super::report::{Change, RunReport};
use super::schedules::rerun;

/// A way in which a scenario fails. Commands are named by their position in the text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Failed {
    Violation(Failure),
    Command(usize),
    /// With the lines that were printed instead.
    Output(usize, Vec<String>),
}

fn failures(outcome: &ScenarioOutcome) -> BTreeSet<Failed> {
    let violations = outcome
        .unexpected_violations()
        .map(Failure::of)
        .map(Failed::Violation);
    let commands = outcome
        .failures
        .iter()
        .map(|one| Failed::Command(one.span.start));
    let outputs = outcome
        .mismatches
        .iter()
        .map(|one| Failed::Output(one.span.start, one.printed.clone()));
    violations.chain(commands).chain(outputs).collect()
}

/// Runs the scenario of a report with `baseline` in the place of its jars.
pub(super) fn compare(report: &RunReport, baseline: Release) -> Option<Change> {
    let jars = Jars::of(baseline)?;
    let theirs: Vec<Release> = report
        .source
        .jars
        .iter()
        .map(|release| jars.bind(*release))
        .collect();
    let theirs = parse(&report.source.text).ok()?.with_jars(&theirs);
    let run = |scenario: &Scenario| -> Result<_, Problem> {
        Ok(failures(&rerun(report, scenario, &report.options)?))
    };
    // Another schedule prints other lines, and one in which a command is impossible shows nothing.
    let under = |scenario: &Scenario, schedule| {
        let mut found = run(&scenario.with_schedule(schedule)).unwrap_or_default();
        found.retain(|one| !matches!(one, Failed::Output(..)));
        found
    };
    let own = failures(&report.outcome);
    let compared = Comparison::of(
        (own.clone(), |schedule| under(&report.scenario, schedule)),
        (run(&theirs).unwrap_or_default(), |schedule| {
            under(&theirs, schedule)
        }),
    );
    let fails = |all: &BTreeSet<Failed>| !all.is_disjoint(&own);
    match compared {
        _ if fails(&compared.introduced) => Some(Change::Introduced),
        _ if fails(&compared.shared) => Some(Change::Shared),
        _ => (!compared.fixed.is_empty()).then_some(Change::Fixed),
    }
}
