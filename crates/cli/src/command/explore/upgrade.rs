//! Prints the result of a campaign of upgrade paths (one random upgrade sequence per seed) as text, JSON, or an HTML banner.

mod grid;

use std::collections::BTreeSet;
use std::io;

use campaign::{Campaign, PathOutcome, Seeds, StopReason, Summary, Transition};
use releases::Release;
use serde::Serialize;
use terminal::console::Tone;
use terminal::{Console, Diagnosis};
use upgrade::profile::{OutcomeKind, Table, UnsupportedOperation};

use super::arguments::ExploreArgs;
use super::as_scenario::run_as_scenario;
use super::coverage::saturation;
use super::path_failures::{FailedPath, introduced_signatures};
use super::upgrade_args::ReleaseList;
use super::upgrade_table::{FaultCounts, HazardRow, UpgradeTable};
use crate::command::checks;
use crate::command::run::report::RunReport;
use crate::output::{join, print_line};

fn outcome_table(summary: &Summary) -> Table {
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

pub(super) fn print_tables(
    console: &mut Console,
    args: &ExploreArgs,
    summary: &Summary,
) -> io::Result<()> {
    if summary.seed_count() > 1 && summary.failed > 0 {
        let seeds = summary.failures.iter().map(|result| result.seed);
        writeln!(console.out, "failing seeds: {}\n", join(seeds, " "))?;
    }
    if args.upgrade.sources_and_targets().is_some() {
        return Ok(());
    }
    if summary.seed_count() > 1 {
        grid::print(console, &summary.transitions)?;
    }
    let allows_unsupported_steps = args.beyond;
    if allows_unsupported_steps {
        writeln!(console.out, "{}", outcome_table(summary))?;
    }
    for (cause, count) in summary.causes.iter().filter(|_| !args.new_only) {
        writeln!(
            console.out,
            "{cause:34}{:>7}, first with seed {}",
            count.times, count.first_seed
        )?;
    }
    Ok(())
}

pub(super) fn headline(args: &ExploreArgs, summary: &Summary, stop_reason: StopReason) -> String {
    let paths = super::render::describe_seed_count(args, summary, stop_reason, "path");
    let mut result = super::render::describe_results(args, summary);
    if args.upgrade.sources_and_targets().is_none() && summary.seed_count() > 0 {
        result = format!("{result}; hash {:016x}", summary.hash());
    }
    let unused =
        super::render::describe_unused(summary) + &super::changed_lines::suffix(args, summary);
    format!("{}: {paths}: {result}{unused}", args.title())
}

/// The run that shows what a line of the result is about.
#[derive(Clone, Copy)]
enum Example {
    /// The shrunk path of the failure with this index.
    Failure(usize),
    /// The path of this seed.
    Seed(u64),
}

/// The lines below the headline. The first line of each failure and of each known bug has an example.
fn details(
    args: &ExploreArgs,
    summary: &Summary,
    failures: &[FailedPath],
) -> Vec<(String, Option<Example>)> {
    let section = |lines: Vec<String>, mut example: Option<Example>| {
        lines
            .into_iter()
            .map(|line| (line, example.take()))
            .collect::<Vec<_>>()
    };
    let failures = failures.iter().enumerate();
    let mut sections: Vec<_> = failures
        .map(|(index, failure)| {
            section(failure.lines(args, summary), Some(Example::Failure(index)))
        })
        .collect();
    if args.upgrade.sources_and_targets().is_some() {
        let table = UpgradeTable::new(args, summary);
        let mut notes = args.upgrade.untested_notes(args.quorum);
        let is_sample = summary.seed_count() > 1 && args.upgrade.steps.is_none();
        if is_sample && args.latest.is_none() {
            notes.push("not tested: a first activation on the new release, other options of format, and stored configs; --profile latest has them".to_owned());
        }
        sections.push(section(notes, None));
        for (is_of_upgrade, heading) in [
            (true, "known bugs of this upgrade"),
            (
                false,
                "known bugs without an upgrade too, as in any restart",
            ),
        ] {
            let rows = table
                .hazards
                .iter()
                .filter(|row| row.of_upgrade == is_of_upgrade);
            let mut lines: Vec<_> = rows
                .flat_map(|row| section(row.lines(args), row.example().map(Example::Seed)))
                .collect();
            if is_of_upgrade && is_sample {
                lines.extend(section(
                    super::stored_configs::lines(&table.stored_configs),
                    None,
                ));
            }
            if !lines.is_empty() {
                lines.insert(0, (format!("{heading}:"), None));
            }
            sections.push(lines);
        }
        sections.extend(is_sample.then(|| section(table.rollback_lines(summary), None)));
    }
    sections.push(section(
        Vec::from_iter(FaultCounts::new(summary).line()),
        None,
    ));
    sections.retain(|lines| !lines.is_empty());
    sections.join(&(String::new(), None))
}

pub(super) fn print_verdict(
    console: &mut Console,
    args: &ExploreArgs,
    (summary, stop_reason): (&Summary, StopReason),
    failures: &[FailedPath],
) -> io::Result<()> {
    let tone = if summary.failed > 0 {
        Tone::Bad
    } else {
        Tone::Strong
    };
    print_line(console, tone, &headline(args, summary, stop_reason))?;
    if args.counting.until_saturated {
        writeln!(console.out, "{}", saturation(summary))?;
    }
    if args.upgrade.sources_and_targets().is_some() {
        writeln!(console.out)?;
    }
    for (line, _) in details(args, summary, failures) {
        writeln!(console.out, "{line}")?;
    }
    Ok(())
}

/// The banner and the runs of the HTML report.
pub(super) fn html(
    args: &ExploreArgs,
    campaign: &Campaign,
    (summary, stop_reason): (&Summary, StopReason),
    failures: &[FailedPath],
) -> Result<(viewer::Verdict, Vec<RunReport>), Diagnosis> {
    let status = super::render::banner_status(summary, stop_reason);
    let hazards = args
        .upgrade
        .sources_and_targets()
        .map(|_| UpgradeTable::new(args, summary).hazards);
    let hazards = hazards.unwrap_or_default();
    // The report has each failure, and one path for each known bug and each accepted cause. If there are none, it has the last path.
    let accepted = summary.excused.iter().map(|(_, count)| count.first_seed);
    let mut seeds: BTreeSet<u64> = accepted
        .chain(hazards.iter().filter_map(HazardRow::example))
        .collect();
    if seeds.is_empty() && failures.is_empty() {
        seeds.extend(summary.last_seed());
    }
    let mut runs = Vec::new();
    for failure in failures {
        runs.push(run_as_scenario(args, &failure.replay)?);
    }
    for seed in &seeds {
        let mut run = run_as_scenario(args, &campaign.replay(*seed))?;
        let shown = hazards.iter().filter(|row| row.example() == Some(*seed));
        let names = join(shown.map(|row| row.name), ", ");
        if let Some(title) = run.outcome.title.as_mut().filter(|_| !names.is_empty()) {
            *title = format!("{names}: {title}");
        }
        runs.push(run);
    }
    let mut verdict = viewer::Verdict::new(status, headline(args, summary, stop_reason));
    for (line, example) in details(args, summary, failures) {
        verdict = match example {
            None => verdict.details([line]),
            Some(Example::Failure(index)) => verdict.link(line, index),
            Some(Example::Seed(seed)) => {
                verdict.link(line, failures.len() + seeds.range(..seed).count())
            }
        };
    }
    let verdict = verdict
        .details(args.known_bug_lines(summary))
        .details(super::comparison::lines(
            args,
            summary,
            &introduced_signatures(failures),
        ))
        .not_checked(checks::skip_notes(&summary.checks(), "--json"));
    Ok((verdict, runs))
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
