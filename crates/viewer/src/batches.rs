//! Serializes the distinct batches of a run, with their records, bytes and field names, for the HTML report.

use std::collections::{BTreeMap, BTreeSet};

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use bytes::Bytes;
use engine::describe::{RecordField, batch_lines, counted, record_fields};
use output::MappedSlice;
use raft_log::batch::{BATCH_OVERHEAD, Batch, Checksum, read_batches_with};
use records::control::ControlRecord;
use records::metadata::{MetadataRecord, VersionedRecord};
use serde::Serialize;
use serde_json::Value;

use crate::budget::{Budget, MAX_LISTED_BATCHES};
use crate::embedded::Omission;
use crate::redact;

/// The batches of all logs and files, without duplicates.
#[derive(Default)]
pub(crate) struct Batches {
    indexes: BTreeMap<Bytes, usize>,
    list: Vec<InternedBatch>,
    /// The size limits. `None` if the run loads no files of real nodes, because simulated data is small and needs no redaction.
    budget: Option<Budget>,
    omissions: BTreeSet<Omission>,
}

struct InternedBatch {
    batch: Batch,
    /// Whether the report includes the records, rather than only the batch header.
    has_records: bool,
}

/// The properties of a batch that the report's JavaScript reads.
#[derive(Serialize)]
#[serde(untagged, rename_all_fields = "camelCase")]
enum BatchAttributes {
    Control {
        control: bool,
        voters: Option<Vec<i32>>,
    },
    Data {
        ends_transaction: bool,
    },
}

/// A part of a file's content, as the report stores it.
#[derive(Serialize)]
#[serde(untagged)]
pub(crate) enum FilePart {
    Text(String),
    /// The index of a batch in [`Batches`].
    Batch(usize),
    /// The number of unparsable bytes at the end, negated to distinguish it from an index. The bytes may hold secrets, so they are omitted.
    Trailing(i64),
    /// The number of bytes that are omitted because they exceed the budget or cannot be redacted.
    Omitted {
        omitted: usize,
    },
}

impl InternedBatch {
    fn attributes(&self) -> Option<BatchAttributes> {
        let control = self.batch.is_control();
        if control {
            let records = self.batch.control_records().unwrap_or_default();
            let voters = records.iter().rev().find_map(|record| match record {
                ControlRecord::KRaftVoters(set) => {
                    Some(set.voters.iter().map(|voter| voter.voter_id).collect())
                }
                _ => None,
            });
            return Some(BatchAttributes::Control { control, voters });
        }
        let records = self.batch.records().map_while(Result::ok);
        let mut decoded = records.filter_map(|record| VersionedRecord::decode(&record.value?).ok());
        let ends_transaction = self.has_records
            && decoded.any(|entry| matches!(entry.record, MetadataRecord::EndTransaction(_)));
        ends_transaction.then_some(BatchAttributes::Data { ends_transaction })
    }

    fn to_record_row(&self) -> Vec<Value> {
        let batch = &self.batch;
        let mut row = vec![batch.base_offset().into(), batch.last_offset().into()];
        row.push(batch.leader_epoch().into());
        if self.has_records {
            row.extend(batch_lines(batch).into_iter().map(|line| line.text.into()));
        } else {
            let count = counted(batch.count().unsigned_abs().into(), "record");
            row.push(format!("{count}, not in this report").into());
        }
        row
    }

    fn to_byte_row(&self) -> (String, Vec<Value>, Vec<Vec<Value>>) {
        let batch = &self.batch;
        let (records, mut bytes) = if self.has_records {
            (record_fields(batch), batch.bytes().to_vec())
        } else {
            let mut header = batch.bytes()[..BATCH_OVERHEAD].to_vec();
            header[redact::CRC].fill(0);
            (Vec::new(), header)
        };
        for field in records.iter().flatten().filter(|field| field.is_hidden()) {
            bytes[field.bytes.clone()].fill(0);
        }
        let header = batch.header_fields().into_iter().map(|field| {
            if self.has_records || field.bytes != redact::CRC {
                field.value.into()
            } else {
                "(redacted)".into()
            }
        });
        let flatten = |field: RecordField| -> [Value; 4] {
            let (start, size) = (field.bytes.start.into(), field.bytes.len().into());
            [start, size, field.name.into(), field.value.into()]
        };
        let row = |fields: Vec<RecordField>| fields.into_iter().flat_map(flatten).collect();
        let records = records.into_iter().map(row).collect();
        (BASE64_STANDARD.encode(bytes), header.collect(), records)
    }
}

impl Batches {
    pub(crate) fn with_budget(budget: Option<Budget>) -> Self {
        Batches {
            budget,
            ..Batches::default()
        }
    }

    /// Adds the batch if it is new, and returns its index.
    pub(crate) fn intern(&mut self, batch: &Batch) -> usize {
        let next = self.list.len();
        let index = *self.indexes.entry(batch.bytes().clone()).or_insert(next);
        if index == next {
            self.list.push(InternedBatch {
                batch: batch.clone(),
                has_records: self.budget.is_none(),
            });
        }
        index
    }

    /// Splits a file into parts, and interns its batches. A text file is a single part.
    pub(crate) fn split_file(&mut self, path: &str, bytes: &Bytes) -> Vec<FilePart> {
        if !redact::has_batches(path)
            && let Ok(text) = str::from_utf8(bytes)
        {
            if self.budget.is_none() {
                return vec![FilePart::Text(text.into())];
            }
            return vec![match redact::redact_file(path, bytes) {
                Some(text) => FilePart::Text(String::from_utf8_lossy(&text).into()),
                None => self.omit(bytes.len(), Omission::UnreadableRecords),
            }];
        }
        let reader = read_batches_with("", bytes, 0, Checksum::Ignore);
        let batches: Vec<Batch> = reader.map_while(Result::ok).collect();
        let capacity = self.budget.map_or(usize::MAX, |budget| {
            MAX_LISTED_BATCHES.min(budget.max_batches.saturating_sub(self.list.len()))
        });
        let (older, newer) = batches.split_at(batches.len().saturating_sub(capacity));
        let size = |batches: &[Batch]| batches.iter().map(Batch::size).sum::<usize>();
        let mut parts = Vec::new();
        if !older.is_empty() {
            parts.push(self.omit(size(older), Omission::Records));
        }
        let indexes = newer.iter().map(|batch| self.intern(batch));
        parts.extend(indexes.map(FilePart::Batch));
        let end = size(&batches);
        if end < bytes.len() {
            parts.push(FilePart::Trailing(-to_i64(bytes.len() - end)));
        }
        parts
    }

    fn omit(&mut self, size: usize, reason: Omission) -> FilePart {
        self.omissions.insert(reason);
        FilePart::Omitted { omitted: size }
    }

    /// Includes the redacted records of the batches that fit the budget, and returns the omissions. The smallest batches go first,
    /// so that those of elections and controller activations are included.
    pub(crate) fn finish(&mut self) -> BTreeSet<Omission> {
        if let Some(budget) = self.budget {
            let mut by_size: Vec<&mut InternedBatch> = self.list.iter_mut().collect();
            by_size.sort_by_key(|entry| entry.batch.size());
            let mut total = 0;
            for entry in by_size {
                total += entry.batch.size();
                if total > budget.max_decoded_bytes {
                    self.omissions.insert(Omission::Records);
                } else if let Some(batch) = redact::redact_batch(&entry.batch) {
                    entry.batch = batch;
                    entry.has_records = true;
                } else {
                    self.omissions.insert(Omission::UnreadableRecords);
                }
            }
        }
        std::mem::take(&mut self.omissions)
    }

    /// The layout of a batch header, as the position, size and name of each field.
    pub(crate) fn header_layout(&self) -> Vec<impl Serialize> {
        let first = self.list.first().into_iter();
        let fields = first.flat_map(|entry| entry.batch.header_fields());
        let layout = fields.map(|field| (field.bytes.start, field.bytes.len(), field.name));
        layout.collect()
    }

    /// `[first offset, last offset, epoch, record, …]` for each batch.
    pub(crate) fn records(&self) -> impl Serialize {
        MappedSlice(&self.list, InternedBatch::to_record_row)
    }

    /// The attributes of each batch that has any, by batch index.
    pub(crate) fn attributes(&self) -> BTreeMap<usize, impl Serialize> {
        let indexed = self.list.iter().enumerate();
        indexed
            .filter_map(|(index, entry)| Some((index, entry.attributes()?)))
            .collect()
    }

    /// `[base64 bytes, header values, fields of each record]` for each batch. The fields of a record are a flat list that repeats
    /// `position, size, name, value`. The bytes of secrets are zeroed.
    pub(crate) fn bytes(&self) -> impl Serialize {
        MappedSlice(&self.list, InternedBatch::to_byte_row)
    }
}

pub(crate) fn to_i64(count: usize) -> i64 {
    i64::try_from(count).unwrap_or(i64::MAX)
}

#[cfg(test)]
mod tests {
    use raft_log::batch::BatchBuilder;
    use serde_json::json;

    use super::*;

    #[test]
    fn secret_bytes_are_not_in_the_report() {
        // UserScramCredentialRecord of alice: mechanism 1, salt `salty`, two keys, 4096 iterations.
        let value = b"\x01\x0b\x00\x06alice\x01\x06salty\x04key\x04yek\x00\x00\x10\x00\x00";
        let mut builder = BatchBuilder::data(0, 1, 0);
        builder.append_value(value);
        let mut batches = Batches::default();
        batches.intern(&builder.finish());
        let output = serde_json::to_value(batches.bytes()).expect("it is JSON");
        let bytes = output[0][0].as_str().expect("bytes are base64");
        let bytes = BASE64_STANDARD.decode(bytes).expect("bytes are base64");
        let contains = |text: &[u8]| bytes.windows(text.len()).any(|window| window == text);
        assert!(contains(b"alice"));
        assert!(!contains(b"salty") && !contains(b"key") && !contains(b"yek"));
        assert!(output[0][2].to_string().contains("(redacted)"));
    }

    #[test]
    fn a_file_is_split_into_batches_and_trailing_bytes() {
        let mut builder = BatchBuilder::data(0, 1, 0);
        builder.append_value(b"?");
        let batch = builder.finish();
        let mut file = batch.bytes().to_vec();
        file.extend_from_slice(&batch.bytes()[..60]);
        let mut batches = Batches::default();
        let parts = batches.split_file("0.log", &file.into());
        assert_eq!(json!(parts), json!([0, -60]));
        let parts = batches.split_file("a/meta.properties", &Bytes::from_static(b"version=1\n"));
        assert_eq!(json!(parts), json!(["version=1\n"]));
    }
}
