//! The format of errors: description, location, expected and found values, and advice.

use std::{fmt, io};

use determinism::escape_unprintable;
use disk::tree::SkippedEntry;
use output::{Block, Summary, Tone};

/// The maximum number of unreadable files that an error lists. The rest are only counted.
pub const MAX_LISTED: usize = 20;

/// A human-readable report of a usage error or an input error.
///
/// ```
/// use terminal::Diagnosis;
///
/// let error = Diagnosis::new("the properties file cannot be used")
///     .at("server.properties:3")
///     .expected("a number")
///     .found("\"one\"")
///     .advice("node.id is the number in meta.properties");
/// assert_eq!(
///     error.to_string(),
///     "error: the properties file cannot be used\n  at:       server.properties:3\n  expected: a number\n  \
///      found:    \"one\"\n  hint:     node.id is the number in meta.properties\n",
/// );
/// ```
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Diagnosis {
    message: String,
    location: Option<String>,
    expected: Option<String>,
    found: Vec<String>,
    advice: Option<String>,
}

impl Diagnosis {
    /// Creates an error from its description: one sentence without a full stop.
    pub fn new(message: impl fmt::Display) -> Self {
        Diagnosis {
            message: message.to_string(),
            location: None,
            expected: None,
            found: Vec::new(),
            advice: None,
        }
    }

    /// The description, without the location and the advice.
    pub fn message(&self) -> &str {
        &self.message
    }

    /// Sets the location of the error: a file, possibly with a line number or a byte position.
    #[must_use]
    pub fn at(mut self, location: impl fmt::Display) -> Self {
        self.location = Some(location.to_string());
        self
    }

    /// Sets the expected value.
    #[must_use]
    pub fn expected(mut self, expected: impl fmt::Display) -> Self {
        self.expected = Some(expected.to_string());
        self
    }

    /// Adds an actual value, unless the error already has it.
    #[must_use]
    pub fn found(mut self, found: impl fmt::Display) -> Self {
        let found = found.to_string();
        if !self.found.contains(&found) {
            self.found.push(found);
        }
        self
    }

    /// Adds the unreadable files to the `found` lines, as [`list_unreadable`] formats them.
    #[must_use]
    pub fn with_unreadable(mut self, unreadable: &[SkippedEntry]) -> Self {
        self.found.extend(list_unreadable(unreadable));
        self
    }

    /// Sets a hint on how to fix the error.
    #[must_use]
    pub fn advice(mut self, advice: impl fmt::Display) -> Self {
        self.advice = Some(advice.to_string());
        self
    }

    /// The error as a block, which a [`Layout`](crate::Layout) wraps.
    pub fn to_block(&self) -> Block {
        self.to_summary().into()
    }

    /// The error as a summary. Its only [`Block::Command`] is the location.
    pub fn to_summary(&self) -> Summary {
        let steps = self.parts().map(|(label, text)| match label {
            "at:" => Block::command(label, text),
            _ => Block::step(label, text),
        });
        Summary::new(Tone::Bad, "error", &self.message).with_all(steps)
    }

    /// The lines below the description. Of several lines of one kind, only the first has a label.
    fn parts(&self) -> impl Iterator<Item = (&'static str, &str)> {
        let parts = [
            ("at:", self.location.as_slice()),
            ("expected:", self.expected.as_slice()),
            ("found:", self.found.as_slice()),
            ("hint:", self.advice.as_slice()),
        ];
        parts.into_iter().flat_map(|(label, lines)| {
            let labels = std::iter::once(label).chain(std::iter::repeat(""));
            labels.zip(lines.iter().map(String::as_str))
        })
    }
}

impl fmt::Display for Diagnosis {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(f, "error: {}", escape_unprintable(&self.message))?;
        for (label, line) in self.parts() {
            writeln!(f, "  {label:<9} {}", escape_unprintable(line))?;
        }
        Ok(())
    }
}

/// Returns a line for each unreadable file. After [`MAX_LISTED`] files, a final line counts the rest.
pub fn list_unreadable(unreadable: &[SkippedEntry]) -> Vec<String> {
    let mut lines: Vec<String> = unreadable
        .iter()
        .take(MAX_LISTED)
        .map(ToString::to_string)
        .collect();
    if unreadable.len() > MAX_LISTED {
        lines.push(format!("and {} more", unreadable.len() - MAX_LISTED));
    }
    lines
}

impl std::error::Error for Diagnosis {}

/// An error that prevents a command from completing. A rejection by the simulated Kafka is a normal result, not an error.
#[derive(Debug, thiserror::Error)]
pub enum CommandError {
    /// Wrong usage or bad input; the exit status is 2.
    #[error("{0}")]
    Diagnosis(Box<Diagnosis>),
    /// Writing to the console failed. A read error is a [`Diagnosis`] instead.
    #[error("cannot write the output: {0}")]
    Output(#[from] io::Error),
}

impl From<Diagnosis> for CommandError {
    fn from(diagnosis: Diagnosis) -> Self {
        CommandError::Diagnosis(Box::new(diagnosis))
    }
}
