//! `explore --table`: runs one campaign for each combination of release, quorum size, quorum kind and fault situation.

use std::collections::BTreeMap;
use std::time::{Duration, Instant};

use campaign::{Campaign, Runner, StopReason, Summary};
use engine::describe::counted;
use engine::judge::Batch;
use itertools::iproduct;
use output::{Block, Table};
use search::explore::{QuorumKind, Situation};
use serde_json::{Value, json};
use terminal::{CommandError, Console, Exit};

use super::arguments::ExploreArgs;
use super::document::seeds_by_invariant;
use super::release_set::ReleaseSet;
use super::render;
use super::verdict::{Entry, Failure, accepted_blocks, failure_blocks};
use crate::command::outcomes::describe_unused;
use crate::printing::{release_names, strings};
use crate::verdict::{CommandOutcome, headline};

const DEFAULT_VOTER_COUNTS: [u64; 2] = [3, 5];

struct Cell {
    voters: u64,
    quorum: QuorumKind,
    situation: Situation,
    /// The options that run this cell alone.
    args: ExploreArgs,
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
        runner.controls = cell.args.controls()?;
        runner.controls.retain(|control| is_open(control.id));
        let started_at = Instant::now();
        let (summary, stop_reason) = runner.run(&cell.campaign, &[args.seeds], |result, so_far| {
            render::advance(&progress, result, so_far);
        });
        rows.push(Row {
            cell,
            summary,
            stop_reason,
            elapsed: started_at.elapsed(),
        });
        if stop_reason == StopReason::Interrupted {
            break;
        }
    }
    progress.finish_and_clear();
    let (elapsed, total) = (started_at.elapsed(), Total::new(args, &rows, planned_cells));
    let answer = answer(args, &rows, &total);
    let verdict = CommandOutcome::new("explore", &total.batch, &answer).accepting(&args.accept);
    args.output
        .give(console, &verdict, || document(args, &rows, &total, elapsed))
}

fn selected_or<T: Clone>(selected: &[T], default: &[T]) -> Vec<T> {
    if selected.is_empty() {
        default
    } else {
        selected
    }
    .to_vec()
}

fn cells(args: &ExploreArgs) -> Result<Vec<Cell>, CommandError> {
    let sets = selected_or(&args.kafka, &ReleaseSet::table_defaults());
    let voters = selected_or(args.voters.as_slice(), &DEFAULT_VOTER_COUNTS);
    let quorums = selected_or(args.quorum.as_slice(), &QuorumKind::ALL);
    let situations = selected_or(&args.situations, &Situation::ALL);
    let mut cells = Vec::new();
    for (releases, voters, quorum, situation) in iproduct!(sets, voters, quorums, situations) {
        let args = ExploreArgs {
            kafka: vec![releases],
            situations: vec![situation],
            voters: Some(voters),
            quorum: Some(quorum),
            ..args.clone()
        };
        cells.push(Cell {
            campaign: args.campaign()?,
            voters,
            quorum,
            situation,
            args,
        });
    }
    Ok(cells)
}

struct Total {
    /// Includes the cells that were skipped after Ctrl-C or the time limit (`--for`).
    planned_cells: usize,
    seed_count: u64,
    batch: Batch,
    /// The seeds that give the exit status 1.
    failed: u64,
}

fn sum(rows: &[Row], field: fn(&Summary) -> u64) -> u64 {
    rows.iter().map(|row| field(&row.summary)).sum()
}

impl Total {
    fn new(args: &ExploreArgs, rows: &[Row], planned_cells: usize) -> Self {
        let mut batch = Batch::default();
        for row in rows {
            // The last cell knows which changes have had no effect in any cell.
            batch.doubts.clear();
            batch.merge(args.batch(&row.summary, row.stop_reason));
        }
        batch.is_incomplete |= rows.len() < planned_cells;
        Total {
            batch,
            planned_cells,
            seed_count: sum(rows, Summary::seed_count),
            failed: sum(rows, |summary| summary.failed),
        }
    }
}

fn answer(args: &ExploreArgs, rows: &[Row], total: &Total) -> output::Summary {
    let (seeds, planned) = (
        counted(total.seed_count, "seed"),
        counted(total.planned_cells as u64, "cell"),
    );
    let cells = if rows.len() == total.planned_cells {
        planned
    } else {
        format!("{} of {planned}", rows.len())
    };
    let mut parts = vec![match total.failed {
        _ if total.seed_count == 0 => "nothing was checked".to_owned(),
        0 if total.batch.results().known_bug > 0 => format!("no new failure in {seeds} of {cells}"),
        0 => format!("no failure in {seeds} of {cells}"),
        failed => format!("{failed} of {seeds} failed in {cells}"),
    }];
    parts.extend(
        rows.last()
            .and_then(|row| describe_unused(&row.summary.without_effect)),
    );
    let (problems, named) = failure_blocks(failures(args, rows), |_| false, false, |_| {});
    let mut bugs = BTreeMap::new();
    for Row { cell, summary, .. } in rows {
        for (name, count) in summary.excused.iter() {
            let first = (0, cell.args.repeat_command(count.first_seed));
            bugs.entry(name).or_insert(first).0 += count.times;
        }
    }
    let bugs = bugs
        .into_iter()
        .filter(|(name, _)| !named.contains(name))
        .map(|(name, (seeds, command))| Entry::of_bug("accepted bug", name, seeds, command));
    let ran = rows.iter().filter(|row| row.summary.seed_count() > 0);
    let cells = ran.map(|Row { cell, summary, .. }| {
        let setup = [cell.args.kafka_argument(), cell.voters.to_string()];
        let kinds = [cell.quorum.name(), cell.situation.name()].map(str::to_owned);
        let results = summary.results;
        let counts = [summary.seed_count(), results.known_bug, results.failed];
        setup.into_iter().chain(kinds).chain(strings(counts))
    });
    headline(&total.batch, parts.join("; "))
        .with_all(problems)
        .with_all(accepted_blocks(bugs.collect(), total.failed))
        .with(Table::new(
            [
                "kafka",
                "voters",
                "quorum",
                "situation",
                "seeds",
                "known bug",
                "failed",
            ],
            cells,
        ))
        .with_all(args.acceptance_steps(&total.batch))
}

/// The failures of all cells. Each has the command of the first cell that shows it.
fn failures(args: &ExploreArgs, rows: &[Row]) -> Vec<Failure> {
    let mut failures = BTreeMap::new();
    for Row { cell, summary, .. } in rows {
        for group in summary.groups() {
            let first = &group.failures[0].violation;
            let (causes, symptom) = (&first.known_bugs, (&first.id, &first.symptom, &first.exit));
            let repeat = Block::command("repeat", cell.args.repeat_command(group.worst.earliest));
            failures
                .entry((causes, causes.is_empty().then_some(symptom)))
                .and_modify(|failure: &mut Failure| failure.seeds += group.seeds)
                .or_insert_with(|| Failure::of_group((args, summary), &group, vec![repeat]));
        }
    }
    failures.into_values().collect()
}

fn document(args: &ExploreArgs, rows: &[Row], total: &Total, elapsed: Duration) -> Value {
    let cells = rows.iter().map(|row| {
        let Row { cell, summary, .. } = row;
        let failing = summary.failures.iter().map(|result| {
            let ids = result.violations.iter().map(|record| record.id.as_str());
            json!({
                "seed": result.seed,
                "result": result.result(),
                "violations": ids.collect::<Value>(),
                "command": cell.args.repeat_command( result.seed),
            })
        });
        json!({
            "kafka": release_names(&cell.args.kafka_releases()),
            "voters": cell.voters,
            "quorum": cell.quorum.name(),
            "situation": cell.situation.name(),
            "ran": summary.seed_count(),
            "result": summary.result(),
            "results": summary.results,
            "failed": summary.failed,
            "violations": seeds_by_invariant(summary),
            "events": summary.events,
            "simulated_us": summary.simulated_us,
            "hash": format!("{:016x}", summary.hash()),
            "took_ms": row.elapsed.as_millis() as u64,
            "failures": failing.collect::<Value>(),
        })
    });
    json!({
        "profile": args.profile.name(),
        "seeds": args.seeds,
        "cells": cells.collect::<Value>(),
        "ran": total.seed_count,
        "failed": total.failed,
        "events": sum(rows, |summary| summary.events),
        "simulated_us": sum(rows, |summary| summary.simulated_us),
        "took_ms": elapsed.as_millis() as u64,
        "interrupted": rows.iter().any(|row| row.stop_reason == StopReason::Interrupted),
    })
}
