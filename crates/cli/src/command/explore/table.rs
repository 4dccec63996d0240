//! `explore --table`: runs one campaign for each combination of release, quorum size, quorum kind and fault situation.

use std::collections::BTreeMap;
use std::io;
use std::time::{Duration, Instant};

use campaign::{Campaign, ResultCounts, Runner, Seeds, StopReason, Summary};
use engine::describe::counted;
use engine::judge::{KnownBugsHit, RunResult, describe_stored_causes};
use files::json;
use releases::Release;
use search::explore::{QuorumKind, Selection, Situation};
use serde::Serialize;
use terminal::console::Tone;
use terminal::{CommandError, Console, Exit};

use super::arguments::ExploreArgs;
use super::document::seeds_by_invariant;
use super::release_set::ReleaseSet;
use super::render;
use crate::accept::{KnownBugDocument, known_bugs_document};
use crate::output::{join, print_line};
use crate::output_args::OutputFormat;

const DEFAULT_VOTER_COUNTS: [u64; 2] = [3, 5];
const MAX_FAILURES_PER_CELL: usize = 3;

struct Cell {
    releases: ReleaseSet,
    voters: u64,
    quorum: QuorumKind,
    situation: Situation,
    selection: Selection,
    campaign: Campaign,
}

struct Row {
    cell: Cell,
    summary: Summary,
    stop_reason: StopReason,
    elapsed: Duration,
}

pub(super) fn run(
    args: &ExploreArgs,
    mut runner: Runner,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let cells = cells(args)?;
    let progress = render::progress(&runner, args.seeds.count() * cells.len() as u64);
    let started_at = Instant::now();
    let mut rows: Vec<Row> = Vec::new();
    if args.output.format() == OutputFormat::Text {
        print_heading(console)?;
    }
    let planned_cells = cells.len();
    for cell in cells {
        if !rows.is_empty() && runner.is_time_up() {
            break;
        }
        // A bug or a rule that has changed a run needs no further control.
        let is_open = |id: &str| {
            rows.iter()
                .all(|row| row.summary.without_effect.iter().any(|other| other == id))
        };
        runner.controls = args.controls(&cell.releases.0, &cell.selection)?;
        runner.controls.retain(|control| is_open(control.id()));
        let started_at = Instant::now();
        let (summary, stop_reason) = runner.run(&cell.campaign, &[args.seeds], |result, so_far| {
            render::advance(&progress, result, so_far);
        });
        let row = Row {
            cell,
            summary,
            stop_reason,
            elapsed: started_at.elapsed(),
        };
        if args.output.format() == OutputFormat::Text && row.summary.seed_count() > 0 {
            progress.suspend(|| print_row(console, args, &row))?;
        }
        rows.push(row);
        if stop_reason == StopReason::Interrupted {
            break;
        }
    }
    progress.finish_and_clear();
    let total = Total::new(&rows, planned_cells, started_at.elapsed());
    match args.output.format() {
        OutputFormat::Json => json::print(console, &document(args, &rows, &total))?,
        OutputFormat::Text => {
            total.print(console)?;
            for line in crate::accept::known_bug_lines(&known_bugs(args, &rows)) {
                writeln!(console.out, "{line}")?;
            }
            let unused = rows
                .last()
                .map_or(&[][..], |row| &row.summary.without_effect);
            crate::command::outcomes::print_unused(console, unused)?;
        }
    }
    Ok(Exit::failed_if(total.failed).max(Exit::interrupted_if(total.interrupted)))
}

fn known_bugs(args: &ExploreArgs, rows: &[Row]) -> KnownBugsHit {
    let mut bugs = KnownBugsHit::default();
    for row in rows {
        bugs.merge(&args.known_bugs(&row.summary));
    }
    bugs
}

fn cells(args: &ExploreArgs) -> Result<Vec<Cell>, CommandError> {
    let sets = match args.kafka.as_slice() {
        [] => ReleaseSet::table_defaults(),
        selected => selected.to_vec(),
    };
    let voters = args
        .voters
        .map_or(DEFAULT_VOTER_COUNTS.to_vec(), |count| vec![count]);
    let quorums = args
        .quorum
        .map_or(QuorumKind::ALL.to_vec(), |kind| vec![kind]);
    let situations = match args.situations.as_slice() {
        [] => Situation::ALL.to_vec(),
        selected => selected.to_vec(),
    };
    let mut cells = Vec::new();
    for releases in sets {
        for &voters in &voters {
            for &quorum in &quorums {
                for situation in &situations {
                    let selection = Selection {
                        situations: vec![*situation],
                        voters: Some(voters),
                        quorum: Some(quorum),
                    };
                    cells.push(Cell {
                        releases: releases.clone(),
                        voters,
                        quorum,
                        situation: *situation,
                        campaign: args.campaign(&releases.0, &selection)?,
                        selection,
                    });
                }
            }
        }
    }
    Ok(cells)
}

struct Total {
    cell_count: usize,
    /// Includes the cells that were skipped after Ctrl-C or the time limit (`--for`).
    planned_cells: usize,
    seed_count: u64,
    results: ResultCounts,
    /// The seeds that give the exit status 1.
    failed: u64,
    events: u64,
    simulated_us: u64,
    elapsed: Duration,
    interrupted: bool,
}

impl Total {
    fn new(rows: &[Row], planned_cells: usize, elapsed: Duration) -> Self {
        let sum = |field: fn(&Summary) -> u64| rows.iter().map(|row| field(&row.summary)).sum();
        let mut results = ResultCounts::default();
        for row in rows {
            results.merge(row.summary.results);
        }
        Total {
            results,
            cell_count: rows.len(),
            planned_cells,
            seed_count: sum(Summary::seed_count),
            failed: sum(|summary| summary.failed),
            events: sum(|summary| summary.events),
            simulated_us: sum(|summary| summary.simulated_us),
            elapsed,
            interrupted: rows
                .iter()
                .any(|row| row.stop_reason == StopReason::Interrupted),
        }
    }

    fn print(&self, console: &mut Console) -> io::Result<()> {
        let (tone, mut text) = match self.results.worst() {
            None => (Tone::Strong, "nothing was checked".to_owned()),
            Some(RunResult::Passed) => (Tone::Good, "all passed".to_owned()),
            Some(_) => {
                let tone = if self.failed > 0 {
                    Tone::Bad
                } else {
                    Tone::Warning
                };
                (tone, render::describe_counts(self.results, self.failed))
            }
        };
        if self.interrupted {
            text = format!("interrupted; of the seeds that ran, {text}");
        }
        let verdict = console.paint(tone, &text);
        let cells = match self.planned_cells - self.cell_count {
            0 => counted(self.cell_count as u64, "cell"),
            _ => format!(
                "{} of {}",
                self.cell_count,
                counted(self.planned_cells as u64, "cell")
            ),
        };
        writeln!(
            console.out,
            "\n{cells}, {}: {verdict}; {}, {}, {}",
            counted(self.seed_count, "seed"),
            counted(self.events, "event"),
            counted(self.simulated_us / 3_600_000_000, "simulated hour"),
            format_seconds(self.elapsed)
        )
    }
}

fn print_heading(console: &mut Console) -> io::Result<()> {
    let heading = format!(
        "{:<12} {:>6} {:<8} {:<21} {:>7} {:>10} {:>7} {:>12} {:>9}",
        "kafka", "voters", "quorum", "situation", "seeds", "known bug", "failed", "events", "time"
    );
    print_line(console, Tone::Strong, &heading)
}

fn print_row(console: &mut Console, args: &ExploreArgs, row: &Row) -> io::Result<()> {
    let (cell, summary, elapsed) = (&row.cell, &row.summary, row.elapsed);
    let failed = format!(
        "{:>10} {:>7}",
        summary.results.known_bug, summary.results.failed
    );
    let failed = if summary.failed == 0 {
        failed
    } else {
        console.paint(Tone::Bad, &failed)
    };
    writeln!(
        console.out,
        "{:<12} {:>6} {:<8} {:<21} {:>7} {failed} {:>12} {:>9}",
        cell.releases.to_string(),
        cell.voters,
        cell.quorum.name(),
        cell.situation.name(),
        summary.seed_count(),
        summary.events,
        format_seconds(elapsed)
    )?;
    for result in summary.failures.iter().take(MAX_FAILURES_PER_CELL) {
        let ids = result.violations.iter().map(|violation| {
            let causes = describe_stored_causes(violation.exit.as_deref(), &violation.known_bugs);
            format!("{} ({causes})", violation.id)
        });
        writeln!(
            console.out,
            "    {}: {}",
            join(ids, ", "),
            args.repeat_command_on(&cell.releases.to_string(), &cell.selection, result.seed)
        )?;
    }
    if let more @ 1.. = summary.failed.saturating_sub(MAX_FAILURES_PER_CELL as u64) {
        writeln!(console.out, "    and {more} more")?;
    }
    console.out.flush()
}

fn format_seconds(elapsed: Duration) -> String {
    format!("{}.{} s", elapsed.as_secs(), elapsed.subsec_millis() / 100)
}

#[derive(Serialize)]
struct FailedSeed<'a> {
    seed: u64,
    result: &'static str,
    violations: Vec<&'a str>,
    command: String,
}

#[derive(Serialize)]
struct CellDocument<'a> {
    kafka: Vec<&'static str>,
    voters: u64,
    quorum: &'static str,
    situation: &'static str,
    ran: u64,
    result: Option<&'static str>,
    results: ResultCounts,
    failed: u64,
    violations: BTreeMap<&'a str, u64>,
    events: u64,
    simulated_us: u64,
    hash: String,
    took_ms: u64,
    failures: Vec<FailedSeed<'a>>,
}

#[derive(Serialize)]
struct Document<'a> {
    profile: String,
    seeds: Seeds,
    cells: Vec<CellDocument<'a>>,
    ran: u64,
    result: Option<&'static str>,
    results: ResultCounts,
    failed: u64,
    events: u64,
    simulated_us: u64,
    took_ms: u64,
    interrupted: bool,
    known_bugs_hit: Vec<KnownBugDocument>,
}

fn document(args: &ExploreArgs, rows: &[Row], total: &Total) -> impl Serialize {
    let cells = rows.iter().map(|row| {
        let (cell, summary, elapsed) = (&row.cell, &row.summary, row.elapsed);
        let failing = summary.failures.iter().map(|result| {
            let ids = result.violations.iter().map(|record| record.id.as_str());
            let command =
                args.repeat_command_on(&cell.releases.to_string(), &cell.selection, result.seed);
            FailedSeed {
                seed: result.seed,
                result: result.result().name(),
                violations: ids.collect(),
                command,
            }
        });
        CellDocument {
            kafka: cell.releases.0.iter().copied().map(Release::name).collect(),
            voters: cell.voters,
            quorum: cell.quorum.name(),
            situation: cell.situation.name(),
            ran: summary.seed_count(),
            result: summary.result().map(RunResult::name),
            results: summary.results,
            failed: summary.failed,
            violations: seeds_by_invariant(summary),
            events: summary.events,
            simulated_us: summary.simulated_us,
            hash: format!("{:016x}", summary.hash()),
            took_ms: elapsed.as_millis() as u64,
            failures: failing.collect(),
        }
    });
    Document {
        profile: args.profile.name().to_owned(),
        seeds: args.seeds,
        cells: cells.collect(),
        ran: total.seed_count,
        result: total.results.worst().map(RunResult::name),
        results: total.results,
        failed: total.failed,
        events: total.events,
        simulated_us: total.simulated_us,
        took_ms: total.elapsed.as_millis() as u64,
        interrupted: total.interrupted,
        known_bugs_hit: known_bugs_document(&known_bugs(args, rows)),
    }
}
