//! The options for printing reports.

use clap::{Arg, ArgAction, ArgMatches, Args, Command, FromArgMatches};
use terminal::Detail;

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
    #[command(flatten)]
    verbose: Verbose,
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

    /// Adds the options that a file gives.
    pub(crate) fn merge(&mut self, other: &OutputArgs) {
        self.json |= other.json;
        if other.detail() == Detail::Verbose {
            self.verbose = other.verbose;
        }
    }

    /// How much a summary shows.
    pub(crate) fn detail(&self) -> Detail {
        self.verbose.0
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

/// The value of `--verbose`. It declares no flag, because only some commands have one.
#[derive(Clone, Copy, Debug)]
struct Verbose(Detail);

impl FromArgMatches for Verbose {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_set = matches!(matches.try_get_one(VERBOSE), Ok(Some(true)));
        Ok(Verbose(Detail::verbose_if(is_set)))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|value| *self = value)
    }
}

impl Args for Verbose {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}
