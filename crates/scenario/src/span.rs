use std::fmt;
use std::ops::Range;

/// The bytes `start..end` of the scenario's text.
pub type Span = Range<usize>;

/// A value with its position in the text. Comparison ignores the position.
#[derive(Clone)]
pub struct Spanned<T> {
    pub value: T,
    pub span: Span,
}

impl<T> Spanned<T> {
    /// A value with the position at which it was read.
    pub const fn new(value: T, span: Span) -> Self {
        Spanned { value, span }
    }

    /// A value without a position.
    pub const fn unspanned(value: T) -> Self {
        Spanned { value, span: 0..0 }
    }
}

impl From<&str> for Spanned<String> {
    fn from(text: &str) -> Self {
        Spanned::unspanned(text.to_owned())
    }
}

impl<T: PartialEq> PartialEq for Spanned<T> {
    fn eq(&self, other: &Self) -> bool {
        self.value == other.value
    }
}

impl<T: Eq> Eq for Spanned<T> {}

impl<T: fmt::Debug> fmt::Debug for Spanned<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

impl<T: fmt::Display> fmt::Display for Spanned<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.value.fmt(f)
    }
}

/// Line and column, both counted from 1, as an editor shows them. The column counts characters.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LineColumn {
    pub line: usize,
    pub column: usize,
}

impl LineColumn {
    /// The line and column of byte `offset` in `text`. If `offset` is beyond the end, the result is the end.
    pub fn from_offset(text: &str, offset: usize) -> LineColumn {
        let before = text.get(..offset).unwrap_or(text);
        let line_start = before.rfind('\n').map_or(0, |newline| newline + 1);
        LineColumn {
            line: before.matches('\n').count() + 1,
            column: before[line_start..].chars().count() + 1,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::LineColumn;

    #[test]
    fn columns_count_characters() {
        let text = "title\nsé x\n";
        for (offset, line, column) in [(0, 1, 1), (10, 2, 4), (99, 3, 1)] {
            let position = LineColumn::from_offset(text, offset);
            assert_eq!(position, LineColumn { line, column });
        }
    }
}
