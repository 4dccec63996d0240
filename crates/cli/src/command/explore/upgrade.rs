//! The result of a campaign of upgrade paths (one random upgrade sequence per seed) as JSON, and the runs of its report.

use std::collections::BTreeSet;

use campaign::{Campaign, StopReason, Summary};
use itertools::join;
use output::Table;
use serde_json::{Value, json};
use terminal::Diagnosis;

use super::arguments::ExploreArgs;
use super::as_scenario::run_as_scenario;
use super::document::extent;
use super::path_failures::FailedPath;
use super::upgrade_table::{FaultCounts, UpgradeTable, hazards};
use crate::command::run::report::RunReport;
use crate::printing::{joined, release_names};

/// How the unsupported steps have ended; empty if no path has completed one.
pub(super) fn outcome_table(summary: &Summary) -> output::Summary {
    let rows = summary
        .classifications
        .iter()
        .map(|((step, outcome), count)| {
            [
                step.clone().unwrap_or_default(),
                outcome.clone(),
                count.times.to_string(),
            ]
        });
    let table = Table::new(["the operator", "outcome", "paths"], rows);
    output::Summary::section("Unsupported steps").with(table)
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

pub(super) fn document(args: &ExploreArgs, summary: &Summary, stop_reason: StopReason) -> Value {
    let failures = summary.failures.iter().map(|result| {
        json!({
            "seed": result.seed,
            "result": result.result(),
            "outcome": result.path.as_ref().map(|path| &path.outcome),
            "causes": result.path.as_ref().map(|path| &path.causes),
            "command": args.repeat_command(result.seed),
        })
    });
    let outcomes = summary
        .classifications
        .iter()
        .map(|((step, outcome), count)| {
            json!({
                "unsupported_step": step,
                "outcome": outcome,
                "paths": count.times,
                "first_seed": count.first_seed,
            })
        });
    let (from, to) = args
        .upgrade
        .sources_and_targets()
        .map(|(from, to)| (release_names(&from.0), release_names(&to.0)))
        .unzip();
    let results = json!({
        "failed": summary.failed,
        "new": summary.new,
        "outcomes": outcomes.collect::<Value>(),
        "hash": format!("{:016x}", summary.hash()),
        "failures": failures.collect::<Value>(),
        "faults": FaultCounts::new(summary),
        "from": from,
        "to": to,
    });
    joined([
        json!({ "profile": args.profile.name(), "unsupported": args.unsupported }),
        extent(args, summary, stop_reason),
        results,
        json!(UpgradeTable::new(args, summary)),
    ])
}
