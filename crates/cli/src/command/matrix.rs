//! Shows which records an activation writes, for each formatter and each server.

mod cell;
mod cells;
mod document;
mod prepared;
mod report;
mod table;

use std::path::PathBuf;

use campaign::jobs::{Jobs, MAX_JOBS};
use clap::Args;

use self::cells::Matrix;
use crate::output_args::{OutputArgs, OutputForm};
use terminal::{CommandError, Console, Exit};

/// Arguments of `kraftsim matrix`.
#[derive(Clone, Debug, Args)]
pub struct MatrixArgs {
    /// Print comma separated values instead of text
    #[arg(long, conflicts_with = "json")]
    pub csv: bool,
    /// Write the matrix as an interactive page, too: each cell opens its run
    #[arg(long, value_name = "FILE")]
    pub report: Option<PathBuf>,
    /// How many cases run at once; as many as there are processors, unless given
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u16).range(1..=MAX_JOBS))]
    pub jobs: Option<u16>,
    /// How it is printed.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub fn run(args: &MatrixArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let (jobs, typed) = (Jobs::uninterrupted(args.jobs)?, &console.typed);
    let matrix = jobs.install(Matrix::compute);
    if let Some(path) = &args.report {
        jobs.install(|| report::save(path, &matrix, typed))?;
    }
    match args.output.form() {
        _ if args.csv => table::csv(&matrix, console.out)?,
        OutputForm::Json => files::json::print(console, &document::document(&matrix))?,
        OutputForm::Text => table::print(console, &matrix)?,
    }
    Ok(Exit::Held)
}
