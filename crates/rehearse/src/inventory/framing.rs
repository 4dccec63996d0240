//! Finds and reframes the batches in the bytes of a metadata file. `raft_log::batch` describes the header.

use std::ops::Range;

use bytes::Bytes;
use raft_log::batch::{Batch, Checksum, LOG_OVERHEAD, read_batches_with};

/// The length of the batch, which the checksum does not cover.
pub(crate) const LENGTH: Range<usize> = 8..LOG_OVERHEAD;
pub(crate) const MAGIC: usize = 16;
/// Producer id, producer epoch and base sequence, which are all -1 in a metadata file.
pub(crate) const PRODUCER: Range<usize> = 43..57;

pub(crate) fn first_batch(bytes: &Bytes, checksum: Checksum) -> Option<Batch> {
    read_batches_with("", bytes, 0, checksum).next()?.ok()
}

/// Whether the bytes begin with the fixed fields of a batch header.
pub(crate) fn begins_header(bytes: &[u8]) -> bool {
    bytes.get(MAGIC) == Some(&2) && bytes.get(PRODUCER) == Some(&[0xff; 14])
}

/// Makes the length field match the size of `batch`.
pub(crate) fn set_length(batch: &mut [u8]) {
    let length = (batch.len() - LOG_OVERHEAD) as i32;
    batch[LENGTH].copy_from_slice(&length.to_be_bytes());
}
