//! How much a failure is shrunk.

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches};

use crate::command::shrink::EffortArgs;

/// The reduced shrinking budget, in events, for failures that have a known cause or that need slow real nodes.
const REDUCED_EFFORT: u64 = 200_000;

/// Whether `--effort` was given. It adds no argument.
#[derive(Clone, Copy, Debug)]
pub(super) struct EffortSource(Option<ValueSource>);

impl EffortSource {
    /// The shrinking budget. An explicit `--effort` is never reduced.
    pub(super) fn events(self, args: EffortArgs, is_reduced: bool) -> u64 {
        match self.0 {
            Some(ValueSource::DefaultValue) if is_reduced => REDUCED_EFFORT,
            _ => args.effort,
        }
    }
}

impl FromArgMatches for EffortSource {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(EffortSource(matches.value_source("effort")))
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        Self::from_arg_matches(matches).map(|new| *self = new)
    }
}

impl Args for EffortSource {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}
