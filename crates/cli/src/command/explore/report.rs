//! Saves the failures and prints the result of a campaign (one randomized simulation per seed), run locally or merged from shards.

use std::collections::BTreeMap;

use campaign::{
    Campaign, Ledger, ProfileKind, Replay, ResultCounts, Runner, Seeds, StopReason, Summary,
};
use engine::judge::RunResult;
use serde::Serialize;
use terminal::{CommandError, Console, Exit};

use super::arguments::ExploreArgs;
use super::failures::{self, FailureFolder};
use super::path_failures::{self, FailedPath};
use super::{as_scenario, comparison, coverage, document, jars, render, upgrade, verdict};
use crate::accept::{KnownBugDocument, known_bugs_document};
use crate::command::run::document::Trace;
use crate::command::run::html::HtmlOptions;
use crate::command::{checks, run};
use crate::output_args::OutputFormat;

/// Writes the failures and the report, and prints the result. `earlier_failures` has the failing seeds of earlier `--resume` runs.
pub(super) fn conclude(
    args: &ExploreArgs,
    campaign: &Campaign,
    runner: &Runner,
    mut ledger: Ledger,
    (mut summary, mut stop_reason, earlier_failures): (Summary, StopReason, &[Seeds]),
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
    // A known bug of a modelled node can end a path before any real node starts. It is printed before that error.
    if summary.result() != Some(RunResult::KnownBug) {
        jars::check_jars_ran(args, summary)?;
    }
    // Write errors are returned only after the results have been printed.
    let mut failed_paths = if args.runs_upgrade_paths() {
        path_failures::shrink_all(args, campaign, summary, runner)
    } else {
        Vec::new()
    };
    let folders = failed_paths
        .iter_mut()
        .filter(|_| args.writes_failures())
        .try_for_each(|path| path.write(args, campaign))
        .and_then(|()| failures::write_all(args, campaign, summary, runner));
    args.check_jars()?;
    let all_folders_written = |folders: &Vec<FailureFolder>| {
        !args.writes_failures() || folders.iter().all(FailureFolder::has_folder)
    };
    let ledger_result = ledger.finish(folders.as_ref().is_ok_and(all_folders_written));
    let failures = folders.as_deref().unwrap_or_default();
    print(
        args,
        campaign,
        (summary, stop_reason, earlier_failures),
        &ledger,
        (failures, &failed_paths),
        console,
    )?;
    let folders = folders?;
    ledger_result?;
    jars::check_jars_ran(args, summary)?;
    let exit = exit_status(summary, stop_reason, earlier_failures);
    if let Some(path) = args.campaign_report() {
        let (mut html_options, runs) = if args.runs_upgrade_paths() {
            let (verdict, runs) =
                upgrade::html(args, campaign, (summary, stop_reason), &failed_paths)?;
            (HtmlOptions::with_verdict(Some(verdict)), runs)
        } else {
            let remarks = comparison::remarks(args, summary, &folders);
            let runs = failures::runs_to_show(args, campaign, summary, folders, runner)?;
            let options = match banner(args, summary, stop_reason) {
                None => HtmlOptions::for_search(
                    (exit, RunResult::Failed),
                    Vec::new(),
                    &summary.checks(),
                ),
                banner => HtmlOptions::with_verdict(banner),
            };
            (options.with_remarks(remarks), runs)
        };
        if runs.is_empty() {
            writeln!(console.err, "no seed ran, so --report writes no page")?;
        } else {
            html_options.command_line = Some(&console.typed);
            html_options.save(path, &runs)?;
        }
    }
    Ok(exit)
}

/// The banner of an HTML report; `None` if every seed has passed, and for a comparison with a baseline.
fn banner(
    args: &ExploreArgs,
    summary: &Summary,
    stop_reason: StopReason,
) -> Option<viewer::Verdict> {
    if summary.result()? == RunResult::Passed || args.baseline.is_some() {
        return None;
    }
    let headline = if args.runs_upgrade_paths() {
        upgrade::headline(args, summary, stop_reason)
    } else {
        render::headline(args, (summary, stop_reason), str::to_owned)
    };
    let banner = viewer::Verdict::new(render::banner_status(summary, stop_reason), headline);
    Some(
        banner
            .details(args.known_bug_lines(summary))
            .not_checked(checks::skip_notes(&summary.checks(), "--json")),
    )
}

fn exit_status(summary: &Summary, stop_reason: StopReason, earlier_failures: &[Seeds]) -> Exit {
    if summary.has_no_verdict() && stop_reason != StopReason::Interrupted {
        return Exit::BadInput;
    }
    Exit::failed_if(summary.failed + earlier_failures.len() as u64)
        .max(Exit::interrupted_if(stop_reason == StopReason::Interrupted))
}

#[derive(Serialize)]
struct Document<'a> {
    #[serde(flatten)]
    faults: Option<document::Document<'a>>,
    #[serde(flatten)]
    paths: Option<upgrade::Document<'a>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    revision: Option<u32>,
    rules_not_consulted: &'a [String],
    accept: &'a [&'static str],
    #[serde(rename = "excused")]
    accepted: BTreeMap<String, verdict::SeedCount>,
    skipped: BTreeMap<String, verdict::SeedCount>,
    exemptions: BTreeMap<String, verdict::SeedCount>,
    checks: checks::Document,
    #[serde(flatten)]
    jars: Option<jars::Document<'a>>,
    failed_earlier: &'a [Seeds],
    passed: bool,
    result: Option<&'static str>,
    results: ResultCounts,
    known_bugs_hit: Vec<KnownBugDocument>,
    distinct: DistinctFailures<'a>,
    coverage: coverage::Document<'a>,
    #[serde(skip_serializing_if = "Option::is_none")]
    trace: Option<Trace<'a>>,
}

#[derive(Serialize)]
#[serde(untagged)]
enum DistinctFailures<'a> {
    Seeds(Vec<failures::Entry<'a>>),
    Paths(&'a [FailedPath]),
}

fn print(
    args: &ExploreArgs,
    campaign: &Campaign,
    (summary, stop_reason, earlier_failures): (&Summary, StopReason, &[Seeds]),
    ledger: &Ledger,
    (failures, paths): (&[FailureFolder], &[FailedPath]),
    console: &mut Console,
) -> Result<(), CommandError> {
    let is_text = args.output.format() == OutputFormat::Text;
    let prints_single_run = args.seeds.count() == 1 && (is_text || args.needs_one_seed());
    let single_run = summary
        .last_seed()
        .filter(|_| prints_single_run)
        .map(|seed| campaign.replay(seed));
    let exit = exit_status(summary, stop_reason, earlier_failures);
    let report = single_run.as_ref().filter(|_| args.needs_one_seed());
    let remarks = comparison::remarks(args, summary, failures);
    let outcome = (exit, banner(args, summary, stop_reason), remarks);
    let report = report
        .map(|replay| as_scenario::run_and_write_outputs(args, replay, outcome, &console.typed))
        .transpose()?;
    let traced_run = report.as_ref().filter(|_| args.trace.is_on());
    super::rule_sets::warn(args, summary, console)?;
    let is_upgrade = args.profile == ProfileKind::UpgradePath;
    if !is_text {
        let entry = |failure| failures.iter().find_map(|folder| folder.document(failure));
        let distinct = if is_upgrade {
            DistinctFailures::Paths(paths)
        } else {
            DistinctFailures::Seeds(summary.distinct.iter().filter_map(entry).collect())
        };
        let document = Document {
            faults: (!is_upgrade).then(|| document::document(args, summary, stop_reason)),
            paths: is_upgrade.then(|| upgrade::document(args, summary, stop_reason)),
            revision: args.revision(),
            rules_not_consulted: &summary.without_effect,
            accept: &args.accept,
            accepted: verdict::document(&summary.excused),
            skipped: verdict::skips(&summary.skipped, false),
            exemptions: verdict::skips(&summary.skipped, true),
            checks: checks::document(&summary.checks()),
            jars: jars::document(args, summary),
            failed_earlier: earlier_failures,
            passed: exit == Exit::SUCCESS && jars::check_jars_ran(args, summary).is_ok(),
            result: result(summary, earlier_failures).map(RunResult::name),
            results: summary.results,
            known_bugs_hit: known_bugs_document(&args.known_bugs(summary)),
            distinct,
            coverage: coverage::document(summary, ledger.coverage_targets()),
            trace: traced_run.map(|report| Trace(&report.outcome.journal)),
        };
        return files::json::print(console, &document);
    }
    if let Some(report) = traced_run {
        run::render::print_trace(console, report)?;
    }
    if is_upgrade {
        upgrade::print_verdict(console, args, (summary, stop_reason), paths)?;
    } else {
        render::print_verdict(console, args, summary, stop_reason)?;
    }
    let mut printed = verdict::print(console, args, summary, failures)?;
    for line in args.known_bug_lines(summary) {
        writeln!(console.out, "{line}")?;
    }
    printed.extend(super::path_failures::introduced_signatures(paths));
    jars::print(console, args, summary, &printed)?;
    let is_detailed = args.verbose || single_run.is_some();
    if is_detailed {
        let replay = single_run.filter(|_| paths.is_empty());
        print_details(console, args, summary, replay)?;
    }
    if is_detailed || ledger.coverage().is_some() {
        coverage::print(console, summary, ledger)?;
    }
    console.out.flush()?;
    Ok(render::note_one_seed(console, args)?)
}

/// The worst result of any seed. The resume file does not say why an earlier seed has failed.
fn result(summary: &Summary, earlier_failures: &[Seeds]) -> Option<RunResult> {
    summary
        .result()
        .max(earlier_failures.first().map(|_| RunResult::Failed))
}

/// What `--verbose` adds, and the run of a single seed.
fn print_details(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
    single_run: Option<Replay>,
) -> std::io::Result<()> {
    let is_upgrade = args.profile == ProfileKind::UpgradePath;
    writeln!(console.out)?;
    if !is_upgrade {
        render::print_failures(console, args, summary)?;
    }
    if let Some(replay) = single_run {
        for line in replay.description.split('\n') {
            let updated = scenario::modernize_syntax(line);
            writeln!(console.out, "{}", updated.as_deref().unwrap_or(line))?;
        }
    }
    if is_upgrade {
        upgrade::print_tables(console, args, summary)
    } else {
        render::print_totals(console, summary)
    }
}
