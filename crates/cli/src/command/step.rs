//! Shows a scenario event by event in the terminal.

use std::path::PathBuf;

use clap::Args;
use terminal::{CommandError, Console, Exit};

/// Arguments of `kraftsim step`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "Press ? for the keys. The file is not changed; w writes a new one.")]
pub struct StepArgs {
    /// The scenario file
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
}

/// Runs the command.
pub fn run(args: &StepArgs, console: &mut Console) -> Result<Exit, CommandError> {
    tui::run(&args.file, console)
}
