//! `kraftsim shrink FOLDER`: shrinks each failing scenario, and prints a table.

use std::path::Path;
use std::time::Instant;

use campaign::jobs::Jobs;
use engine::describe::escape_unprintable;
use files::scenarios;
use serde::Serialize;
use terminal::{CommandError, Console, Exit};

use super::result::shrink;
use crate::command::rerun_args::RerunArgs;
use crate::output::reject;
use crate::output_args::OutputFormat;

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
    (jobs, max_events): (&Jobs, u64),
    format: OutputFormat,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let sources = scenarios::find(&[folder.to_owned()])?;
    let mut rows = Vec::new();
    for source in sources {
        let source = &rerun.apply(source)?;
        let started_at = Instant::now();
        let shrunk = match shrink(source, &[], jobs, max_events) {
            Ok(shrunk) => shrunk,
            Err(problem) => return reject(console, &problem),
        };
        if jobs.interrupted() {
            return Ok(Exit::Interrupted);
        }
        let Some(shrunk) = shrunk else {
            continue;
        };
        let seconds = started_at.elapsed().as_secs_f64();
        rows.push(Row {
            file: source.name.clone(),
            violation: shrunk.invariant,
            known_bugs: shrunk.bugs,
            commands_before: shrunk.commands_before,
            commands: shrunk.commands,
            seconds,
            expectation: shrunk.expectation,
            result: shrunk.judgement.result().name(),
        });
        if format == OutputFormat::Text {
            let (commands_before, commands) = (shrunk.commands_before, shrunk.commands);
            writeln!(
                console.out,
                "{commands_before:>3} commands became {commands:>2} in {seconds:>4.1} s  {:<8} {}",
                shrunk.invariant.unwrap_or("expect"),
                escape_unprintable(&source.name)
            )?;
        }
    }
    if format == OutputFormat::Json {
        files::json::print(console, &rows)?;
    }
    Ok(Exit::SUCCESS)
}
