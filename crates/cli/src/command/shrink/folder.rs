//! `kraftsim shrink FOLDER`: shrinks each failing scenario, and prints a table.

use std::path::Path;
use std::time::Instant;

use campaign::jobs::Jobs;
use engine::describe::counted;
use files::scenarios;
use output::{Block, Summary, Table, Tone};
use serde::Serialize;
use terminal::{CommandError, Console, Exit, catch_interrupt};

use super::result::shrink;
use crate::command::rerun_args::RerunArgs;
use crate::output_args::OutputArgs;
use crate::printing::reject;
use crate::problems::impact;

#[derive(Serialize)]
struct Row {
    file: String,
    violation: Option<&'static str>,
    known_bugs: Vec<&'static str>,
    commands_before: usize,
    commands: usize,
    seconds: f64,
    expectation: Option<String>,
    result: &'static str,
}

pub(super) fn shrink_folder(
    folder: &Path,
    rerun: &RerunArgs,
    jobs: &Jobs,
    max_events: u64,
    output: &OutputArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let sources = scenarios::find(&[folder.to_owned()])?;
    let (total, mut rows) = (sources.len(), Vec::new());
    for source in sources {
        let (source, lines) = &rerun.apply(source)?;
        let started_at = Instant::now();
        let shrunk = match catch_interrupt(|| shrink(source, lines, &[], jobs, max_events)) {
            Some(Err(problem)) => return reject(console, &problem),
            _ if jobs.interrupted() => break,
            Some(Ok(Some(shrunk))) => shrunk,
            _ => continue,
        };
        let seconds = started_at.elapsed().as_secs_f64();
        rows.push(Row {
            file: source.name.clone(),
            violation: shrunk.violation.map(|entry| entry.violation.id),
            known_bugs: shrunk.bugs,
            commands_before: shrunk.commands_before,
            commands: shrunk.commands,
            seconds,
            expectation: shrunk.expectation,
            result: shrunk.judgement.result().name(),
        });
    }
    output.print(console, &summary(&rows, total, jobs.interrupted()), &rows)?;
    Ok(Exit::interrupted_if(jobs.interrupted()))
}

fn summary(rows: &[Row], total: usize, interrupted: bool) -> Summary {
    let mut rows: Vec<&Row> = rows.iter().collect();
    rows.sort_by_key(|row| std::cmp::Reverse(row.violation.map(|id| impact(id).0)));
    let cells = rows.iter().map(|row| {
        let failure = row.violation.map_or("a line fails", |id| impact(id).1);
        let names: String = row
            .known_bugs
            .iter()
            .flat_map(|name| [" (", name, ")"])
            .collect();
        [
            row.file.clone(),
            format!("{} to {}", row.commands_before, row.commands),
            format!("{failure}{names}"),
        ]
    });
    let label = match rows.len() {
        _ if interrupted => "interrupted",
        0 => "nothing to shrink",
        _ => "shrunk",
    };
    let text = format!(
        "a violation or a false expectation was found in {} of {}",
        rows.len(),
        counted(total as u64, "scenario")
    );
    let next = rows.first().map(|_| {
        Block::step(
            "next",
            "Give one file to see its cause and its shorter scenario.",
        )
    });
    Summary::new(Tone::Warning, label, text)
        .with_all(next)
        .with(Table::new(["scenario", "commands", "failure"], cells))
}
