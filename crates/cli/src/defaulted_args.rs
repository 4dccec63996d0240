//! Detects which options the user has left at their default values.

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches, Id};

/// The ids of the options that have their default value. Flattening this struct adds no option to a command.
///
/// Declare it before the options of interest, because clap's derived parser removes each value that it reads.
#[derive(Clone, Debug)]
pub(crate) struct DefaultedArgs(Vec<Id>);

impl DefaultedArgs {
    pub(crate) fn contains(&self, name: &str) -> bool {
        self.0.iter().any(|id| id.as_str() == name)
    }
}

impl FromArgMatches for DefaultedArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_default =
            |id: &&Id| matches.value_source(id.as_str()) == Some(ValueSource::DefaultValue);
        Ok(Self(matches.ids().filter(is_default).cloned().collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|new| *self = new)
    }
}

impl Args for DefaultedArgs {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}
