use std::fmt;

use super::span::{LineColumn, Span};

/// An error in the text of a scenario, with its position. It means bad input, not a failed expectation.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Problem {
    /// Position of the invalid input; empty if something is missing.
    pub span: Span,
    /// Description of the error, without a full stop at the end.
    pub message: String,
    /// The word that was probably meant, or a hint.
    pub suggestion: Option<String>,
    /// The line number of `span`; `None` until [`Self::with_line`] sets it.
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
    pub fn with_suggestion(mut self, suggestion: impl Into<String>) -> Self {
        self.suggestion = Some(suggestion.into());
        self
    }

    /// Suggests the most similar of the `known` words, if one is close enough to `word`.
    pub(crate) fn suggest_nearest<'a>(
        self,
        word: &str,
        known: impl IntoIterator<Item = &'a str>,
    ) -> Self {
        match crate::nearest::nearest(word, known) {
            Some(suggestion) => self.with_suggestion(format!("did you mean `{suggestion}`?")),
            None => self,
        }
    }

    /// Sets the line number from the parsed `text`, for callers that use `Display` instead of [`Self::render`].
    #[must_use]
    pub fn with_line(mut self, text: &str) -> Self {
        self.line = (self.span.end > 0).then(|| self.position(text).line);
        self
    }

    /// Line and column in the parsed text.
    pub fn position(&self, text: &str) -> LineColumn {
        LineColumn::from_offset(text, self.span.start)
    }

    /// Formats the error: `name:line:column: message`, the source line with carets below the span, and the suggestion.
    pub fn render(&self, name: &str, text: &str) -> String {
        let LineColumn { line, column } = self.position(text);
        let source = text.lines().nth(line - 1).unwrap_or("");
        let span_text = text.get(self.span.clone()).unwrap_or("");
        let marked = span_text.lines().next().unwrap_or("");
        let carets = " ".repeat(column - 1) + &"^".repeat(marked.chars().count().max(1));
        let message = &self.message;
        let rendered = format!("{name}:{line}:{column}: {message}\n  {source}\n  {carets}");
        match &self.suggestion {
            Some(suggestion) => format!("{rendered} {suggestion}"),
            None => rendered,
        }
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
