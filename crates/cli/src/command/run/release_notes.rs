//! Says which releases a scenario has run, and which of their bugs it shows.

use std::collections::BTreeSet;

use engine::judge::{RunResult, Status};
use itertools::join;
use output::{Block, whole};
use releases::Release;
use scenario::Command;
use scenario::action::{Action, Declaration, DiskAction, ProcessAction};
use scenario::verbs::time::Timing;
use search::ScenarioInputs;

use super::report::RunReport;
use crate::problems::known_bug_steps;

/// The releases and the known bugs behind the violations that a scenario expects. No verdict depends on those bugs, so the reruns
/// that find them are made only for this text.
pub(super) fn of_expected_violations(report: &RunReport) -> Vec<Block> {
    if report.result() != RunResult::AsExpected {
        return Vec::new();
    }
    let outcome = &report.outcome;
    let mut judgement = outcome.judgement.clone();
    if !report.has_real_node() {
        ScenarioInputs::new(&report.scenario, &report.options, &report.loaded).attribute_status(
            &mut judgement,
            Status::Expected,
            outcome.events,
        );
    }
    let expected = judgement.with_status(Status::Expected);
    let causes: BTreeSet<_> = expected
        .flat_map(|entry| judgement.causes_of(entry))
        .collect();
    let started: BTreeSet<Release> = report.started_releases().collect();
    let releases = (!started.is_empty()).then(|| Block::step("Kafka", join(started, ", ")));
    let causes = causes.into_iter().flat_map(known_bug_steps);
    releases.into_iter().chain(causes).collect()
}

/// What `--kafka` has overridden although the scenario needs it, and what it has not overridden.
pub(super) fn of_forced_release(report: &RunReport) -> Vec<Block> {
    let Some(forced) = report.options.release else {
        return Vec::new();
    };
    let statements = report.scenario.all_statements();
    let upgrade = statements
        .iter()
        .find_map(|line| target_release(&line.command.value))
        .map(|target| {
            format!(
                "no node is upgraded to {target}, because --kafka runs every process on {forced}"
            )
        });
    let tool = declared_tools(report).find(|tool| tool.name() != forced.name()).map(|tool| {
        format!("the processes run on {forced}, but the storage tool is that of `release {tool}`, which --kafka does not override")
    });
    let name = whole(&report.source.name);
    upgrade
        .into_iter()
        .chain(tool)
        .map(|note| Block::text(format!("{name}: note: {note}")))
        .collect()
}

/// The release on which a command starts nodes, if it names one.
fn target_release(command: &Command) -> Option<Release> {
    match command {
        Command::Timing(Timing::Upgrade(_, target)) => Some(*target),
        Command::Timing(Timing::Roll(roll)) => roll.release,
        Command::Timing(Timing::Restart(_, target))
        | Command::Action(Action::Process(ProcessAction::Start(_, target))) => *target,
        _ => command.deferred().and_then(target_release),
    }
}

/// The release of each `format` that takes it from a `release` line.
fn declared_tools(report: &RunReport) -> impl Iterator<Item = Release> {
    let mut declared = None;
    let statements = report.scenario.all_statements().into_iter();
    statements.filter_map(move |statement| {
        let command = &statement.command.value;
        match command.deferred().unwrap_or(command) {
            Command::Declaration(Declaration::Release(release)) => declared = Some(*release),
            Command::Action(Action::Disk(DiskAction::Format(it))) if it.release.is_none() => {
                return declared;
            }
            _ => {}
        }
        None
    })
}
