//! Shows a scenario event by event in the terminal.

use std::path::PathBuf;

use clap::Args;
use files::json::Secrets;
use terminal::{CommandError, Console, Diagnosis, Exit};

use crate::command::rerun_args::RerunArgs;

/// Arguments of `kraftsim step`.
#[derive(Clone, Debug, Args)]
#[command(after_help = "Press ? for the keys. The file is not changed; w writes a new one.")]
pub struct StepArgs {
    /// The scenario file
    #[arg(value_name = "FILE")]
    pub file: PathBuf,
    #[command(flatten)]
    rerun: RerunArgs,
    /// Show the passwords in commands
    #[arg(long)]
    show_secrets: bool,
}

/// Runs the command.
pub fn run(args: &StepArgs, console: &mut Console) -> Result<Exit, CommandError> {
    let secrets = Secrets::shown_if(args.show_secrets);
    let rerun = &args.rerun;
    if rerun.jars().is_some() {
        let message = "step goes back to copies of the cluster, and a real node cannot be copied";
        let advice = "`kraftsim run --report FILE` shows every event of a run on jars";
        return Err(Diagnosis::new(message).advice(advice).into());
    }
    let (source, _) = rerun.apply(files::scenarios::find_one(&args.file)?)?;
    crate::tui::run(&source, secrets, console)
}
