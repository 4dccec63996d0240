use determinism::escape_unprintable;
use raft_log::batch::{Batch, RecordView};
use records::build::Schemas;
use records::control::ControlRecord;

use super::record::{control_record, record};

/// One record of a batch, as text.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordLine {
    pub offset: i64,
    pub text: String,
}

/// Describes the records of a batch. If a record cannot be read, the last line contains the error.
pub fn batch_lines(batch: &Batch) -> Vec<RecordLine> {
    let mut offset = batch.base_offset();
    batch
        .records()
        .map(|result| match result {
            Ok(view) => {
                offset = view.offset;
                (offset, describe(batch, &view))
            }
            Err(error) => (offset, format!("unreadable: {error}")),
        })
        .map(|(offset, text)| RecordLine { offset, text })
        .collect()
}

fn describe(batch: &Batch, view: &RecordView) -> String {
    let value = view.value.as_deref().unwrap_or_default();
    let decoded = if batch.is_control() {
        ControlRecord::decode(view.key.as_deref().unwrap_or_default(), value)
            .map(|decoded| control_record(&decoded))
    } else {
        Schemas::Declared
            .decode(value)
            .map(|decoded| record(&decoded))
    };
    decoded.unwrap_or_else(|error| escape_unprintable(&format!("unreadable: {error}")).into_owned())
}
