//! `kraftsim inspect`: shows the content of the files in a metadata directory.

mod completeness;

use clap::Args;
use disk::tree::Budget;
use files::inspect::Document;
use files::inspect::diff::{Comparison, align_paths};
use files::inspect::text::{self, Verbosity};
use files::json::{self, Secrets};
use terminal::{CommandError, Console, Detail, Exit};

use self::completeness::inspect;
use crate::output_args::{OutputArgs, OutputFormat};

const AFTER_HELP: &str = "\
A log counts as damaged if its own folder shows that records are missing. Only `diagnose` compares the logs of several nodes.\n\n\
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
    let mut report = inspect(&args.path, &mut budget)?;
    let mut unreadable_count = report.not_read.len();
    let failure_count = if let Some(other) = &args.diff {
        let mut other = inspect(other, &mut budget)?;
        align_paths(&mut report, &mut other);
        let comparison = Comparison::new(&report, &other, secrets);
        match args.output.format() {
            OutputFormat::Json => json::print(console, &comparison.document())?,
            OutputFormat::Text => console.print(&comparison.summary(), Detail::Brief)?,
        }
        unreadable_count += other.not_read.len();
        comparison.difference_count() + comparison.damaged().len()
    } else {
        let verbosity = if args.brief {
            Verbosity::Brief
        } else {
            Verbosity::Full
        };
        match args.output.format() {
            OutputFormat::Json => json::print(
                console,
                &Document {
                    report: &report,
                    secrets,
                },
            )?,
            OutputFormat::Text => text::print(&report, verbosity, secrets, console)?,
        }
        report.damaged_count()
    };
    Ok(Exit::failed_if(failure_count as u64).max(Exit::bad_input_if(unreadable_count as u64)))
}
