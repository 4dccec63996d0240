//! The matrix as a JSON document, with one object for each cell.

use engine::judge::Checks;
use serde::Serialize;
use upgrade::matrix::{Cell, Matrix, WriteMode};

use super::jar_checks::JarCellChecks;
use crate::builds::JarsCaveats;
use crate::command::checks;

#[derive(Serialize)]
struct Document<'a> {
    /// The cells whose row is the release that formatted the disk.
    formatters: Vec<CellDocument>,
    states: Vec<CellDocument>,
    #[serde(flatten)]
    jars: Option<JarsCaveats>,
    #[serde(skip_serializing_if = "Option::is_none")]
    checks: Option<checks::Document>,
    #[serde(skip_serializing_if = "Option::is_none")]
    failures: Option<&'a [String]>,
}

pub(super) fn document(
    matrix: &Matrix,
    jars: Option<JarsCaveats>,
    jar_checks: &JarCellChecks,
) -> impl Serialize {
    let formatters = matrix.formatter_cells.iter().map(|cell| {
        let formatter = cell.row.name();
        cell_document(Row::Formatter { formatter }, cell)
    });
    let states = matrix.state_cells.iter().map(|cell| {
        let (state, files) = (cell.row.number(), cell.row.describe_files(cell.server));
        cell_document(Row::State { state, files }, cell)
    });
    let has_jar_cells = jar_checks.checks != Checks::default();
    Document {
        formatters: formatters.collect(),
        states: states.collect(),
        jars,
        checks: has_jar_cells.then(|| checks::document(&jar_checks.checks)),
        failures: has_jar_cells.then_some(&jar_checks.failures),
    }
}

#[derive(Serialize)]
#[serde(untagged)]
enum Row {
    Formatter { formatter: &'static str },
    State { state: u8, files: String },
}

#[derive(Serialize)]
struct CellDocument {
    #[serde(flatten)]
    row: Row,
    quorum: &'static str,
    server: &'static str,
    outcome: &'static str,
    bootstrap_source: &'static str,
    bootstrap_records: usize,
    write: Option<&'static str>,
    metadata_version: Option<&'static str>,
    loses_formatted_records: bool,
    deletes_legacy_file: bool,
    refusal: Option<String>,
}

fn cell_document<T>(row: Row, cell: &Cell<T>) -> CellDocument {
    let outcome = &cell.outcome;
    CellDocument {
        row,
        quorum: cell.quorum.name(),
        server: cell.server.name(),
        outcome: outcome.verdict.name(),
        bootstrap_source: outcome.source.name(),
        bootstrap_records: outcome.record_count,
        write: outcome.write.map(WriteMode::name),
        metadata_version: outcome.metadata_version,
        loses_formatted_records: outcome.loses_formatted_records,
        deletes_legacy_file: outcome.deletes_legacy_file,
        refusal: outcome.exit_reason.clone(),
    }
}
