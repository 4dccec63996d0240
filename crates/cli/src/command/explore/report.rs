//! Saves the failures and prints the result of a campaign (one randomized simulation per seed), run locally or merged from shards.

use std::path::Path;

use campaign::{Campaign, Ledger, Runner, Seeds, StopReason, Summary};
use engine::judge::{Batch, RunResult};
use serde::Serialize;
use serde_json::{Value, json};
use terminal::{CommandError, Console, Diagnosis, Exit, progress_bar};

use super::answer::Findings;
use super::arguments::ExploreArgs;
use super::failures::{self, FailureFolder};
use super::path_failures;
use super::{as_scenario, coverage, document, jars, upgrade};
use crate::command::run;
use crate::command::run::document::Trace;
use crate::command::run::html::HtmlOptions;
use crate::command::run::report::RunReport;
use crate::printing::{joined, print_if_error};
use crate::verdict::{CommandOutcome, exit_status};

/// Writes the failures and the report, and prints the result. `earlier` has the verdicts and the failing seeds of earlier `--resume` runs.
pub(super) fn conclude(
    args: &ExploreArgs,
    campaign: &Campaign,
    runner: &Runner,
    mut ledger: Ledger,
    (mut summary, mut stop_reason, earlier): (Summary, StopReason, (Batch<u64>, Vec<Seeds>)),
    console: &mut Console,
) -> Result<Exit, CommandError> {
    if let Some(gate) = &runner.gate {
        writeln!(
            console.err,
            "comparing the builds, which can take minutes for a rare failure"
        )?;
        gate.conclude(campaign, &mut summary, (&runner.jobs, runner.deadline));
        if runner.jobs.interrupted() {
            stop_reason = StopReason::Interrupted;
        }
    }
    let summary = &summary;
    args.check_jars()?;
    // A known bug of a modelled node can end a path before any real node starts. It is printed with that error.
    let jars_ran = jars::check_jars_ran(args, summary);
    if summary.result() == Some(RunResult::KnownBug) {
        print_if_error(jars_ran, console)?;
    } else {
        jars_ran?;
    }
    let progress = progress_bar(0, "shrinking the failed paths, {elapsed}");
    let mut failed_paths = if args.runs_upgrade_paths() {
        path_failures::shrink_all(args, campaign, summary, runner)
    } else {
        Vec::new()
    };
    drop(progress);
    let folders = failed_paths
        .iter_mut()
        .filter(|_| args.writes_failures())
        .try_for_each(|path| {
            let is_known = !path.known_bugs.is_empty();
            failures::unless_interrupted(args, runner, is_known, || path.write(args, campaign))
                .unwrap_or(Ok(()))
        })
        .and_then(|()| failures::write_all(args, campaign, summary, runner));
    args.check_jars()?;
    let are_written = |folders: &Vec<FailureFolder>| {
        !args.writes_failures() || folders.iter().all(FailureFolder::has_folder)
    };
    let folders = print_if_error(folders, console)?;
    let ledger_result = ledger.finish(folders.as_ref().is_some_and(are_written));
    print_if_error(ledger_result, console)?;
    let mut batch = args.batch(summary, stop_reason);
    batch.merge(earlier.0.without_examples());
    let findings = Findings {
        args,
        campaign,
        batch: &batch,
        summary,
        stop_reason,
        earlier_failures: &earlier.1,
        ledger: &ledger,
        folders: folders.as_deref().unwrap_or_default(),
        paths: &failed_paths,
    };
    let (answer, traced_run) = answer_and_trace(&findings, console)?;
    let results = args.output.is_json().then(|| json_results(&findings));
    if let Some((path, folders)) = args.campaign_report().zip(folders) {
        let runs = if args.runs_upgrade_paths() {
            upgrade::runs_to_show(args, campaign, summary, &failed_paths)
        } else {
            failures::runs_to_show(args, campaign, summary, folders, runner)
        };
        print_if_error(save_page(path, &answer, runs, console), console)?;
    }
    let verdict = CommandOutcome::new("explore", &batch, &answer).accepting(&args.accept);
    args.output.give(console, &verdict, || Document {
        results: results.unwrap_or_default(),
        trace: traced_run.as_ref().map(|run| Trace(&run.outcome.journal)),
    })
}

fn save_page(
    path: &Path,
    answer: &output::Summary,
    runs: Result<Vec<RunReport>, Diagnosis>,
    console: &mut Console,
) -> Result<(), CommandError> {
    let runs = runs?;
    if runs.is_empty() {
        return Ok(console.notify("no seed ran, so --report writes no page")?);
    }
    let mut html_options = HtmlOptions::answering(answer);
    html_options.command_line = Some(&console.typed);
    html_options.save(path, &runs)?;
    Ok(())
}

/// A trace can be large, so it is written without a copy as a [`Value`].
#[derive(Serialize)]
struct Document<'a> {
    #[serde(flatten)]
    results: Value,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace: Option<Trace<'a>>,
}

/// Writes the files of a single seed, and prints its trace if that is text. Returns the summary, and the run if it is traced.
fn answer_and_trace(
    findings: &Findings<'_>,
    console: &mut Console,
) -> Result<(output::Summary, Option<RunReport>), CommandError> {
    let Findings {
        args,
        campaign,
        summary,
        ..
    } = *findings;
    let is_text = args.output.is_text();
    let shows_single_run = args.seeds.count() == 1 && (is_text || args.needs_one_seed());
    let single_run = summary
        .last_seed()
        .filter(|_| shows_single_run)
        .map(|seed| campaign.replay(seed));
    let answer = findings.answer(single_run.as_ref());
    let report = single_run
        .filter(|_| args.needs_one_seed())
        .map(|replay| {
            as_scenario::run_and_write_outputs(
                args,
                &replay,
                (exit_status(findings.batch), &answer),
                &console.typed,
            )
        })
        .transpose()?;
    let traced_run = report.filter(|_| args.trace.is_on());
    super::rule_sets::warn(args, summary, console)?;
    if let Some(report) = traced_run.as_ref().filter(|_| is_text) {
        run::render::print_trace(console, report)?;
    }
    Ok((answer, traced_run))
}

fn json_results(findings: &Findings<'_>) -> Value {
    let Findings {
        args,
        summary,
        ledger,
        ..
    } = *findings;
    let (results, distinct) = if args.runs_upgrade_paths() {
        (
            upgrade::document(args, summary, findings.stop_reason),
            json!(findings.paths),
        )
    } else {
        let entry = |failure| {
            findings
                .folders
                .iter()
                .find_map(|folder| folder.document(failure))
        };
        (
            document::of_faults(args, summary, findings.stop_reason),
            summary.distinct.iter().filter_map(entry).collect(),
        )
    };
    let bugs = json!({
        "revision": campaign::REVISION,
        "rules_not_consulted": summary.without_effect,
        "accept": args.accept,
        "excused": document::seed_counts(summary.excused.iter()),
        "switched_off": document::seed_counts(summary.switched_off.iter()),
    });
    let failures = json!({
        "failed_earlier": findings.earlier_failures,
        "other_revisions": ledger.resume_file.foreign_searches(),
        "distinct": distinct,
        "coverage": coverage::document(summary, &ledger.coverage_targets),
    });
    let (checks, jars) = (document::checks(summary), jars::document(args, summary));
    joined([results, bugs, checks, jars, failures])
}
