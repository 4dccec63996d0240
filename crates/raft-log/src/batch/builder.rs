//! [`BatchBuilder`]: encodes a batch.

use bytes::Bytes;
use records::EncodeError;
use records::control::ControlRecord;
use records::metadata::{RECORD_BUFFER_CAPACITY, VersionedRecord};

use super::{
    ATTRIBUTES_AT, BATCH_OVERHEAD, Batch, CONTROL_BIT, COUNT_AT, CRC_AT, LAST_OFFSET_DELTA_AT,
    LENGTH_AT, LOG_OVERHEAD,
};
use crate::varint::{varint_len, write_varint, write_varlong};

/// Builds one batch record by record, with the same bytes as Kafka.
#[derive(Clone, Debug)]
pub struct BatchBuilder {
    bytes: Vec<u8>,
    base_offset: i64,
    count: i32,
}

impl BatchBuilder {
    /// Begins a batch of metadata records.
    pub fn data(base_offset: i64, leader_epoch: i32, timestamp_ms: i64) -> BatchBuilder {
        BatchBuilder::new(base_offset, leader_epoch, timestamp_ms, 0)
    }

    /// Begins a batch of control records.
    pub fn control(base_offset: i64, leader_epoch: i32, timestamp_ms: i64) -> BatchBuilder {
        BatchBuilder::new(base_offset, leader_epoch, timestamp_ms, CONTROL_BIT)
    }

    fn new(
        base_offset: i64,
        leader_epoch: i32,
        timestamp_ms: i64,
        attributes: i16,
    ) -> BatchBuilder {
        let mut bytes = Vec::with_capacity(BATCH_OVERHEAD * 4);
        bytes.extend_from_slice(&base_offset.to_be_bytes());
        // The length, filled in at the end.
        bytes.extend_from_slice(&[0; 4]);
        bytes.extend_from_slice(&leader_epoch.to_be_bytes());
        // Magic, then the CRC, filled in at the end.
        bytes.extend_from_slice(&[2, 0, 0, 0, 0]);
        bytes.extend_from_slice(&attributes.to_be_bytes());
        // The last offset delta, filled in at the end.
        bytes.extend_from_slice(&[0; 4]);
        bytes.extend_from_slice(&timestamp_ms.to_be_bytes());
        bytes.extend_from_slice(&timestamp_ms.to_be_bytes());
        // No producer: id, epoch and sequence are −1.
        bytes.extend_from_slice(&[0xff; 14]);
        // The count, filled in at the end.
        bytes.extend_from_slice(&[0; 4]);
        BatchBuilder {
            bytes,
            base_offset,
            count: 0,
        }
    }

    pub fn base_offset(&self) -> i64 {
        self.base_offset
    }

    /// Offset of the next record.
    pub fn next_offset(&self) -> i64 {
        self.base_offset + i64::from(self.count)
    }

    pub fn count(&self) -> i32 {
        self.count
    }

    /// Current size of the batch in bytes, header included.
    pub fn size(&self) -> usize {
        self.bytes.len()
    }

    /// The encoded size of the data record at `index` in a batch, if its value has `value_length` bytes.
    pub fn record_size(index: i32, value_length: usize) -> usize {
        let body_len = body_length(index, None, Some(value_length));
        varint_len(body_len as i32) + body_len
    }

    /// Appends a data record with this encoded value, and returns its offset.
    pub fn append_value(&mut self, value: &[u8]) -> i64 {
        self.append(None, Some(value))
    }

    /// Appends a metadata record, and returns its offset.
    pub fn append_data(&mut self, record: &VersionedRecord) -> Result<i64, EncodeError> {
        let mut value = Vec::with_capacity(RECORD_BUFFER_CAPACITY);
        record.encode(&mut value)?;
        Ok(self.append(None, Some(&value)))
    }

    /// Appends a control record, and returns its offset.
    pub fn append_control(&mut self, record: &ControlRecord) -> Result<i64, EncodeError> {
        let (mut key, mut value) = (Vec::new(), Vec::new());
        record.encode_key(&mut key);
        record.encode_value(&mut value)?;
        Ok(self.append(Some(&key), Some(&value)))
    }

    /// Appends a record with this encoded key and value (`None` is null), and returns its offset.
    pub fn append(&mut self, key: Option<&[u8]>, value: Option<&[u8]>) -> i64 {
        let body_len = body_length(self.count, key.map(<[u8]>::len), value.map(<[u8]>::len));
        let out = &mut self.bytes;
        out.reserve(body_len + 5);
        write_varint(body_len as i32, out);
        out.push(0); // attributes
        write_varlong(0, out); // timestamp delta
        write_varint(self.count, out); // offset delta
        for field in [key, value] {
            match field {
                None => write_varint(-1, out),
                Some(bytes) => {
                    write_varint(bytes.len() as i32, out);
                    out.extend_from_slice(bytes);
                }
            }
        }
        out.push(0); // header count
        let offset = self.next_offset();
        self.count += 1;
        offset
    }

    /// Fills in the length, the count and the checksum, and returns the batch.
    pub fn finish(mut self) -> Batch {
        assert!(self.count > 0, "a batch has at least one record");
        let length = (self.bytes.len() - LOG_OVERHEAD) as i32;
        self.bytes[LENGTH_AT..LENGTH_AT + 4].copy_from_slice(&length.to_be_bytes());
        let delta = (self.count - 1).to_be_bytes();
        self.bytes[LAST_OFFSET_DELTA_AT..LAST_OFFSET_DELTA_AT + 4].copy_from_slice(&delta);
        self.bytes[COUNT_AT..COUNT_AT + 4].copy_from_slice(&self.count.to_be_bytes());
        let checksum = crc32c::crc32c(&self.bytes[ATTRIBUTES_AT..]);
        self.bytes[CRC_AT..CRC_AT + 4].copy_from_slice(&checksum.to_be_bytes());
        // Drop the spare capacity, because the log keeps these bytes in memory for a long time.
        Batch::new_unchecked(Bytes::from(self.bytes.into_boxed_slice()))
    }
}

/// The size of a record after its length field: attributes, timestamp delta, offset delta, key, value and header count.
fn body_length(index: i32, key_len: Option<usize>, value_len: Option<usize>) -> usize {
    let field_size = |length: Option<usize>| match length {
        None => varint_len(-1),
        Some(length) => varint_len(length as i32) + length,
    };
    1 + 1 + varint_len(index) + field_size(key_len) + field_size(value_len) + 1
}
