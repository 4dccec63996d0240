//! Summarizes the simulated times of `run --seeds`, as text, as JSON, and for the HTML report.

use engine::describe::counted;
use output::{Block, Table};
use scenario::action::EnvironmentKind;
use serde_json::{Value, json};
use viewer::{Bin, DistributionRow, DistributionTable};

use super::distribution::Distribution;
use super::report::{RunReport, SeedRuns};
use super::seed_measurements::SeedMeasurements;

const MAX_BINS: u64 = 30;
const HEADINGS: [&str; 6] = ["count", "not reached", "min", "median", "p99", "max"];
/// The figure at the rank of a wait that has failed, or of a quorum that has not become writable.
const UNFINISHED: &str = "unfinished";

/// The number of seeds in which a command could not be executed. They have no measurements.
fn unmeasured(seeds: &SeedRuns) -> u64 {
    seeds.run_count - seeds.measurements.elections.count()
}

/// Rounds up to milliseconds, so that only an instant shows as zero.
pub(crate) fn seconds(micros: u64) -> String {
    let millis = micros.div_ceil(1000);
    format!("{}.{:03}s", millis / 1000, millis % 1000)
}

fn row(label: &str, values: &Distribution, format: fn(u64) -> String) -> DistributionRow {
    let counts = [values.count(), values.failed].map(|count| count.to_string());
    let figures = values
        .figures()
        .map(|figure| figure.map_or_else(|| UNFINISHED.to_owned(), format));
    let bins = values
        .histogram(MAX_BINS)
        .into_iter()
        .map(|(low, high, count)| Bin {
            low: format(low),
            high: format(high),
            count,
        });
    DistributionRow {
        label: label.to_owned(),
        cells: counts.into_iter().chain(figures).collect(),
        bins: bins.collect(),
        failed: values.failed,
    }
}

/// What a reader must know before trusting the figures.
fn notes(report: &RunReport, seeds: &SeedRuns) -> Vec<String> {
    let measurements = &seeds.measurements;
    let mut notes = Vec::new();
    if report.scenario.environment() == EnvironmentKind::Ideal {
        let note = "In the ideal environment, these times do not compare releases or settings; use `environment lan`.";
        notes.push(note.to_owned());
    }
    if seeds.failed.len() as u64 > unmeasured(seeds) {
        notes.push("The figures include the lines after a seed's failure.".to_owned());
    }
    for (count, note) in [
        (
            unmeasured(seeds),
            "could not be run to the end; the figures leave them out",
        ),
        (
            measurements.open_outages,
            "ended without a writable quorum; that outage counts only until the end of the run",
        ),
    ] {
        let total = counted(seeds.run_count, "seed");
        notes.extend((count > 0).then(|| format!("{count} of {total} {note}")));
    }
    notes
}

fn rows(report: &RunReport, measurements: &SeedMeasurements) -> Vec<DistributionRow> {
    let text = report.display_text();
    let lines = measurements.lines(&text).map(|(line, command, times)| {
        let label = format!("{}: {command}", report.lines.describe(line));
        row(&label, times, seconds)
    });
    let number = |count: u64| count.to_string();
    let totals = [
        row(
            "time until first writable",
            &measurements.first_writable,
            seconds,
        ),
        row(
            "time not writable after that",
            &measurements.unwritable,
            seconds,
        ),
        row("longest outage", &measurements.longest_outage, seconds),
        row("elections", &measurements.elections, number),
        row(
            "elections without a winner",
            &measurements.undecided_elections,
            number,
        ),
    ];
    lines.chain(totals).collect()
}

/// The figures of one scenario; `None` if no seed has run.
pub(super) fn table(report: &RunReport) -> Option<DistributionTable> {
    let seeds = report.seed_runs.as_ref()?;
    let title = format!(
        "{}: simulated time in {}",
        report.source.name,
        counted(seeds.run_count, "seed")
    );
    (seeds.run_count > 0).then(|| DistributionTable {
        title,
        headings: &HEADINGS,
        rows: rows(report, &seeds.measurements),
        notes: notes(report, seeds),
    })
}

/// The [`table`] for a summary. The column `not reached` is left out if it has only zeros.
pub(super) fn blocks(report: &RunReport) -> Vec<Block> {
    let Some(table) = table(report) else {
        return Vec::new();
    };
    let (unreached, measured): (Vec<_>, Vec<_>) =
        table.rows.into_iter().partition(|row| row.bins.is_empty());
    let has_unreached = measured.iter().any(|row| row.failed > 0);
    let columns: Vec<usize> = (0..HEADINGS.len())
        .filter(|column| has_unreached || *column != 1)
        .collect();
    let headings = std::iter::once("simulated time").chain(columns.iter().map(|at| HEADINGS[*at]));
    let rows = measured.into_iter().map(|row| {
        let cells = columns.iter().map(move |at| row.cells[*at].clone());
        std::iter::once(row.label).chain(cells)
    });
    let mut blocks = vec![Table::new(headings, rows).into()];
    if !unreached.is_empty() {
        let labels = itertools::join(unreached.iter().map(|row| &row.label), "; ");
        blocks.push(Block::text(format!("No seed has a time for: {labels}")));
    }
    blocks.extend(table.notes.into_iter().map(Block::text));
    blocks
}

/// A figure is `null` if its rank is a failure.
fn figures(values: &Distribution) -> Value {
    let [min, median, p99, max] = values.figures();
    let (count, failed) = (values.count(), values.failed);
    json!({ "count": count, "failed": failed, "min": min, "median": median, "p99": p99, "max": max })
}

pub(super) fn document(report: &RunReport, seeds: &SeedRuns) -> Value {
    let (measurements, text) = (&seeds.measurements, report.display_text());
    let wait = |(line, command, times)| json!({ "line": line, "command": command, "time_us": figures(times) });
    json!({
        "waits": measurements.lines(&text).map(wait).collect::<Value>(),
        "first_writable_us": figures(&measurements.first_writable),
        "unwritable_us": figures(&measurements.unwritable),
        "longest_outage_us": figures(&measurements.longest_outage),
        "elections": figures(&measurements.elections),
        "elections_without_winner": figures(&measurements.undecided_elections),
        "outages_cut_short": measurements.open_outages,
        "seeds_not_measured": unmeasured(seeds),
    })
}
