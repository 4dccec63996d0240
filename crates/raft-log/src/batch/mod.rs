//! Record batches with magic 2. The log and the checkpoints consist of batches, and replicas send them to each other.
//!
//! A [`Batch`] is a checked view of shared bytes. The leader encodes the bytes once ([`BatchBuilder`]). The log, the
//! disk, messages and followers then share them. [`read_batches`] finds the batches in a file, and [`Batch::records`]
//! the records in a batch.
//!
//! # Layout
//!
//! A batch is a header of 61 bytes, followed by its records. Integers are big endian.
//!
//! ```text
//! byte  field              type    value in the metadata log
//!    0  base offset        int64
//!    8  length             int32   the number of bytes after this field
//!   12  leader epoch       int32
//!   16  magic              int8    2
//!   17  CRC-32C            uint32  of everything from byte 21 on, so not of the offset and the epoch
//!   21  attributes         int16   0x0000 for metadata records, 0x0020 for control records
//!   23  last offset delta  int32   the record count - 1
//!   27  base timestamp     int64   the node's wall clock at the start of the batch, in ms
//!   35  max timestamp      int64   the same
//!   43  producer id        int64   -1
//!   51  producer epoch     int16   -1
//!   53  base sequence      int32   -1
//!   57  record count       int32
//! ```
//!
//! A batch has either [metadata records](records::metadata) or [control records](records::control). Each record has these fields:
//!
//! ```text
//! length           varint   the number of bytes after this field
//! attributes       int8     0
//! timestamp delta  varlong  0
//! offset delta     varint
//! key              varint length and bytes; the length is -1 for a metadata record, which has no key
//! value            varint length and bytes
//! header count     varint   0
//! ```
//!
//! `varint` and `varlong` map 0, −1, 1, −2 … to 0, 1, 2, 3 … (zig-zag), and write the result as a [`uvarint`](records::wire).

mod builder;
mod compression;
mod fields;
mod index;
mod range;
mod reader;
mod record;

use std::sync::Arc;

pub use builder::BatchBuilder;
use bytes::Bytes;
pub use compression::{UnsupportedBatch, first_unsupported};
use determinism::RecentResults;
pub use fields::BatchField;
pub use range::{BatchRange, read_segment};
pub use reader::{BatchReader, Checksum, read_batches, read_batches_with};
pub use record::{RecordError, RecordRules, RecordView, Records};
use records::build::Schemas;
use records::control::ControlRecord;
use records::metadata::VersionedRecord;

use crate::Corrupt;

/// Size of the batch header in bytes.
pub const BATCH_OVERHEAD: usize = 61;
/// Size of the offset and the length field in bytes. The length of a batch does not include them.
pub const LOG_OVERHEAD: usize = 12;
/// The maximum size of a batch that a raft leader creates (`KafkaRaftClient.MAX_BATCH_SIZE_BYTES`).
pub const MAX_BATCH_SIZE_BYTES: usize = 8 * 1024 * 1024;

// Byte positions of the header fields.
pub(crate) const LENGTH_AT: usize = 8;
pub(crate) const EPOCH_AT: usize = 12;
pub(crate) const MAGIC_AT: usize = 16;
pub(crate) const CRC_AT: usize = 17;
pub(crate) const ATTRIBUTES_AT: usize = 21;
pub(crate) const LAST_OFFSET_DELTA_AT: usize = 23;
pub(crate) const BASE_TIMESTAMP_AT: usize = 27;
pub(crate) const MAX_TIMESTAMP_AT: usize = 35;
pub(crate) const PRODUCER_ID_AT: usize = 43;
pub(crate) const COUNT_AT: usize = 57;

pub(crate) const CONTROL_BIT: i16 = 0x20;
const COMPRESSION_MASK: i16 = 0x07;

/// A record batch, as a view of shared bytes. The header is complete, and its length field matches the bytes.
///
/// A clone shares the bytes. Two batches are equal if their bytes are equal.
#[derive(Clone, PartialEq, Eq)]
pub struct Batch {
    bytes: Bytes,
}

impl Batch {
    /// Wraps bytes whose length the caller has checked.
    pub(crate) fn new_unchecked(bytes: Bytes) -> Batch {
        assert!(bytes.len() >= BATCH_OVERHEAD, "a batch has a whole header");
        Batch { bytes }
    }

    /// Reads a single batch from `bytes`, and verifies its checksum. `name` is the file name in errors.
    pub fn parse(name: &str, bytes: &Bytes) -> Result<Batch, Corrupt> {
        let mut reader = read_batches(name, bytes, 0);
        let empty = || Corrupt::torn(name, 0, "a record batch", "no bytes at all");
        let batch = reader.next().ok_or_else(empty)??;
        let end = reader.position();
        if end < bytes.len() as u64 {
            let found = format!("{} more bytes", bytes.len() as u64 - end);
            let expected = "the end of the one batch";
            return Err(Corrupt::invalid(name, end, expected, found));
        }
        Ok(batch)
    }

    #[inline]
    fn bytes_at<const N: usize>(&self, position: usize) -> [u8; N] {
        let mut field = [0; N];
        field.copy_from_slice(&self.bytes[position..position + N]);
        field
    }

    /// Offset of the first record. A checkpoint file numbers its own records from 0.
    #[inline]
    pub fn base_offset(&self) -> i64 {
        i64::from_be_bytes(self.bytes_at(0))
    }

    /// Epoch of the leader that wrote the batch (partition leader epoch).
    #[inline]
    pub fn leader_epoch(&self) -> i32 {
        i32::from_be_bytes(self.bytes_at(EPOCH_AT))
    }

    /// The format version; it is 2 in every readable batch.
    pub fn magic(&self) -> i8 {
        self.bytes[MAGIC_AT] as i8
    }

    /// The CRC-32C in the batch header.
    pub fn stored_checksum(&self) -> u32 {
        u32::from_be_bytes(self.bytes_at(CRC_AT))
    }

    /// The CRC-32C, computed from the bytes.
    pub fn computed_checksum(&self) -> u32 {
        crc32c::crc32c(&self.bytes[ATTRIBUTES_AT..])
    }

    /// Attribute bits: 0–2 compression, 3 timestamp type, 4 transactional, 5 control, 6 delete horizon.
    #[inline]
    pub fn attributes(&self) -> i16 {
        i16::from_be_bytes(self.bytes_at(ATTRIBUTES_AT))
    }

    /// Whether the batch contains control records.
    #[inline]
    pub fn is_control(&self) -> bool {
        self.attributes() & CONTROL_BIT != 0
    }

    /// Id of the compression codec. Kafka writes metadata files only with 0, which means no compression.
    pub fn compression(&self) -> i16 {
        self.attributes() & COMPRESSION_MASK
    }

    /// Offset of the last record minus the base offset.
    #[inline]
    pub fn last_offset_delta(&self) -> i32 {
        i32::from_be_bytes(self.bytes_at(LAST_OFFSET_DELTA_AT))
    }

    /// Offset of the last record.
    #[inline]
    pub fn last_offset(&self) -> i64 {
        self.base_offset()
            .wrapping_add(i64::from(self.last_offset_delta()))
    }

    /// Offset after the last record.
    #[inline]
    pub fn next_offset(&self) -> i64 {
        self.last_offset().wrapping_add(1)
    }

    /// Time of the first record in ms.
    pub fn base_timestamp(&self) -> i64 {
        i64::from_be_bytes(self.bytes_at(BASE_TIMESTAMP_AT))
    }

    /// Latest time of a record in ms. In metadata files it is equal to the base timestamp.
    pub fn max_timestamp(&self) -> i64 {
        i64::from_be_bytes(self.bytes_at(MAX_TIMESTAMP_AT))
    }

    /// Producer id; −1 in metadata files.
    pub fn producer_id(&self) -> i64 {
        i64::from_be_bytes(self.bytes_at(PRODUCER_ID_AT))
    }

    /// Number of records according to the header.
    pub fn count(&self) -> i32 {
        i32::from_be_bytes(self.bytes_at(COUNT_AT))
    }

    /// Size in bytes, header included.
    pub fn size(&self) -> usize {
        self.bytes.len()
    }

    pub fn bytes(&self) -> &Bytes {
        &self.bytes
    }

    /// Iterates over the records, and checks each of them when it is reached.
    pub fn records(&self) -> Records {
        self.records_with(RecordRules::Raft)
    }

    /// Like [`Batch::records`], but validates the records according to `rules`.
    pub fn records_with(&self, rules: RecordRules) -> Records {
        Records::new(self, rules)
    }

    /// Decodes the metadata records of a data (non-control) batch.
    pub fn data_records(&self) -> Result<Vec<VersionedRecord>, RecordError> {
        self.data_records_in(Schemas::Published)
    }

    /// Like [`Batch::data_records`], but `schemas` may include the record types of a custom Kafka build.
    #[doc(hidden)]
    pub fn data_records_in(&self, schemas: Schemas) -> Result<Vec<VersionedRecord>, RecordError> {
        // Most batches have one record. The count in the header is not used, because it can be wrong.
        let mut records = Vec::with_capacity(1);
        for record in self.records() {
            records.push(record?.data(self, schemas)?);
        }
        Ok(records)
    }

    /// Like [`Batch::data_records`], but batches with equal records share the result through a thread-local cache.
    pub fn shared_data_records(&self) -> Result<Arc<Vec<VersionedRecord>>, RecordError> {
        thread_local!(static DECODED: RecentResults<Arc<Vec<VersionedRecord>>> = const { RecentResults::new() });
        DECODED.with(|cache| self.decode_cached(cache, Batch::data_records))
    }

    /// The result of [`Batch::data_records_in`], cached unless `schemas` adds record types.
    #[doc(hidden)]
    pub fn shared_data_records_in(
        &self,
        schemas: Schemas,
    ) -> Result<Arc<Vec<VersionedRecord>>, RecordError> {
        if schemas.has_new_records() {
            self.data_records_in(schemas).map(Arc::new)
        } else {
            self.shared_data_records()
        }
    }

    /// Like [`Batch::control_records`], but batches with equal records share the result through a thread-local cache.
    pub fn shared_control_records(&self) -> Result<Arc<Vec<ControlRecord>>, RecordError> {
        thread_local!(static DECODED: RecentResults<Arc<Vec<ControlRecord>>> = const { RecentResults::new() });
        DECODED.with(|cache| self.decode_cached(cache, Batch::control_records))
    }

    fn decode_cached<T>(
        &self,
        cache: &RecentResults<Arc<T>>,
        decode: fn(&Batch) -> Result<T, RecordError>,
    ) -> Result<Arc<T>, RecordError> {
        let decode = || decode(self).map(Arc::new);
        // The cache key starts at the record count: without compression, no earlier header field affects decoding.
        match self.compression() {
            0 => cache.get_or_try_compute(&self.bytes[COUNT_AT..], decode),
            _ => decode(),
        }
    }

    /// Whether this is a data batch for which [`Batch::data_records`] succeeds.
    pub fn is_valid_data(&self) -> bool {
        !self.is_control()
            && self.records().all(|record| {
                record.is_ok_and(|record| record.data(self, Schemas::Published).is_ok())
            })
    }

    /// The control records of a control batch.
    pub fn control_records(&self) -> Result<Vec<ControlRecord>, RecordError> {
        self.records().map(|record| record?.control(self)).collect()
    }
}

/// The same result as [`slice::partition_point`], but the search begins at the end. Readers of a log nearly always want
/// its last batches, so the cost does not depend on the length of the log.
pub fn partition_point_near_end<T>(log: &[T], is_before: impl Fn(&T) -> bool) -> usize {
    let (mut end, mut step) = (log.len(), 1);
    while end >= step && !is_before(&log[end - step]) {
        end -= step;
        step *= 2;
    }
    let start = (end + 1).saturating_sub(step);
    start + log[start..end].partition_point(is_before)
}

impl std::fmt::Debug for Batch {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Batch")
            .field("base_offset", &self.base_offset())
            .field("last_offset", &self.last_offset())
            .field("leader_epoch", &self.leader_epoch())
            .field("control", &self.is_control())
            .field("count", &self.count())
            .field("size", &self.size())
            .field("checksum", &self.stored_checksum())
            .finish_non_exhaustive()
    }
}

#[cfg(test)]
mod tests;
