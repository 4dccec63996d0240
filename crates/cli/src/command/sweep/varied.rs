//! `sweep --vary`: sweeps a scenario with each combination of values.

use files::json::Secrets;
use files::scenarios::ScenarioText;
use terminal::{CommandError, Console, Diagnosis, Exit};

use super::args::SweepArgs;
use super::results::Results;
use super::runs::{Setting, reports, search};
use crate::command::outcomes;
use crate::command::run::table::{Cell, Table};
use crate::vary::{Variant, VaryArgs};

pub(super) fn run(
    args: &SweepArgs,
    setting: Setting<'_>,
    source: &ScenarioText,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    VaryArgs::refuse_in_table(&[("--write", args.write.is_some())])?;
    let (variants, (options, jobs, _)) = (args.vary.scenario_variants(source)?, setting);
    let mut cells = Vec::new();
    for variant in variants.iter().take_while(|_| !jobs.interrupted()) {
        if args.jars.bound.is_empty()
            && let Some(cell) = variant.refused_cell(options)
        {
            cells.push(cell);
            continue;
        }
        cells.push(
            match search(args, setting, variant, |results| {
                cell(args, variant, &results)
            })? {
                Some(Ok(cell)) => cell?,
                Some(Err(problem)) => variant.invalid_cell(&problem),
                None => break,
            },
        );
    }
    let table = Table {
        command: "sweep",
        file: &source.name,
        vary: &args.vary,
        cells,
        denies_warnings: false,
    };
    let report = args
        .report
        .as_deref()
        .map(|file| (file, Secrets::shown_if(args.show_secrets)));
    table.give((&args.output, &args.accept.accept), report, console)
}

fn cell(args: &SweepArgs, variant: &Variant, results: &Results<'_>) -> Result<Cell, Diagnosis> {
    let (problem, repeat_command) = results.findings.worst("run").unzip();
    let mut cell = Cell {
        problem,
        observed: results.observed(),
        unused: outcomes::doubts_of(&results.unused_rules, results.sweep.options())
            .into_iter()
            .collect(),
        effects: results.effects.clone(),
        repeat_command: repeat_command.unwrap_or_else(|| variant.run_command()),
        ..variant.cell(results.batch.clone(), "run")
    };
    if results.planned == 0 && cell.cause.is_empty() {
        "there is no fault to try".clone_into(&mut cell.cause);
    }
    if args.report.is_some() {
        cell.run = reports(args, results)?.into_iter().next();
    }
    Ok(cell)
}
