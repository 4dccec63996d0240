//! The matrix as a JSON document with one object for each cell, and as comma-separated values.

use std::io;

use serde_json::{Value, json};

use super::cell::{MatrixCell, WriteMode};
use super::disks::Disk;
use super::grid::Matrix;
use crate::builds::JarsCaveats;
use crate::command::checks;
use crate::printing::joined;

pub(super) fn document(matrix: &Matrix, jars: Option<&JarsCaveats>) -> Value {
    let cells = matrix.cells.iter().map(cell_document);
    let (formatters, states): (Vec<_>, Vec<_>) = cells.partition(|cell| cell["state"].is_null());
    joined([
        json!({ "formatters": formatters, "states": states }),
        json!(jars),
        json!({ "checks": checks::document(&matrix.checks()), "failures": matrix.failures() }),
    ])
}

/// Has the values of the JSON, apart from those of the checks.
pub(super) fn csv(matrix: &Matrix, out: &mut dyn io::Write) -> io::Result<()> {
    let keys =
        "quorum,server,outcome,bootstrap_source,bootstrap_records,write,metadata_version,refusal"
            .split(',');
    let mut writer = csv::Writer::from_writer(out);
    writer.write_record(["table", "row"].into_iter().chain(keys.clone()))?;
    for cell in matrix.cells.iter().map(cell_document) {
        let table = if cell["state"].is_null() {
            "formatter"
        } else {
            "state"
        };
        let values = [table]
            .into_iter()
            .chain(keys.clone())
            .map(|key| match &cell[key] {
                Value::Null => String::new(),
                Value::String(text) => text.clone(),
                number => number.to_string(),
            });
        writer.write_field(table)?;
        writer.write_record(values)?;
    }
    writer.flush()
}

fn cell_document(
    MatrixCell {
        scenario,
        outcome,
        judgement,
    }: &MatrixCell,
) -> Value {
    let row = match scenario.disk {
        Disk::FormattedBy(release) => json!({ "formatter": release.name() }),
        Disk::InState(state) => {
            json!({ "state": state.number(), "files": state.describe_files(scenario.server) })
        }
    };
    let violations = judgement.violations().map(|entry| {
        files::json::violation_with_bugs(&entry.violation, &judgement.causes_of(entry))
    });
    let result = json!({
        "quorum": scenario.quorum.name(),
        "server": scenario.server.name(),
        "outcome": outcome.verdict.name(),
        "bootstrap_source": outcome.source.name(),
        "bootstrap_records": outcome.record_count,
        "write": outcome.write.map(WriteMode::name),
        "metadata_version": outcome.metadata_version,
        "loses_formatted_records": outcome.loses_formatted_records,
        "deletes_legacy_file": outcome.deletes_legacy_file,
        "refusal": outcome.exit_reason,
        "result": judgement.result(),
        "violations": violations.collect::<Value>(),
    });
    joined([row, result])
}
