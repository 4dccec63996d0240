use itertools::Itertools as _;

/// A table whose columns are as wide as their widest cells.
#[derive(Clone, Debug, Default)]
pub(super) struct Table {
    rows: Vec<Vec<String>>,
    right_aligned: Vec<usize>,
}

impl Table {
    /// A table with these headings. If a heading ends in `>`, its column is aligned to the right.
    pub(super) fn new(headings: &[&str]) -> Self {
        let right_aligned = headings.iter().positions(|name| name.ends_with('>'));
        let names = headings
            .iter()
            .map(|heading| heading.trim_end_matches('>').to_owned());
        Table {
            right_aligned: right_aligned.collect(),
            rows: vec![names.collect()],
        }
    }

    pub(super) fn with_first_column_right_aligned() -> Self {
        Table {
            right_aligned: vec![0],
            ..Table::default()
        }
    }

    pub(super) fn row<C: Into<String>>(&mut self, cells: impl IntoIterator<Item = C>) {
        self.rows.push(cells.into_iter().map(Into::into).collect());
    }

    /// The lines of the table, with two spaces between columns and no trailing spaces.
    pub(super) fn lines(&self) -> Vec<String> {
        let columns = self.rows.iter().map(Vec::len).max().unwrap_or(0);
        let widths: Vec<usize> = (0..columns).map(|column| self.width(column)).collect();
        let line = |row: &Vec<String>| {
            let cells = row.iter().zip(&widths).enumerate();
            let mut cells = cells.map(|(column, (cell, width))| {
                if self.right_aligned.contains(&column) {
                    format!("{cell:>width$}")
                } else {
                    format!("{cell:<width$}")
                }
            });
            cells.join("  ").trim_end().to_owned()
        };
        self.rows.iter().map(line).collect()
    }

    fn width(&self, column: usize) -> usize {
        let cells = self.rows.iter().filter_map(|row| row.get(column));
        cells.map(|cell| cell.chars().count()).max().unwrap_or(0)
    }
}

#[cfg(test)]
mod tests {
    use super::Table;

    #[test]
    fn columns_are_aligned() {
        let mut table = Table::new(&["node", "offset>", "what"]);
        table.row(["1", "9", "a"]);
        table.row(["22", "-", ""]);
        table.row(["3", "1000", "b c"]);
        assert_eq!(
            table.lines(),
            [
                "node  offset  what",
                "1          9  a",
                "22         -",
                "3       1000  b c"
            ]
        );
    }
}
