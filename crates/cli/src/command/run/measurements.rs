//! Summarizes the simulated times of `run --seeds`, as text, as JSON, and for the HTML report.

use std::io;

use engine::describe::{counted, escape_unprintable};
use serde::Serialize;
use terminal::Console;
use terminal::console::Tone;
use viewer::{Bin, DistributionRow, DistributionTable};

use super::distribution::Distribution;
use super::report::{RunReport, SeedRuns};
use crate::output::print_line;

const MAX_BINS: u64 = 30;
const HEADINGS: [&str; 6] = ["count", "failed", "min", "median", "p99", "max"];

/// The number of seeds in which a command could not be executed. They have no measurements.
fn unmeasured(seeds: &SeedRuns) -> u64 {
    seeds.run_count - seeds.measurements.elections.count()
}

/// Rounds up to milliseconds, so that only an instant shows as zero.
fn seconds(micros: u64) -> String {
    let millis = micros.div_ceil(1000);
    format!("{}.{:03}s", millis / 1000, millis % 1000)
}

fn row(label: String, values: &Distribution, format: fn(u64) -> String) -> DistributionRow {
    let counts = [values.count(), values.failed].map(|count| count.to_string());
    let figures = values.figures();
    let figures = figures.map(|figure| figure.map_or_else(|| "failed".to_owned(), format));
    let bins = values.histogram(MAX_BINS).into_iter();
    let bins = bins.map(|(low, high, count)| Bin::new(format(low), format(high), count));
    let cells = counts.into_iter().chain(figures).collect();
    DistributionRow::new(label, cells, bins.collect(), values.failed)
}

/// What a reader must know before trusting the figures.
fn notes(seeds: &SeedRuns) -> Vec<String> {
    let measurements = &seeds.measurements;
    let mut times = measurements
        .waits
        .values()
        .chain([&measurements.first_writable]);
    let mut notes = Vec::new();
    if times.any(|times| times.failed > 0) {
        notes.push("failed: a wait failed or timed out, or the quorum did not become writable; this ranks above all times".to_owned());
    }
    let unmeasured = unmeasured(seeds);
    for (count, note) in [
        (
            seeds.failed.len() as u64 - unmeasured,
            "failed or hit a known bug; the figures include all their lines, also those after the failure",
        ),
        (
            unmeasured,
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

/// The figures of one scenario; `None` if no seed has run.
pub(super) fn table(report: &RunReport) -> Option<DistributionTable> {
    let seeds = report.seed_runs.as_ref()?;
    let (measurements, text) = (&seeds.measurements, report.display_text());
    let lines = measurements.lines(&text).map(|(line, command, times)| {
        let label = format!("line {line}: {}", escape_unprintable(command));
        row(label, times, seconds)
    });
    let number: fn(u64) -> String = |count| count.to_string();
    let totals = [
        (
            "time until first writable",
            &measurements.first_writable,
            seconds as _,
        ),
        (
            "time not writable after that",
            &measurements.unwritable,
            seconds as _,
        ),
        ("elections", &measurements.elections, number),
        (
            "elections without a winner",
            &measurements.undecided_elections,
            number,
        ),
    ];
    let totals = totals.map(|(label, values, format)| row(label.to_owned(), values, format));
    let title = format!(
        "{}: simulated time in {}",
        escape_unprintable(&report.source.name),
        counted(seeds.run_count, "seed")
    );
    let rows = lines.chain(totals).collect();
    (seeds.run_count > 0).then(|| DistributionTable::new(title, &HEADINGS, rows, notes(seeds)))
}

pub(super) fn print(console: &mut Console, report: &RunReport) -> io::Result<()> {
    let Some(table) = table(report) else {
        return Ok(());
    };
    let headings = HEADINGS.map(str::to_owned);
    let rows = table.rows.iter().map(|row| (&*row.label, &row.cells[..]));
    let rows: Vec<_> = std::iter::once(("", &headings[..])).chain(rows).collect();
    let width = |column: usize| rows.iter().map(|(_, cells)| cells[column].len()).max();
    let widths = (0..HEADINGS.len()).filter_map(width).collect::<Vec<_>>();
    print_line(console, Tone::Strong, &table.title)?;
    // The label comes last, because a command can be as long as the screen is wide.
    for (label, cells) in rows {
        let cells = cells.iter().zip(&widths);
        let cells = cells
            .map(|(cell, width)| format!("{cell:>width$}"))
            .collect::<Vec<_>>();
        let line = format!("  {}  {label}", cells.join("  "));
        writeln!(console.out, "{}", line.trim_end())?;
    }
    let mut notes = table.notes.iter();
    notes.try_for_each(|note| print_line(console, Tone::Warning, &format!("  {note}")))
}

/// A figure is `null` if its rank is a failure.
#[derive(Serialize)]
struct Figures {
    count: u64,
    failed: u64,
    min: Option<u64>,
    median: Option<u64>,
    p99: Option<u64>,
    max: Option<u64>,
}

impl From<&Distribution> for Figures {
    fn from(values: &Distribution) -> Self {
        let [min, median, p99, max] = values.figures();
        Figures {
            count: values.count(),
            failed: values.failed,
            min,
            median,
            p99,
            max,
        }
    }
}

#[derive(Serialize)]
struct Wait {
    line: usize,
    command: String,
    time_us: Figures,
}

#[derive(Serialize)]
pub(super) struct Document {
    waits: Vec<Wait>,
    first_writable_us: Figures,
    unwritable_us: Figures,
    elections: Figures,
    elections_without_winner: Figures,
    outages_cut_short: u64,
    seeds_not_measured: u64,
}

pub(super) fn document(report: &RunReport, seeds: &SeedRuns) -> Document {
    let (measurements, text) = (&seeds.measurements, report.display_text());
    let waits = measurements
        .lines(&text)
        .map(|(line, command, times)| Wait {
            line,
            command: command.to_owned(),
            time_us: times.into(),
        });
    Document {
        waits: waits.collect(),
        first_writable_us: (&measurements.first_writable).into(),
        unwritable_us: (&measurements.unwritable).into(),
        elections: (&measurements.elections).into(),
        elections_without_winner: (&measurements.undecided_elections).into(),
        outages_cut_short: measurements.open_outages,
        seeds_not_measured: unmeasured(seeds),
    }
}
