//! What clap's derived parsers lack: knowing which options the user has given, and choices from a list of values.

use clap::builder::{PossibleValuesParser, TypedValueParser};
use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches, Id};

/// The ids of the options on the command line. Flattening this struct adds no option to a command.
///
/// Declare it before the options of interest, because clap's derived parser removes each value that it reads.
#[derive(Clone, Debug)]
pub(crate) struct GivenArgs(Vec<Id>);

impl GivenArgs {
    pub(crate) fn contains(&self, name: &str) -> bool {
        self.0.iter().any(|id| id.as_str() == name)
    }
}

impl FromArgMatches for GivenArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_given =
            |id: &&Id| matches.value_source(id.as_str()) == Some(ValueSource::CommandLine);
        Ok(Self(matches.ids().filter(is_given).cloned().collect()))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|new| *self = new)
    }
}

impl Args for GivenArgs {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

/// Parses the name of one of `values`.
pub(crate) fn one_of<T: Copy + Send + Sync + 'static>(
    values: &[T],
    name: fn(T) -> &'static str,
) -> impl TypedValueParser<Value = T> + use<T> {
    let values = values.to_vec();
    PossibleValuesParser::new(values.iter().copied().map(name)).map(move |text| {
        let value = values.iter().find(|value| name(**value) == text);
        *value.expect("clap accepts only these names")
    })
}
