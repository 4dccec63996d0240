//! Reads the text of a scenario.

use crate::lines::parse_as_written;
pub use crate::lines::parse_command;
use crate::{Problem, Scenario};

/// Parses a scenario, and converts one of an [earlier version](crate::old). It stops at the first error.
pub fn parse(text: &str) -> Result<Scenario, Problem> {
    let mut scenario = parse_as_written(text)?;
    crate::old::convert(&mut scenario);
    Ok(scenario)
}
