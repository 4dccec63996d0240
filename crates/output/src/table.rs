//! A table of short texts.

use crate::Tone;

/// Rows below a row of headings. A table without rows is left out of a summary.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Table {
    /// Empty for a table without a row of headings.
    pub headings: Vec<String>,
    pub rows: Vec<Vec<Cell>>,
}

impl Table {
    /// A table with a row of headings.
    pub fn new(
        headings: impl IntoIterator<Item: Into<String>>,
        rows: impl IntoIterator<Item: IntoIterator<Item: Into<Cell>>>,
    ) -> Self {
        let rows = rows.into_iter();
        Table {
            headings: headings.into_iter().map(Into::into).collect(),
            rows: rows
                .map(|row| row.into_iter().map(Into::into).collect())
                .collect(),
        }
    }

    /// A table without headings.
    pub fn of_rows(rows: impl IntoIterator<Item: IntoIterator<Item: Into<Cell>>>) -> Self {
        Table::new([""; 0], rows)
    }
}

/// A text in a table. It is wrapped between words if the table is too wide.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
#[non_exhaustive]
pub struct Cell {
    pub text: String,
    pub tone: Option<Tone>,
    /// The index of the run that the cell opens in a report.
    pub run: Option<usize>,
}

impl Cell {
    /// A cell with a tone. `From` makes one without.
    pub fn new(tone: Tone, text: impl Into<String>) -> Self {
        Cell {
            tone: Some(tone),
            ..Cell::from(text)
        }
    }

    /// Makes the cell a link to the run with this index in a report.
    #[must_use]
    pub fn opening(mut self, run: usize) -> Self {
        self.run = Some(run);
        self
    }
}

impl<S: Into<String>> From<S> for Cell {
    fn from(text: S) -> Self {
        Cell {
            text: text.into(),
            ..Cell::default()
        }
    }
}
