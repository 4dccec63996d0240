//! Printing and formatting that several commands share.

use std::io;

use files::problems::LocatedProblem;
use records::NodeId;
use terminal::console::Tone;
use terminal::{CommandError, Console, Exit};

/// Prints a line in one tone on standard output.
pub(crate) fn print_line(console: &mut Console, tone: Tone, text: &str) -> io::Result<()> {
    writeln!(console.out, "{}", console.paint(tone, text))
}

/// Prints why a scenario cannot run, and returns the exit status for that.
pub(crate) fn reject(
    console: &mut Console,
    problem: &LocatedProblem,
) -> Result<Exit, CommandError> {
    write!(console.err, "{}", problem.rendered(console.style))?;
    Ok(Exit::BadInput)
}

pub(crate) fn strings(items: &[impl ToString]) -> Vec<String> {
    items.iter().map(ToString::to_string).collect()
}

pub(crate) fn node_numbers(ids: &[NodeId]) -> Vec<i32> {
    ids.iter().map(|id| id.0).collect()
}
