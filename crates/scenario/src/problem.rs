use std::fmt;

use super::span::{Place, Span};

/// An error in the text of a scenario, with its position. It means bad input, not a failed expectation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Position of the wrong bytes; empty if something is missing.
    pub span: Span,
    /// Description of the error, without a full stop at the end.
    pub message: String,
    /// The word that was probably meant, or a hint.
    pub suggestion: Option<String>,
    /// The line of `span`, once the text is known: see [`Self::located`].
    pub line: Option<usize>,
}

impl Problem {
    /// An error at this position, without a suggestion.
    pub fn new(span: Span, message: impl Into<String>) -> Self {
        Problem {
            span,
            message: message.into(),
            suggestion: None,
            line: None,
        }
    }

    /// Adds a suggestion to the error.
    #[must_use]
    pub fn suggesting(mut self, suggestion: impl Into<String>) -> Self {
        self.suggestion = Some(suggestion.into());
        self
    }

    /// Adds the number of its line in the parsed text, for callers that do not [render](Self::render) it.
    #[must_use]
    pub fn located(mut self, text: &str) -> Self {
        self.line = (self.span.end > 0).then(|| self.place(text).line);
        self
    }

    /// Line and column in the parsed text.
    pub fn place(&self, text: &str) -> Place {
        Place::of(text, self.span.start)
    }

    /// Formats the error: `name:line:column: message`, then the line with a mark below the position, and the
    /// suggestion.
    pub fn render(&self, name: &str, text: &str) -> String {
        Rendered {
            problem: self,
            name,
            text,
        }
        .to_string()
    }
}

impl fmt::Display for Problem {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        if let Some(line) = self.line {
            write!(f, "line {line}: ")?;
        }
        f.write_str(&self.message)?;
        if let Some(suggestion) = &self.suggestion {
            write!(f, " ({suggestion})")?;
        }
        Ok(())
    }
}

impl std::error::Error for Problem {}

struct Rendered<'a> {
    problem: &'a Problem,
    name: &'a str,
    text: &'a str,
}

impl fmt::Display for Rendered<'_> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Place { line, column } = self.problem.place(self.text);
        let source = self.text.lines().nth(line - 1).unwrap_or("");
        let marked = self.text.get(self.problem.span.clone()).unwrap_or("");
        let width = marked.lines().next().unwrap_or("").chars().count().max(1);
        writeln!(f, "{}:{line}:{column}: {}", self.name, self.problem.message)?;
        writeln!(f, "  {source}")?;
        write!(f, "  {}{}", " ".repeat(column - 1), "^".repeat(width))?;
        match &self.problem.suggestion {
            Some(suggestion) => write!(f, " {suggestion}"),
            None => Ok(()),
        }
    }
}
