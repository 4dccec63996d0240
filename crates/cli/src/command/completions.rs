//! Completion scripts for shells.

use clap::Args;
use clap_complete::Shell;
use terminal::{CommandError, Console, Exit};

/// Arguments of `kraftsim completions`.
#[derive(Clone, Debug, Args)]
pub struct CompletionsArgs {
    /// The shell to generate the script for
    pub shell: Shell,
}

/// Prints the completion script for `root`, the top-level clap command.
pub fn run(
    args: &CompletionsArgs,
    root: &mut clap::Command,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    // The generator panics if a write fails, so it first writes to memory.
    let mut script = Vec::new();
    clap_complete::generate(args.shell, root, "kraftsim", &mut script);
    console.out.write_all(&script)?;
    Ok(Exit::Success)
}
