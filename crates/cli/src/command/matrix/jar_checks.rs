//! Collects the invariant checks of the bootstrap matrix cells in which real Kafka jars format the disk or run the controller.

use engine::judge::Checks;
use upgrade::matrix::{Cell, Matrix};

/// The merged checks of the cells that use real jars. A process exit or a missing leader is not a failure.
#[derive(Default)]
pub(super) struct JarCellChecks {
    pub(super) checks: Checks,
    /// The violations, each prefixed with the name of its matrix cell.
    pub(super) failures: Vec<String>,
}

impl JarCellChecks {
    pub(super) fn new(matrix: &Matrix) -> Self {
        let mut result = JarCellChecks::default();
        for cell in &matrix.formatter_cells {
            if cell.row.runs_on_jars() || cell.server.runs_on_jars() {
                result.add(&format!("formatted by {}", cell.row), cell);
            }
        }
        let states = matrix.state_cells.iter();
        for cell in states.filter(|cell| cell.server.runs_on_jars()) {
            result.add(&format!("state {}", cell.row.number()), cell);
        }
        result
    }

    fn add<T>(&mut self, row: &str, cell: &Cell<T>) {
        let (quorum, server) = (cell.quorum.name(), cell.server);
        let name = format!("{row}, {quorum} quorum, started on {server}");
        self.checks.merge(cell.judgement.checks());
        for failure in cell.judgement.failures() {
            self.failures.push(format!("{name}: {}", failure.violation));
        }
    }
}
