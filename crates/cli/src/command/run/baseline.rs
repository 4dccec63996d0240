//! `run --baseline`: whether the jars have introduced or fixed the failures of a scenario.

use std::collections::BTreeSet;

use engine::playback::{Options, ScenarioOutcome};
use jvm::Jars;
use releases::Release;
use scenario::{Problem, Scenario, parse};
use search::explore::Comparison;
use terminal::Diagnosis;

use super::report::{Change, RunReport};
use super::schedules::rerun;

/// A way in which a scenario fails. Commands are named by their position in the text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Failed {
    /// With its signature.
    Violation(String),
    Command(usize),
    /// With the lines that were printed instead.
    Output(usize, Vec<String>),
    /// More than this many nodes exit by themselves. That alone fails no scenario, but a patch must not add to it.
    Exits(usize),
}

fn failures(outcome: &ScenarioOutcome) -> BTreeSet<Failed> {
    let violations = outcome
        .unexpected_violations()
        .map(invariants::signature)
        .map(Failed::Violation);
    let commands = outcome
        .failures
        .iter()
        .map(|problem| Failed::Command(problem.span.start));
    let outputs = outcome
        .mismatches
        .iter()
        .map(|mismatch| Failed::Output(mismatch.span.start, mismatch.printed.clone()));
    let exits = (0..outcome.bootstrap.exited.len()).map(Failed::Exits);
    violations
        .chain(commands)
        .chain(outputs)
        .chain(exits)
        .collect()
}

/// Runs the scenario of a report with `baseline` in the place of its jars.
pub(super) fn compare(report: &RunReport, baseline: Release) -> Result<Option<Change>, Diagnosis> {
    let jars = Jars::of(baseline).expect("the option's parser has opened them");
    let theirs: Vec<Release> = report
        .jars
        .iter()
        .map(|release| jars.bind(*release))
        .collect();
    let theirs = parse(&report.source.text)
        .expect("this text has just been run")
        .with_jars(&theirs);
    let swapped = |release: Release| {
        if release.is_jars() {
            jars.bind(release)
        } else {
            release
        }
    };
    let their_options = Options {
        release: report.options.release.map(swapped),
        ..report.options.clone()
    };
    let run = |scenario: &Scenario, options: &Options| -> Result<_, Problem> {
        Ok(failures(&rerun(report, scenario, options)?))
    };
    // Another schedule prints other lines, and one in which a command is impossible shows nothing.
    let under = |scenario: &Scenario, options: &Options, schedule| {
        let mut found = run(&scenario.with_schedule(schedule), options).unwrap_or_default();
        found.retain(|failure| !matches!(failure, Failed::Output(..)));
        found
    };
    let first = rerun(report, &theirs, &their_options).map(|mut outcome| {
        if report.inserted.is_some() || !report.scenario.has_transcript() {
            outcome.ignore_transcript();
        }
        outcome.excuse_timing(&theirs, &mut |path| {
            report.loaded.get(path).cloned().ok_or_else(String::new)
        });
        failures(&outcome)
    });
    crate::jars_args::check([baseline])?;
    let first = first.map_err(|problem| {
        Diagnosis::new("the scenario cannot run on the baseline, so there is no comparison")
            .at(report.source.name.clone())
            .found(problem.message)
            .advice("run it with the baseline's directory in --jars, to see the place")
    })?;
    let own = failures(&report.outcome);
    let mut compared = Comparison::of(
        (own.clone(), |schedule| {
            under(&report.scenario, &report.options, schedule)
        }),
        (first, |schedule| under(&theirs, &their_options, schedule)),
    );
    compared
        .shared
        .retain(|failure| !matches!(failure, Failed::Exits(_)));
    let fails = |all: &BTreeSet<Failed>| !all.is_disjoint(&own);
    Ok(match compared {
        _ if fails(&compared.introduced) => Some(Change::Introduced),
        _ if fails(&compared.shared) => Some(Change::Shared),
        _ => (!compared.fixed.is_empty()).then_some(Change::Fixed),
    })
}
