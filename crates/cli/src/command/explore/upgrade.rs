//! The result of a campaign of upgrade paths (one random upgrade sequence per seed) as JSON, and the runs of its report.

use std::collections::BTreeSet;

use campaign::{Campaign, Seeds, StopReason, Summary};
use itertools::join;
use releases::Release;
use serde::Serialize;
use terminal::Diagnosis;
use viewer::summary::{Block, Table};

use super::arguments::ExploreArgs;
use super::as_scenario::run_as_scenario;
use super::path_failures::FailedPath;
use super::upgrade_args::ReleaseList;
use super::upgrade_table::{FaultCounts, UpgradeTable, hazards};
use crate::command::run::report::RunReport;

fn outcomes(summary: &Summary) -> impl Iterator<Item = OutcomeCount<'_>> {
    let counts = summary.classifications.iter();
    counts.map(|((step, outcome), count)| OutcomeCount {
        unsupported_step: step.as_deref(),
        outcome,
        paths: count.times,
        first_seed: count.first_seed,
    })
}

/// How the unsupported steps have ended; `None` if no path has completed one.
pub(super) fn outcome_table(summary: &Summary) -> Option<Block> {
    let rows = outcomes(summary).map(|row| {
        let step = row.unsupported_step.unwrap_or_default();
        [step, row.outcome, &row.paths.to_string()].map(str::to_owned)
    });
    let table = Table::new(["the operator", "outcome", "paths"], rows);
    let section = viewer::summary::Summary::section("Unsupported steps").with(table);
    outcomes(summary).next().map(|_| section.into())
}

/// The seeds that the report shows after the failures: the first one of each known bug and each accepted cause.
pub(super) fn example_seeds(summary: &Summary) -> BTreeSet<u64> {
    let accepted = summary.excused.iter().map(|(_, count)| count.first_seed);
    accepted
        .chain(hazards(summary).map(|(_, count)| count.first_seed))
        .collect()
}

/// The runs of the HTML report: each failure, and then the [`example_seeds`]. If there are none, it has the last path.
pub(super) fn runs_to_show(
    args: &ExploreArgs,
    campaign: &Campaign,
    summary: &Summary,
    failures: &[FailedPath],
) -> Result<Vec<RunReport>, Diagnosis> {
    let mut seeds = example_seeds(summary);
    if seeds.is_empty() && failures.is_empty() {
        seeds.extend(summary.last_seed());
    }
    let mut runs = Vec::new();
    for failure in failures {
        runs.push(run_as_scenario(args, &failure.replay)?);
    }
    for seed in seeds {
        let mut run = run_as_scenario(args, &campaign.replay(seed))?;
        let shown = hazards(summary).filter(|(_, count)| count.first_seed == seed);
        let names = join(shown.map(|(hazard, _)| hazard.name), ", ");
        if let Some(title) = run.outcome.title.as_mut().filter(|_| !names.is_empty()) {
            *title = format!("{names}: {title}");
        }
        runs.push(run);
    }
    Ok(runs)
}

#[derive(Serialize)]
struct OutcomeCount<'a> {
    unsupported_step: Option<&'a str>,
    outcome: &'a str,
    paths: u64,
    first_seed: u64,
}

#[derive(Serialize)]
struct FailedSeed<'a> {
    seed: u64,
    result: &'static str,
    outcome: Option<&'a String>,
    causes: Option<&'a Vec<String>>,
    command: String,
}

#[derive(Serialize)]
struct Upgrade {
    from: Vec<&'static str>,
    to: Vec<&'static str>,
    #[serde(flatten)]
    table: UpgradeTable,
}

/// The JSON result.
#[derive(Serialize)]
pub(super) struct Document<'a> {
    profile: &'a str,
    unsupported: bool,
    with: &'a [&'static str],
    without: &'a [&'static str],
    seeds: Seeds,
    ran: u64,
    interrupted: bool,
    #[serde(rename = "ended")]
    stop_reason: StopReason,
    failed: u64,
    #[serde(rename = "new")]
    unexplained_count: u64,
    outcomes: Vec<OutcomeCount<'a>>,
    hash: String,
    failures: Vec<FailedSeed<'a>>,
    faults: FaultCounts,
    #[serde(flatten)]
    upgrade: Option<Upgrade>,
}

pub(super) fn document<'a>(
    args: &'a ExploreArgs,
    summary: &'a Summary,
    stop_reason: StopReason,
) -> Document<'a> {
    let failures = summary.failures.iter().map(|result| FailedSeed {
        seed: result.seed,
        result: result.result().name(),
        outcome: result.path.as_ref().map(|path| &path.outcome),
        causes: result.path.as_ref().map(|path| &path.causes),
        command: args.repeat_command(result.seed),
    });
    let names = |list: ReleaseList| list.0.into_iter().map(Release::name).collect();
    let upgrade = args
        .upgrade
        .sources_and_targets()
        .map(|(from, to)| Upgrade {
            from: names(from),
            to: names(to),
            table: UpgradeTable::new(args, summary),
        });
    Document {
        profile: args.profile.name(),
        unsupported: args.unsupported,
        with: args.override_args().injected_bugs(),
        without: args.override_args().fixed_bugs(),
        seeds: args.seeds,
        ran: summary.seed_count(),
        interrupted: stop_reason == StopReason::Interrupted,
        stop_reason,
        failed: summary.failed,
        unexplained_count: summary.new,
        outcomes: outcomes(summary).collect(),
        hash: format!("{:016x}", summary.hash()),
        failures: failures.collect(),
        faults: FaultCounts::new(summary),
        upgrade,
    }
}
