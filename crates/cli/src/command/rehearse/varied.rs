//! `rehearse --vary`: rehearses a path file with each combination of values.

use std::collections::BTreeSet;

use files::json::Secrets;
use files::scenarios::ScenarioText;
use itertools::join;
use output::Block;
use rehearse::verdict::{Problem, ProblemKind, Status, Verdict};
use terminal::{CommandError, Console, Diagnosis, Exit};

use super::path_file::{self, PathFile};
use super::prepared::{Judged, Prepared};
use super::steps::Source;
use super::{RehearseArgs, answer};
use crate::command::run::html::repeat_command;
use crate::command::run::table::{Cell, FORMAT_REFUSED, Table};
use crate::vary::{Variant, VaryArgs};

/// The options that the command for one combination lacks, each with whether it takes a value.
const TABLE_OPTIONS: [(&str, bool); 4] = [
    ("--vary", true),
    ("--json", false),
    ("--junit", false),
    ("--markdown", false),
];

/// The path file whose parameters `--vary` names.
pub(super) fn source(args: &RehearseArgs) -> Result<ScenarioText, Diagnosis> {
    let mut files = args.path.sources.iter().filter_map(|source| match source {
        Source::File(file) => Some(file),
        Source::Option(..) => None,
    });
    let (Some(file), None) = (files.next(), files.next()) else {
        let error = Diagnosis::new("--vary gives values to the parameters of one path file");
        return Err(error.advice("give --path once"));
    };
    Ok(ScenarioText {
        path: file.clone(),
        name: file.display().to_string(),
        text: path_file::read_text(file)?,
    })
}

pub(super) fn run(args: &RehearseArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let (write, keep) = (args.write.is_some(), args.keep.is_some());
    VaryArgs::refuse_in_table(&[("--write", write), ("--keep", keep)])?;
    crate::report_file::check(args.report.as_deref())?;
    let source = source(args)?;
    let variants = args.vary.variants(&source)?;
    for variant in &variants {
        let parsed = PathFile::parse(&variant.source.text, &source.path);
        parsed.map_err(|error| error.found(&variant.combination))?;
    }
    let command = repeat_command(&console.typed, &TABLE_OPTIONS);
    let (mut cells, mut warnings) = (Vec::new(), Vec::new());
    for variant in &variants {
        let cell = match Prepared::read(args, &|_| Ok(variant.source.text.clone()), &mut warnings) {
            Ok(prepared) => prepared.judge(|judged| cell(variant, &prepared, &judged))?,
            Err(error) => Some(variant.unfinished_cell(&error.to_string())),
        };
        let Some(mut cell) = cell else { break };
        cell.repeat_command = command.clone() + &variant.flags();
        let is_interrupted = cell.batch.is_incomplete;
        cells.push(cell);
        if is_interrupted {
            break;
        }
    }
    for warning in BTreeSet::from_iter(warnings) {
        console.notify(&format!("warning: {warning}"))?;
    }
    let table = Table {
        command: "rehearse",
        file: &source.name,
        vary: &args.vary,
        cells,
        denies_warnings: false,
    };
    let report = (args.report.as_deref()).map(|file| (file, Secrets::Redacted));
    table.give((&args.output, &[]), report, console)
}

fn cell(variant: &Variant, prepared: &Prepared, judged: &Judged<'_>) -> Cell {
    let refusal = judged.verdicts[0].kinds().find_map(|kind| match kind {
        ProblemKind::EntryPoint(_, exit) if exit.is_of_format => Some(&exit.text),
        _ => None,
    });
    if let Some(reason) = refusal.filter(|_| prepared.args.copies.nodes.new_cluster) {
        return variant.cell_without_cluster(FORMAT_REFUSED, reason);
    }
    let mut problem = answer::summary(&prepared.cluster, judged.runs, &judged.verdicts);
    // What follows the first step or table is about other problems.
    let is_step = |block: &&Block| matches!(block, Block::Step(..) | Block::Command(..));
    let length = problem.blocks.iter().take_while(is_step).count();
    problem.blocks.truncate(length);
    let cause = cause(&judged.verdicts[0]);
    Cell {
        combination: variant.combination.clone(),
        is_set_up: true,
        batch: answer::batch(&judged.verdicts),
        problem: (!cause.is_empty()).then_some(problem),
        cause,
        ..Cell::default()
    }
}

/// The names of the problems that decide the result, or else those of the warnings.
fn cause(verdict: &Verdict) -> String {
    let names = |is_selected: fn(&Problem) -> bool| {
        let problems = verdict.problems.iter();
        let problems = problems.filter(|problem| is_selected(problem));
        let names =
            problems.map(|Problem { kind, .. }| kind.accept_name().unwrap_or(kind.name().into()));
        join(names.collect::<BTreeSet<_>>(), ", ")
    };
    let failures = names(|problem| problem.is_failure() || problem.is_open_question());
    match names(|problem| !problem.is_accepted && problem.kind.status() == Status::Warning) {
        warnings if failures.is_empty() && !warnings.is_empty() => format!("warning: {warnings}"),
        _ => failures,
    }
}
