//! The records of a batch.

use bytes::Bytes;
use records::build::Schemas;
use records::control::ControlRecord;
use records::metadata::VersionedRecord;

use super::compression::{CodecError, decompress};
use super::{BATCH_OVERHEAD, Batch};
use crate::Corrupt;
use crate::varint::{read_varint, read_varlong};

/// One record of a batch. Its key and value share the bytes of the batch.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct RecordView {
    /// Offset of the record: the base offset of the batch plus the record's index in it.
    pub offset: i64,
    /// Position of the record's length field in the batch.
    pub position: usize,
    /// The stored offset delta, which Kafka's reader ignores.
    pub offset_delta: i32,
    /// Position of the first value byte in the batch.
    pub value_position: usize,
    /// The key; `None` in data records.
    pub key: Option<Bytes>,
    pub value: Option<Bytes>,
}

impl RecordView {
    /// Decodes a metadata record. Like Kafka's reader, it rejects a record that has a key.
    pub(crate) fn data(
        &self,
        batch: &Batch,
        schemas: Schemas,
    ) -> Result<VersionedRecord, RecordError> {
        if self.key.is_some() {
            let expected = "a data record without a key";
            return Err(record_error(batch, self.position, expected, "a key"));
        }
        self.value_as_data(batch, schemas)
    }

    pub(crate) fn control(&self, batch: &Batch) -> Result<ControlRecord, RecordError> {
        const KEY_LENGTH: usize = 4;
        let key_len = self.key.as_ref().map_or(0, Bytes::len);
        let key = self
            .key
            .as_ref()
            .filter(|key| key.len() >= KEY_LENGTH)
            .ok_or_else(|| {
                let expected = format!("a control record with a key of {KEY_LENGTH} bytes");
                record_error(batch, self.position, &expected, format!("{key_len} bytes"))
            })?;
        let value = self.required_value(batch)?;
        ControlRecord::decode(key, value).map_err(|error| {
            let position = self.value_position + error.position();
            record_error(batch, position, &error.expected(), error.found())
        })
    }

    /// Decodes the value as a metadata record, and ignores the key.
    pub(crate) fn value_as_data(
        &self,
        batch: &Batch,
        schemas: Schemas,
    ) -> Result<VersionedRecord, RecordError> {
        let value = self.required_value(batch)?;
        schemas.decode(value).map_err(|error| {
            let position = self.value_position + error.position();
            record_error(batch, position, &error.expected(), error.found())
        })
    }

    fn required_value(&self, batch: &Batch) -> Result<&Bytes, RecordError> {
        self.value
            .as_ref()
            .filter(|value| !value.is_empty())
            .ok_or_else(|| record_error(batch, self.position, "a record with a value", "none"))
    }
}

fn record_error(
    batch: &Batch,
    position: usize,
    expected: &str,
    found: impl Into<String>,
) -> RecordError {
    let (expected, found) = (expected.to_owned(), found.into());
    RecordError {
        base_offset: batch.base_offset(),
        position,
        expected,
        found,
    }
}

/// A record that cannot be read, with its position in the batch.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("batch at offset {base_offset}: byte {position}: expected {expected}, found {found}")]
pub struct RecordError {
    /// Base offset of the batch.
    pub base_offset: i64,
    /// Position within the batch.
    pub position: usize,
    pub expected: String,
    pub found: String,
}

impl RecordError {
    /// Converts the error to one for a file, in which the batch begins at `batch_position`.
    pub fn in_file(self, file: &str, batch_position: u64) -> Corrupt {
        let position = batch_position + self.position as u64;
        Corrupt::invalid(file, position, self.expected, self.found)
    }
}

/// Selects which of Kafka's readers the validation of records follows.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RecordRules {
    /// Rules for the log and checkpoints (4.4:raft/…/RecordsIterator.java): the timestamp delta is 0, and there are
    /// no headers.
    Raft,
    /// Rules for `bootstrap.checkpoint` (4.4:clients/…/DefaultRecord.java): timestamps and headers are allowed.
    Plain,
}

/// Iterator over the records of a batch. If a record cannot be read, it returns one error and ends.
#[derive(Clone, Debug)]
pub struct Records {
    batch: Batch,
    rules: RecordRules,
    position: usize,
    index: i32,
    is_finished: bool,
}

impl Records {
    pub(super) fn new(batch: &Batch, rules: RecordRules) -> Records {
        Records {
            batch: batch.clone(),
            rules,
            position: BATCH_OVERHEAD,
            index: 0,
            is_finished: false,
        }
    }

    fn error(&self, position: usize, expected: &str, found: impl Into<String>) -> RecordError {
        record_error(&self.batch, position, expected, found)
    }

    /// Decompresses the batch if necessary, and checks the record count. Later positions refer to the decompressed bytes.
    fn prepare_batch(&mut self) -> Result<(), RecordError> {
        if self.batch.compression() != 0 {
            let unreadable = |error: CodecError| {
                self.error(super::ATTRIBUTES_AT, "readable records", error.to_string())
            };
            self.batch = Batch::new_unchecked(decompress(&self.batch).map_err(unreadable)?);
        }
        if self.batch.count() < 0 {
            let found = self.batch.count().to_string();
            return Err(self.error(super::COUNT_AT, "a record count", found));
        }
        Ok(())
    }

    /// Reads a length-prefixed field within `at..end`. Returns the field (`None` for a negative length) and the next position.
    fn read_field(
        &self,
        at: usize,
        end: usize,
        name: &str,
    ) -> Result<(Option<Bytes>, usize), RecordError> {
        let bytes = self.batch.bytes();
        let (length, varint_size) = read_varint(&bytes[at..end])
            .ok_or_else(|| self.error(at, &format!("the length of the {name}"), "no varint"))?;
        let start = at + varint_size;
        let Ok(length) = usize::try_from(length) else {
            return Ok((None, start));
        };
        if length > end - start {
            let expected = format!("a {name} that ends by byte {end}");
            let found = format!("{length} bytes from byte {start} on");
            return Err(self.error(at, &expected, found));
        }
        Ok((Some(bytes.slice(start..start + length)), start + length))
    }

    /// Checks the record headers, which must fill `at..end`. [`RecordRules::Raft`] allows none.
    fn check_headers(&self, at: usize, end: usize) -> Result<(), RecordError> {
        let bytes = self.batch.bytes();
        let (count, varint_size) = read_varint(&bytes[at..end])
            .ok_or_else(|| self.error(at, "the number of headers", "no varint"))?;
        let mut position = at + varint_size;
        if count < 0 || (count > 0 && self.rules == RecordRules::Raft) {
            return Err(self.error(at, "header count 0", count.to_string()));
        }
        for _ in 0..count {
            let (key, value_at) = self.read_field(position, end, "header key")?;
            if key.is_none() {
                return Err(self.error(position, "a header key", "a negative length"));
            }
            position = self.read_field(value_at, end, "header value")?.1;
        }
        if position != end {
            let found = format!("{} more bytes", end - position);
            return Err(self.error(position, "the end of the record", found));
        }
        Ok(())
    }

    /// Reads the record at `self.position`. Returns it and the position after it.
    fn next_record(&self) -> Result<(RecordView, usize), RecordError> {
        let bytes = self.batch.bytes();
        let at = self.position;
        let (length, varint_size) = read_varint(&bytes[at..])
            .ok_or_else(|| self.error(at, "the length of a record", "no varint"))?;
        let body_at = at + varint_size;
        let end = usize::try_from(length)
            .ok()
            .filter(|length| *length > 0 && *length <= bytes.len() - body_at)
            .map(|length| body_at + length)
            .ok_or_else(|| {
                let expected = format!("a record of 1 to {} bytes", bytes.len() - body_at);
                self.error(at, &expected, length.to_string())
            })?;
        // The first byte contains the attributes, which Kafka ignores.
        let timestamp_at = body_at + 1;
        let (timestamp_delta, varint_size) = read_varlong(&bytes[timestamp_at..end])
            .ok_or_else(|| self.error(timestamp_at, "a timestamp delta", "no varint"))?;
        if timestamp_delta != 0 && self.rules == RecordRules::Raft {
            return Err(self.error(
                timestamp_at,
                "timestamp delta 0",
                timestamp_delta.to_string(),
            ));
        }
        let offset_at = timestamp_at + varint_size;
        let (offset_delta, varint_size) = read_varint(&bytes[offset_at..end])
            .ok_or_else(|| self.error(offset_at, "an offset delta", "no varint"))?;
        let (key, value_at) = self.read_field(offset_at + varint_size, end, "key")?;
        let (value, headers_at) = self.read_field(value_at, end, "value")?;
        let value_position = headers_at - value.as_ref().map_or(0, Bytes::len);
        self.check_headers(headers_at, end)?;
        let offset = self.batch.base_offset().wrapping_add(i64::from(self.index));
        let view = RecordView {
            offset,
            position: at,
            offset_delta,
            value_position,
            key,
            value,
        };
        Ok((view, end))
    }
}

impl Iterator for Records {
    type Item = Result<RecordView, RecordError>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_finished {
            return None;
        }
        if self.index == 0
            && let Err(error) = self.prepare_batch()
        {
            self.is_finished = true;
            return Some(Err(error));
        }
        let size = self.batch.size();
        if self.index == self.batch.count() {
            self.is_finished = true;
            // Trailing bytes are an error here, although Kafka ignores them. The CRC makes them unlikely.
            return (self.position < size).then(|| {
                let found = format!("{} more bytes", size - self.position);
                Err(self.error(self.position, "the end of the batch", found))
            });
        }
        match self.next_record() {
            Ok((view, end)) => {
                self.index += 1;
                self.position = end;
                Some(Ok(view))
            }
            Err(error) => {
                self.is_finished = true;
                Some(Err(error))
            }
        }
    }
}
