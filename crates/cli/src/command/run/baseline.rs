//! `run --baseline`: compares a patched Kafka build with an unpatched one, to find the failures that the patch introduces or fixes.

use std::collections::BTreeSet;

use campaign::Activity;
use engine::judge::{Doubt, RunResult};
use engine::observer::EventData;
use engine::playback::{Options, ScenarioOutcome};
use jvm::Jars;
use releases::Release;
use scenario::{Scenario, parse};
use search::explore::Comparison;
use terminal::Diagnosis;

use super::execution::rerun;
use super::likeness::Likeness;
use super::report::{Change, RunReport};

/// A failure of a scenario. Commands are identified by their byte offset in the text.
#[derive(Clone, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Failure {
    /// A violation, identified by its signature.
    Violation(String),
    Command(usize),
    /// A transcript mismatch, with the actual output.
    Output(usize, Vec<String>),
    /// The n-th unrequested node exit, from 0. Exits alone do not fail a scenario, but a patch must not add any.
    Exit(usize),
    /// A logged fault, identified by its signature. It does not fail a scenario either.
    Fault(String),
}

fn failures(outcome: &ScenarioOutcome) -> BTreeSet<Failure> {
    let violations = outcome
        .unexpected_violations()
        .map(invariants::signature)
        .map(Failure::Violation);
    let commands = outcome
        .failures
        .iter()
        .map(|problem| Failure::Command(problem.span.start));
    let outputs = outcome
        .mismatches
        .iter()
        .map(|mismatch| Failure::Output(mismatch.span.start, mismatch.printed.clone()));
    let exits = (0..outcome.bootstrap.exited.len()).map(Failure::Exit);
    let faults = outcome.judgement.logged_faults().iter();
    violations
        .chain(faults.map(|fault| Failure::Fault(fault.signature.clone())))
        .chain(commands)
        .chain(outputs)
        .chain(exits)
        .collect()
}

/// Reruns the scenario on `baseline`, and adds the result of the comparison to `report`.
pub(super) fn compare(report: &mut RunReport, baseline: Release) -> Result<(), Diagnosis> {
    let jars = Jars::for_release(baseline).expect("the option's parser has opened them");
    let bindings: Vec<Release> = report
        .jars
        .iter()
        .map(|release| jars.bind(*release))
        .collect();
    let baseline_scenario = parse(&report.source.text)
        .expect("this text has just been run")
        .with_jars(&bindings);
    let rebind = |release: Release| {
        if release.runs_on_jars() {
            jars.bind(release)
        } else {
            release
        }
    };
    let baseline_options = Options {
        release: report.options.release.map(rebind),
        ..report.options.clone()
    };
    // The output varies with the seed, so it is not compared. A run that cannot be completed yields no failures.
    let run_seed = |scenario: &Scenario, options: &Options, seed| {
        let mut seed_failures = rerun(report, &scenario.with_schedule(seed), options)
            .map_or_default(|outcome| failures(&outcome));
        seed_failures.retain(|failure| !matches!(failure, Failure::Output(..)));
        seed_failures
    };
    let baseline_failures =
        rerun(report, &baseline_scenario, &baseline_options).map(|mut outcome| {
            if report.inserted.is_some() || !report.scenario.has_transcript() {
                outcome.ignore_transcript();
            }
            let mut load = search::file_loader(&report.loaded);
            outcome.remove_timing_mismatches(&baseline_scenario, &mut load);
            let likeness = Likeness::of(&report.outcome, &outcome);
            (
                failures(&outcome),
                likeness,
                Activity::of(&outcome.judgement),
            )
        });
    crate::jars_args::check_drivers([baseline])?;
    let (baseline_failures, likeness, activity) = baseline_failures.map_err(|problem| {
        Diagnosis::new("the scenario cannot run on the baseline, so there is no comparison")
            .at(report.source.name.clone())
            .found(problem.message)
            .advice("run it with the baseline's directory in --jars, to see the place")
    })?;
    let patched_failures = failures(&report.outcome);
    let mut comparison = Comparison::of(
        (patched_failures.clone(), |seed| {
            run_seed(&report.scenario, &report.options, seed)
        }),
        (baseline_failures, |seed| {
            run_seed(&baseline_scenario, &baseline_options, seed)
        }),
    );
    comparison
        .shared
        .retain(|failure| !matches!(failure, Failure::Exit(_) | Failure::Fault(_)));
    let overlaps_patched_run = |set: &BTreeSet<Failure>| !set.is_disjoint(&patched_failures);
    // There is no change if no failure is new, common to both builds, or fixed.
    report.change = match comparison {
        _ if overlaps_patched_run(&comparison.introduced) => Some(Change::Introduced),
        _ if overlaps_patched_run(&comparison.shared) => Some(Change::Shared),
        _ => (!comparison.fixed.is_empty()).then_some(Change::Fixed),
    };
    report.likeness = Some(likeness);
    report.baseline_activity = activity;
    Ok(())
}

/// The doubts about the builds on which no scenario had an active controller, with or without a baseline. A scenario that expects
/// an exit or a violation has checked what it asks, and so has one that only the baseline fails.
pub(super) fn builds_never_active(reports: &[RunReport]) -> Vec<Doubt> {
    let (mut tested, mut baseline) = (Activity::default(), Activity::default());
    for report in reports {
        tested.merge(&Activity::of(&report.outcome.judgement));
        baseline.merge(&report.baseline_activity);
    }
    let is_shared = |report: &RunReport| report.change == Some(Change::Shared);
    let lacks_evidence = |report: &RunReport| {
        let judgement = &report.outcome.judgement;
        let summary = judgement.check_summary();
        let mut entries = report.outcome.journal.iter();
        let is_idle = judgement.result() == RunResult::Passed
            && summary.process_exits.is_empty()
            && !entries.any(|entry| matches!(entry.data, EventData::Activation(_)));
        !summary.real_builds.is_empty()
            && report.change != Some(Change::Fixed)
            && (is_shared(report) || is_idle || judgement.result() == RunResult::KnownBug)
    };
    let mut builds = Vec::new();
    if reports.iter().any(lacks_evidence) {
        builds.extend(tested.never_active().cloned());
    }
    if reports.iter().any(is_shared) && baseline.never_active().next().is_some() {
        builds.push("the baseline".to_owned());
    }
    builds.into_iter().map(Doubt::NeverActive).collect()
}
