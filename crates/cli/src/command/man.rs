//! `kraftsim man`: prints the manual page.

use clap::Args;
use terminal::{CommandError, Console, Exit};

/// Arguments of `kraftsim man`.
#[derive(Clone, Debug, Args)]
pub struct ManArgs {
    /// A subcommand; without one the page of kraftsim itself
    pub subcommand: Option<String>,
}

/// Prints the manual page in roff format.
pub fn run(
    args: &ManArgs,
    mut root: clap::Command,
    console: &mut Console,
) -> Result<Exit, CommandError> {
    root.build();
    let command = match &args.subcommand {
        None => root,
        Some(name) => subcommand(&root, name)?,
    };
    clap_mangen::Man::new(command).render(&mut *console.out)?;
    Ok(Exit::Success)
}

fn subcommand(root: &clap::Command, name: &str) -> Result<clap::Command, terminal::Diagnosis> {
    root.find_subcommand(name).cloned().ok_or_else(|| {
        let names = root.get_subcommands().map(clap::Command::get_name);
        terminal::Diagnosis::new("there is no such subcommand")
            .expected(itertools::join(names, ", "))
            .found(name.to_owned())
    })
}
