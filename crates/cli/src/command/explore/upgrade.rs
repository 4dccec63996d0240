//! The result of a campaign of upgrade paths (one random upgrade sequence per seed) as JSON, and the runs of its report.

use std::collections::BTreeSet;

use campaign::{Campaign, PathOutcome, Seeds, StopReason, Summary, Transition};
use releases::Release;
use serde::Serialize;
use terminal::Diagnosis;
use upgrade::profile::{OutcomeKind, Table, UnsupportedOperation};

use super::arguments::ExploreArgs;
use super::as_scenario::run_as_scenario;
use super::path_failures::FailedPath;
use super::upgrade_args::ReleaseList;
use super::upgrade_table::{FaultCounts, UpgradeTable, hazards};
use crate::command::run::report::RunReport;
use crate::output::join;

pub(super) fn outcome_table(summary: &Summary) -> Table {
    let rows = std::iter::once(None).chain(UnsupportedOperation::ALL.map(Some));
    let cells = rows.flat_map(|unsupported| {
        OutcomeKind::ALL.map(|kind| {
            let key = (
                unsupported.map(|step| step.name().to_owned()),
                kind.name().to_owned(),
            );
            (unsupported, kind, summary.classifications.times(&key))
        })
    });
    cells.filter(|(_, _, count)| *count > 0).collect()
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

#[derive(Clone, Serialize)]
struct OutcomeCount {
    #[serde(rename = "beyond")]
    unsupported_step: Option<&'static str>,
    #[serde(rename = "ending")]
    outcome_id: &'static str,
    outcome: &'static str,
    paths: u64,
}

#[derive(Serialize)]
struct TransitionCount<'a> {
    #[serde(flatten)]
    transition: &'a Transition,
    paths: u64,
}

#[derive(Serialize)]
struct CauseCount<'a> {
    cause: &'a str,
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

/// Path counts by result. `as_asked` is the older name of `as_requested`.
#[derive(Serialize)]
struct ResultCounts {
    as_asked: u64,
    as_requested: u64,
    #[serde(rename = "stated")]
    other_expected: u64,
    known_cause: u64,
}

#[derive(Serialize)]
struct Tables<'a> {
    causes: Vec<CauseCount<'a>>,
    endings: Vec<OutcomeCount>,
    outcomes: Vec<OutcomeCount>,
    reached: Vec<TransitionCount<'a>>,
}

/// The JSON result. With `--from` or `--to`, `upgrade` is set; with `--profile upgrade`, the other optional fields are.
#[derive(Serialize)]
pub(super) struct Document<'a> {
    profile: &'a str,
    #[serde(skip_serializing_if = "Option::is_none")]
    #[serde(rename = "beyond")]
    allows_unsupported: Option<bool>,
    with: &'a [&'static str],
    without: &'a [&'static str],
    seeds: Seeds,
    ran: u64,
    interrupted: bool,
    #[serde(rename = "ended")]
    stop_reason: StopReason,
    #[serde(flatten)]
    result_counts: Option<ResultCounts>,
    failed: u64,
    #[serde(rename = "new")]
    unexplained_count: u64,
    #[serde(flatten)]
    tables: Option<Tables<'a>>,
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
    let table = outcome_table(summary);
    let outcomes = table
        .cells()
        .map(|(unsupported, kind, count)| OutcomeCount {
            unsupported_step: unsupported.map(UnsupportedOperation::name),
            outcome_id: kind.name(),
            outcome: kind.label(),
            paths: count,
        });
    let outcomes: Vec<_> = outcomes.collect();
    let reached = summary
        .transitions
        .iter()
        .map(|(transition, count)| TransitionCount {
            transition,
            paths: count.times,
        });
    let causes = summary.causes.iter().map(|(cause, count)| CauseCount {
        cause,
        paths: count.times,
        first_seed: count.first_seed,
    });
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
    let is_upgrade_profile = upgrade.is_none();
    let result_counts = ResultCounts {
        as_asked: summary.ends.times(&PathOutcome::Completed),
        as_requested: summary.ends.times(&PathOutcome::Completed),
        other_expected: summary.ends.times(&PathOutcome::Documented),
        known_cause: summary.ends.times(&PathOutcome::KnownCause),
    };
    let tables = Tables {
        causes: causes.collect(),
        endings: outcomes.clone(),
        outcomes,
        reached: reached.collect(),
    };
    Document {
        profile: args.profile_name(),
        allows_unsupported: is_upgrade_profile.then_some(args.beyond),
        with: args.override_args().injected_bugs(),
        without: args.override_args().fixed_bugs(),
        seeds: args.seeds,
        ran: summary.seed_count(),
        interrupted: stop_reason == StopReason::Interrupted,
        stop_reason,
        result_counts: is_upgrade_profile.then_some(result_counts),
        failed: summary.failed,
        unexplained_count: summary.new,
        tables: is_upgrade_profile.then_some(tables),
        hash: format!("{:016x}", summary.hash()),
        failures: failures.collect(),
        faults: FaultCounts::new(summary),
        upgrade,
    }
}
