//! The options for printing reports.

use clap::{Arg, ArgAction, Args};
use output::Summary;
use serde::Serialize;
use terminal::{CommandError, Console, Detail};

use crate::given_args::GivenArgs;

/// The format of the results.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OutputFormat {
    Text,
    /// One JSON document.
    Json,
}

/// The option `--json`, which every reporting command has.
#[derive(Clone, Debug, Args)]
pub struct OutputArgs {
    /// Print one JSON document instead of text
    #[arg(long)]
    json: bool,
    /// Only some commands have `--verbose`, so it is not declared here.
    #[command(flatten)]
    given: GivenArgs,
}

impl OutputArgs {
    /// The requested format.
    pub fn format(&self) -> OutputFormat {
        if self.json {
            OutputFormat::Json
        } else {
            OutputFormat::Text
        }
    }

    /// Prints a result in the requested format.
    pub(crate) fn print(
        &self,
        console: &mut Console,
        summary: &Summary,
        document: &impl Serialize,
    ) -> Result<(), CommandError> {
        if self.json {
            files::json::print(console, document)?;
        } else {
            console.print(summary, self.detail())?;
        }
        Ok(())
    }

    /// Adds the options that a file gives.
    pub(crate) fn merge(&mut self, other: &OutputArgs) {
        self.json |= other.json;
        if other.detail() == Detail::Verbose {
            self.given = other.given.clone();
        }
    }

    /// How much a summary shows.
    pub(crate) fn detail(&self) -> Detail {
        Detail::verbose_if(self.given.contains(VERBOSE))
    }
}

const VERBOSE: &str = "verbose";

/// `--verbose`, for the commands whose summary has details.
pub(crate) fn verbose_flag() -> Arg {
    Arg::new(VERBOSE)
        .long(VERBOSE)
        .short('v')
        .action(ArgAction::SetTrue)
        .help("Also print what the summary leaves out")
}
