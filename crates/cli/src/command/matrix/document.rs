//! The matrix as a JSON document, with one object for each cell.

use serde::Serialize;
use serde_json::Value;

use super::cell::{Cell, WriteMode};
use super::grid::Matrix;
use super::verdicts::{CellVerdict, Verdicts};
use crate::builds::JarsCaveats;
use crate::command::checks;

#[derive(Serialize)]
struct Document {
    /// The cells whose row is the release that formatted the disk.
    formatters: Vec<CellDocument>,
    states: Vec<CellDocument>,
    #[serde(flatten)]
    jars: Option<JarsCaveats>,
    checks: checks::Document,
    failures: Vec<String>,
}

pub(super) fn document(
    matrix: &Matrix,
    jars: Option<JarsCaveats>,
    verdicts: &Verdicts,
) -> impl Serialize {
    let formatters = matrix.formatter_cells.iter().zip(&verdicts.formatter_cells);
    let formatters = formatters.map(|(cell, verdict)| {
        let formatter = cell.row.name();
        cell_document(Row::Formatter { formatter }, cell, verdict)
    });
    let states = matrix.state_cells.iter().zip(&verdicts.state_cells);
    let states = states.map(|(cell, verdict)| {
        let (state, files) = (cell.row.number(), cell.row.describe_files(cell.server));
        cell_document(Row::State { state, files }, cell, verdict)
    });
    Document {
        formatters: formatters.collect(),
        states: states.collect(),
        jars,
        checks: checks::document(&verdicts.checks()),
        failures: verdicts.failures(),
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
    result: &'static str,
    violations: Vec<Value>,
}

fn cell_document<T>(row: Row, cell: &Cell<T>, verdict: &CellVerdict) -> CellDocument {
    let violations = verdict.judgement.violations().map(|entry| {
        files::json::violation_with_bugs(
            &entry.violation,
            entry.causes.as_deref().unwrap_or_default(),
        )
    });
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
        result: verdict.judgement.result().name(),
        violations: violations.collect(),
    }
}
