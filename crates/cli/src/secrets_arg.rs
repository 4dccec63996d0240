//! `--show-secrets` as a standalone flag. Adding a field to a released argument struct would break callers' struct literals.

use clap::{Arg, ArgAction, ArgMatches};
use files::json::Secrets;

const ID: &str = "show_secrets";

pub(crate) fn flag(help: &'static str) -> Arg {
    Arg::new(ID)
        .long("show-secrets")
        .action(ArgAction::SetTrue)
        .help(help)
}

/// [`Secrets::Shown`] if the command line has `--show-secrets`, else [`Secrets::Redacted`].
pub(crate) fn requested(matches: &ArgMatches) -> Secrets {
    let value = matches
        .subcommand()
        .and_then(|(_, args)| args.try_get_one::<bool>(ID).ok()?);
    Secrets::shown_if(value == Some(&true))
}
