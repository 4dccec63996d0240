//! `sweep --vary`: sweeps a scenario with each combination of values.

use files::json::Secrets;
use files::scenarios::ScenarioText;
use terminal::{CommandError, Console, Diagnosis, Exit, Style};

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
    let (variants, (options, jobs, _)) = (args.vary.variants(source)?, setting);
    variants.iter().try_for_each(Variant::check_scenario)?;
    let mut cells = Vec::new();
    for variant in variants.iter().take_while(|_| !jobs.interrupted()) {
        let refused = variant
            .refused_cell(options)
            .filter(|_| args.jars.bound.is_empty());
        let mut cell = match refused {
            Some(cell) => cell,
            None => match search(args, setting, variant, |results, unused| {
                cell(args, variant, &results, &unused)
            })? {
                Some(Ok(cell)) => cell?,
                Some(Err(problem)) => variant.unfinished_cell(&problem.render(Style::Plain)),
                None => break,
            },
        };
        if cell.repeat_command.is_empty() {
            cell.repeat_command = variant.run_command();
        }
        cells.push(cell);
    }
    let table = Table {
        command: "sweep",
        file: &source.name,
        vary: &args.vary,
        cells,
    };
    let report = (args.report.as_deref()).map(|file| (file, Secrets::shown_if(args.show_secrets)));
    table.give((&args.output, &args.accept.accept), report, console)
}

fn cell(
    args: &SweepArgs,
    variant: &Variant,
    results: &Results<'_>,
    unused: &[String],
) -> Result<Cell, Diagnosis> {
    let requested = outcomes::requested_rules(results.sweep.options());
    let (problem, repeat_command) = results.findings.worst("run").unzip();
    let mut cell = Cell {
        problem,
        observed: results.observed(),
        unused: outcomes::doubts(unused, &requested).into_iter().collect(),
        repeat_command: repeat_command.unwrap_or_default(),
        ..variant.cell(results.batch.clone(), "run")
    };
    if results.planned == 0 && cell.cause.is_empty() {
        "there is no fault to try".clone_into(&mut cell.cause);
    }
    if args.report.is_some() {
        cell.run = reports(results)?.into_iter().next();
    }
    Ok(cell)
}
