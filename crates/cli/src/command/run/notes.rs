//! The warnings and notes that follow the problems in the summary of `kraftsim run`.

use engine::describe::{counted, nodes};
use engine::judge::stop_warnings;
use output::{Block, Summary, Tone, whole};
use scenario::Problem;

use super::findings::bootstrap_loss;
use super::insertion::FileLines;
use super::release_notes;
use super::report::{Change, RunReport, SeedRuns};

pub(super) fn warning_text(
    name: &str,
    (text, lines): (&str, &FileLines),
    warning: &Problem,
) -> String {
    // A warning about the whole run has no line.
    let place = (warning.span != (0..0)).then(|| lines.place(name, warning.position(text).line));
    format!(
        "{}: warning: {}",
        place.as_deref().unwrap_or(name),
        warning.message
    )
}

/// The warnings of a scenario, and those that occur only in its other seeds.
pub(crate) fn warnings(report: &RunReport) -> Vec<Block> {
    let (name, outcome) = (whole(&report.source.name), &report.outcome);
    let mut all = outcome.warnings.clone();
    for (seed, warning, count) in report
        .seed_runs
        .iter()
        .flat_map(|seeds| seeds.warnings_by_offset.values())
    {
        if outcome
            .warnings
            .iter()
            .all(|old| old.span.start != warning.span.start)
        {
            let message = format!(
                "{} (in {count} of the seeds, first with --seed {seed})",
                warning.message
            );
            all.push(Problem::new(warning.span.clone(), message));
        }
    }
    // All warnings about a whole run have the same position, so one can hide a stopped check of a seed.
    for stop in stop_warnings(&report.checks()) {
        if all
            .iter()
            .all(|warning| !warning.message.starts_with(&stop))
        {
            all.push(Problem::new(0..0, stop));
        }
    }
    let text = report.display_text();
    let all = all
        .iter()
        .map(|warning| warning_text(&name, (&text, &report.lines), warning));
    let mut blocks: Vec<Block> = all
        .map(|text| Block::Text(Some(Tone::Warning), text))
        .collect();
    let notes = [report.notes(), super::timed_faults::notes(report)].concat();
    blocks.extend(notes.iter().map(|note| {
        let line = note.position(&text).line;
        Block::text(format!("{name}:{line}: note: {}", note.message))
    }));
    blocks.extend(release_notes::of_forced_release(report));
    blocks.extend(report.likeness.iter().map(|likeness| likeness.block(&name)));
    if report.change == Some(Change::Introduced) && !outcome.bootstrap.exited.is_empty() {
        let exited = nodes(&outcome.bootstrap.exited);
        blocks.push(Block::text(format!(
            "{name}: exits that no command caused: {exited}; --trace shows why"
        )));
    }
    blocks
}

/// A warning for each loss of bootstrap records that no failed seed shows, and all outcomes of the seeds as details.
pub(super) fn seed_outcomes(
    report: &RunReport,
    index: impl Fn(&RunReport) -> Option<usize>,
) -> Vec<Block> {
    let (mut blocks, mut all) = (Vec::new(), Vec::new());
    let seeds = || report.seed_runs.iter();
    for row in report.outcomes() {
        let has_outcome = |run: &&RunReport| run.outcome.bootstrap == row.outcome;
        let label = format!("{} of {}", counted(row.count, "seed"), report.source.name);
        let mut summary = Summary::new(Tone::Warning, label, row.outcome.to_string())
            .with(Block::command("repeat", &row.repeat_command));
        summary.run = seeds()
            .flat_map(SeedRuns::runs)
            .find(has_outcome)
            .and_then(&index);
        let is_shown = seeds()
            .flat_map(SeedRuns::failed_runs)
            .any(|run| has_outcome(&run));
        if !is_shown && bootstrap_loss(report, &row.outcome).is_some() {
            blocks.push(summary.into());
        } else {
            summary.tone = Tone::Strong;
            all.push(summary);
        }
    }
    blocks.push(Block::details("the outcomes of the seeds", all));
    blocks
}

pub(super) fn real_node_notes(reports: &[RunReport]) -> Vec<Block> {
    if reports
        .iter()
        .all(|report| report.jar_releases().is_empty())
    {
        return Vec::new();
    }
    let real_count = reports
        .iter()
        .filter(|report| report.has_real_node())
        .count();
    let total = counted(reports.len() as u64, "scenario");
    let limits = crate::jars_args::limitations().join(" ");
    let mut notes = vec![Block::text(format!(
        "real nodes ran in {real_count} of {total}. {limits}"
    ))];
    let timing_count: usize = reports.iter().map(|report| report.timing_lines.len()).sum();
    if timing_count > 0 {
        let commands = counted(timing_count as u64, "command");
        notes.push(Block::text(format!(
            "timing: the output of {commands} differs, but only as it does between schedules of the model"
        )));
    }
    notes
}
