//! [`RealCells`]: the verdict on the cells in which jars have formatted or started.

use engine::judge::Checks;

use super::cell::Cell;
use super::cells::Matrix;

/// The invariants in these cells. An exit or a missing leader is the content of a cell, and no failure.
#[derive(Default)]
pub(super) struct RealCells {
    pub(super) checks: Checks,
    /// Each violation, after the name of its cell.
    pub(super) failures: Vec<String>,
}

impl RealCells {
    pub(super) fn of(matrix: &Matrix) -> Self {
        let mut real = RealCells::default();
        for cell in &matrix.formatters {
            if cell.row.is_jars() || cell.server.is_jars() {
                real.add(&format!("formatted by {}", cell.row), cell);
            }
        }
        for cell in matrix.states.iter().filter(|cell| cell.server.is_jars()) {
            real.add(&format!("state {}", cell.row.number()), cell);
        }
        real
    }

    fn add<T>(&mut self, row: &str, cell: &Cell<T>) {
        let name = format!(
            "{row}, {} quorum, started on {}",
            cell.quorum.name(),
            cell.server
        );
        self.checks.merge(cell.judgement.checks());
        self.failures.extend(
            cell.judgement
                .failures()
                .map(|judged| format!("{name}: {}", judged.violation)),
        );
    }
}
