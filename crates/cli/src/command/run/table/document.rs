//! The JSON of a table.

use std::collections::BTreeMap;

use serde::Serialize;

use super::cell::Cell;
use crate::command::observe::Group;
use crate::verdict::BatchDocument;

#[derive(Serialize)]
struct Wait<'a> {
    line: usize,
    command: &'a str,
    median_us: Option<u64>,
}

#[derive(Serialize)]
struct CellDocument<'a> {
    values: BTreeMap<&'a str, &'a str>,
    set_up: bool,
    #[serde(flatten)]
    batch: BatchDocument,
    cause: &'a str,
    waits: Vec<Wait<'a>>,
    #[serde(skip_serializing_if = "<[_]>::is_empty")]
    observed: &'a [Group],
    again: &'a str,
}

#[derive(Serialize)]
struct Document<'a> {
    file: &'a str,
    combinations: Vec<CellDocument<'a>>,
}

pub(super) fn document<'a>(file: &'a str, cells: &'a [Cell]) -> impl Serialize {
    let entry = |cell: &'a Cell| CellDocument {
        values: (cell.combination.values.iter())
            .map(|(name, value)| (&**name, &**value))
            .collect(),
        set_up: cell.is_set_up,
        batch: BatchDocument::of(&cell.batch),
        cause: &cell.cause,
        waits: (cell.waits.iter())
            .map(|wait| Wait {
                line: wait.line,
                command: &wait.command,
                median_us: wait.median_us,
            })
            .collect(),
        observed: &cell.observed,
        again: &cell.repeat_command,
    };
    Document {
        file,
        combinations: cells.iter().map(entry).collect(),
    }
}
