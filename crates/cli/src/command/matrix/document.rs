//! The matrix as a JSON document, with one object for each cell.

use serde_json::{Value, json};

use super::cell::{Disk, WriteMode};
use super::verdicts::{CellVerdict, Matrix};
use crate::builds::JarsCaveats;
use crate::command::checks;
use crate::output::joined;

pub(super) fn document(matrix: &Matrix, jars: Option<&JarsCaveats>) -> Value {
    let cells = matrix.verdicts.iter().map(cell_document);
    let (formatters, states): (Vec<_>, Vec<_>) = cells.partition(|cell| cell["state"].is_null());
    joined([
        json!({ "formatters": formatters, "states": states }),
        json!(jars),
        json!({ "checks": checks::document(&matrix.checks()), "failures": matrix.failures() }),
    ])
}

fn cell_document(verdict: &CellVerdict) -> Value {
    let (cell, outcome) = (&verdict.cell, &verdict.cell.outcome);
    let row = match cell.disk {
        Disk::FormattedBy(release) => json!({ "formatter": release.name() }),
        Disk::InState(state) => {
            json!({ "state": state.number(), "files": state.describe_files(cell.server) })
        }
    };
    let violations = verdict.judgement.violations().map(|entry| {
        let causes = entry.causes.as_deref().unwrap_or_default();
        files::json::violation_with_bugs(&entry.violation, causes)
    });
    let result = json!({
        "quorum": cell.quorum.name(),
        "server": cell.server.name(),
        "outcome": outcome.verdict.name(),
        "bootstrap_source": outcome.source.name(),
        "bootstrap_records": outcome.record_count,
        "write": outcome.write.map(WriteMode::name),
        "metadata_version": outcome.metadata_version,
        "loses_formatted_records": outcome.loses_formatted_records,
        "deletes_legacy_file": outcome.deletes_legacy_file,
        "refusal": outcome.exit_reason,
        "result": verdict.judgement.result(),
        "violations": violations.collect::<Value>(),
    });
    joined([row, result])
}
