//! Shows a scenario event by event in the terminal.

use std::path::PathBuf;

use clap::Args;
use files::json::Secrets;
use terminal::{CommandError, Console, Exit};

use crate::command::rerun_args::RerunArgs;

/// Arguments of `kraftsim step`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "Press ? for the keys. The file is not changed; w writes a new one.")]
#[command(args = RerunArgs::flags())]
#[command(arg = crate::secrets_arg::flag("Show the passwords in commands"))]
pub struct StepArgs {
    /// The scenario file
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
}

/// Runs the command.
pub fn run(args: &StepArgs, console: &mut Console) -> Result<Exit, CommandError> {
    run_with(args, Secrets::Redacted, &RerunArgs::default(), console)
}

pub(crate) fn run_with(
    args: &StepArgs,
    secrets: Secrets,
    rerun: &RerunArgs,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    let (source, _) = rerun.apply(files::scenarios::find_one(&args.file)?)?;
    tui::run(&source, secrets, console)
}
