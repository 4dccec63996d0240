use serde::Serialize;

/// A result table in the HTML report. Clicking a cell opens its run.
#[derive(Clone, Debug, Serialize)]
pub struct Grid {
    pub title: String,
    /// A legend that explains the rows, columns and cells.
    pub note: &'static str,
    pub columns: Vec<String>,
    pub rows: Vec<GridRow>,
}

/// A table row. `name` is the Kafka release that formatted the log directories; each cell is for a release that then runs on them.
#[derive(Clone, Debug, Serialize)]
pub struct GridRow {
    pub name: String,
    pub cells: Vec<GridCell>,
}

/// A table cell, which summarizes the result of one run.
#[derive(Clone, Debug, Serialize)]
pub struct GridCell {
    /// A label of one or two words. Cells with the same text have the same colour.
    pub text: &'static str,
    /// A caption below `text`, such as a version; empty if there is none.
    pub below: &'static str,
    /// A one-line description of the result.
    pub detail: String,
    /// The index of the run in the report.
    pub run: usize,
}
