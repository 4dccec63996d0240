use serde::Serialize;

/// A table of the page whose cells open runs.
#[derive(Clone, Debug, Serialize)]
pub struct Grid {
    pub title: String,
    /// What the rows, the columns and the cells mean.
    pub note: &'static str,
    pub columns: Vec<String>,
    pub rows: Vec<GridRow>,
}

/// A release that formatted the directories, with a cell for each release that runs on them.
#[derive(Clone, Debug, Serialize)]
pub struct GridRow {
    pub name: String,
    pub cells: Vec<GridCell>,
}

/// The result of one run, in a few words.
#[derive(Clone, Debug, Serialize)]
pub struct GridCell {
    /// One or two words. Cells with the same text have the same colour.
    pub text: &'static str,
    /// A caption below `text`, such as a version; empty if there is none.
    pub below: &'static str,
    /// More about the result, on one line.
    pub detail: String,
    /// The index of the run on the page.
    pub run: usize,
}
