//! `run --vary`: runs a scenario with each combination of values.

use engine::playback::Options;
use files::json::Secrets;
use files::scenarios::ScenarioText;
use terminal::{CommandError, Console, Exit, catch_interrupt, progress_bar};

use super::report::RunReport;
use super::seed_measurements::SeedMeasurements;
use super::{RunArgs, findings, seeds};
use crate::command::outcomes;
use crate::command::run::table::{Cell, Table, Wait};
use crate::vary::{Variant, VaryArgs};

pub(super) fn run(
    args: &RunArgs,
    options: &Options,
    sources: &[ScenarioText],
    console: &mut Console,
) -> Result<Exit, CommandError> {
    VaryArgs::refuse_in_table(&[
        ("--keep", args.keep.is_some()),
        ("--baseline", args.baseline.is_some()),
        ("--insert", args.insert.is_some()),
        ("--transcript", args.transcript),
        ("--trace", args.trace.is_on()),
    ])?;
    let (variants, jobs) = (
        args.vary.scenario_variants(&sources[0])?,
        args.jobs.start()?,
    );
    let runs_each = 1 + args.seeds.map_or(0, campaign::Seeds::count);
    let template = "{bar:30} {pos}/{len} runs, {eta} left";
    let progress = progress_bar(variants.len() as u64 * runs_each, template);
    let mut cells = Vec::new();
    // A report has the journal of its run, so only a few are kept at once.
    'chunks: for chunk in variants.chunks(4 * jobs.count()) {
        let firsts = jobs.map(chunk.iter().collect(), |variant| {
            let refused = variant
                .refused_cell(options)
                .filter(|_| args.jars.bound.is_empty());
            progress.inc(1);
            match refused {
                Some(cell) => Err(Box::new(cell)),
                None => Ok(args.first_run(options, variant)),
            }
        });
        for (variant, first) in chunk.iter().zip(firsts) {
            let cell = match first {
                None => None,
                Some(Err(refused)) => Some(*refused),
                Some(Ok(report)) => match report? {
                    Err(problem) => Some(variant.invalid_cell(&problem)),
                    Ok(mut report) => {
                        if let Some(seeds) = args.seeds {
                            seeds::run_all(&mut report, seeds, &jobs, &progress);
                        }
                        catch_interrupt(|| cell(args, variant, report))
                    }
                },
            };
            let Some(cell) = cell else { break 'chunks };
            cells.push(cell);
        }
    }
    drop(progress);
    let table = Table {
        command: "run",
        file: &sources[0].name,
        vary: &args.vary,
        cells,
        denies_warnings: args.deny_warnings,
    };
    let report = args
        .report
        .as_deref()
        .map(|file| (file, Secrets::shown_if(args.show_secrets)));
    table.give((&args.output, &args.accept.accept), report, console)
}

fn cell(args: &RunArgs, variant: &Variant, mut report: RunReport) -> Cell {
    // The scenario's own run decides the result too, but is none of the seeds that are counted.
    let mut batch = report.batch();
    if let Some(seeds) = &report.seed_runs {
        batch = seeds.batch.without_examples();
        batch.add_many((), report.batch().as_one_run(), 0);
    }
    let options = &report.options;
    let injected = &options.bug_overrides.with;
    let has_changes = !injected.is_empty()
        || options
            .release
            .is_some_and(|release| !release.changes().is_empty());
    let unused = if has_changes {
        seeds::unused_changes(std::slice::from_ref(&report), args.seeds, injected)
    } else {
        Vec::new()
    };
    seeds::add_examples(&mut report, false);

    let failed_seed = report
        .seed_runs
        .as_ref()
        .and_then(|seeds| seeds.failed.keys().next().copied());
    let mut cell = Cell {
        problem: findings::worst(&report),
        waits: waits(&report),
        observed: report.observed(),
        unused: outcomes::doubts_of(&unused, &report.options)
            .into_iter()
            .collect(),
        effects: seeds::change_effects(&report, args.seeds),
        repeat_command: report.repeat_command(failed_seed.or(args.schedule)),
        ..variant.cell(batch, "seed")
    };
    if cell.cause.is_empty() {
        cell.repeat_command =
            (cell.repeat_command).replace(&variant.flags(), &variant.flags_with_witness());
    }
    if args.report.is_some() {
        let example = report
            .seed_runs
            .take()
            .and_then(|mut seeds| seeds.examples.pop_first());
        let mut run = example.map_or(report, |(_, run)| run);
        run.outcome.title = Some(variant.combination.to_string());
        cell.run = Some(run);
    }
    cell
}

fn waits(report: &RunReport) -> Vec<Wait> {
    let mut own = SeedMeasurements::default();
    own.add(&report.outcome.measurements);
    let measurements = report
        .seed_runs
        .as_ref()
        .map_or(&own, |seeds| &seeds.measurements);
    let text = report.display_text();
    measurements
        .lines(&text)
        .map(|(line, command, times)| Wait {
            line,
            command: command.to_owned(),
            median_us: times.figures()[1],
        })
        .collect()
}
