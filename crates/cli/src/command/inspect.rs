//! `kraftsim inspect`: shows the content of the files in a metadata directory.

use clap::Args;
use disk::tree::Budget;
use files::inspect::text::Verbosity;
use files::inspect::{Document, diff, inspect, text};
use files::json;
use files::json::Secrets;
use terminal::{CommandError, Console, Exit};

use crate::output_args::{OutputArgs, OutputFormat};

const AFTER_HELP: &str = "\
Exit status: 0 everything was read and nothing is damaged, with --diff: and nothing differs; 1 damage, or a difference; 2 bad usage, \
or an input that cannot be read completely: the unread parts are listed first, and nothing can be concluded from missing data. \
docs/limits.md says how much is read at most.";

/// Arguments of `kraftsim inspect`.
#[derive(Clone, Debug, Args)]
#[command(after_help = AFTER_HELP)]
pub struct InspectArgs {
    /// A log directory, a metadata directory, a file of one, or a .tar, .tar.gz or .tar.xz of directories
    #[arg(value_name = "DIR|FILE|TAR")]
    pub path: String,
    /// Compare with another one; exit status 1 if they differ
    #[arg(long, value_name = "DIR|FILE|TAR")]
    pub diff: Option<String>,
    /// Show SCRAM keys, passwords and other secrets
    #[arg(long)]
    pub show_secrets: bool,
    /// Print one line per file, and any damage
    #[arg(long, conflicts_with_all = ["diff", "json"])]
    pub brief: bool,
    /// The output format.
    #[command(flatten)]
    pub output: OutputArgs,
}

/// Runs the command.
pub fn run(args: &InspectArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let secrets = Secrets::shown_if(args.show_secrets);
    let mut budget = Budget::default();
    let report = inspect(&args.path, &mut budget)?;
    if let Some(other) = &args.diff {
        let other = inspect(other, &mut budget)?;
        let files = diff::compare(&report, &other, secrets);
        match args.output.format() {
            OutputFormat::Json => json::print(console, &diff::document(&report, &other, &files))?,
            OutputFormat::Text => diff::print(&report, &other, &files, console)?,
        }
        let differences = files.iter().filter(|file| file.status.is_difference());
        let unreadable_count = (report.source.not_read.len() + other.source.not_read.len()) as u64;
        return Ok(
            Exit::failed_if(differences.count() as u64).max(Exit::bad_input_if(unreadable_count))
        );
    }
    let verbosity = if args.brief {
        Verbosity::Brief
    } else {
        Verbosity::Full
    };
    match args.output.format() {
        OutputFormat::Json => {
            let report = &report;
            json::print(console, &Document { report, secrets })?;
        }
        OutputFormat::Text => text::print(&report, verbosity, secrets, console)?,
    }
    Ok(Exit::failed_if(report.damaged_count() as u64)
        .max(Exit::bad_input_if(report.source.not_read.len() as u64)))
}
