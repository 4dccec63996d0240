//! Reads the text of a scenario.

use crate::old::{parse_as_written, parse_command_as_written};
use crate::parameters::Parameters;
use crate::{Command, Problem, Scenario, without_secrets};

/// Parses a scenario, and converts one of an [earlier version](crate::old). It stops at the first error.
pub fn parse(text: &str) -> Result<Scenario, Problem> {
    let mut scenario = parse_as_written(text)?;
    if text.contains(crate::parameters::KEYWORD) {
        expand_parameters(text)?;
    }
    crate::old::convert(&mut scenario);
    Ok(scenario)
}

/// Parses one command, as written on a line of a scenario.
pub fn parse_command(text: &str) -> Result<Command, Problem> {
    parse_command_as_written(text)
}

/// The text with the value of each [parameter](crate::parameters) in its place. All lines keep their numbers.
///
/// # Errors
///
/// If a parameter is unknown or unused, or stands for a secret, which its declaration and every table would show.
pub fn expand_parameters(text: &str) -> Result<String, Problem> {
    let expanded = Parameters::of(text)?.expand(text);
    let mut start = 0;
    for (old, new) in text
        .split_inclusive('\n')
        .zip(expanded.split_inclusive('\n'))
    {
        if old != new && without_secrets(new) != new {
            let masked = without_secrets(old);
            if masked == old || masked.matches('$').count() < old.matches('$').count() {
                let message = "a parameter cannot stand for a secret, or for its name";
                return Err(Problem::new(start..start + 1, message)
                    .with_suggestion("write the property and its value into this line"));
            }
        }
        start += old.len();
    }
    Ok(expanded)
}
