//! Compressed batches. Kafka never writes them to metadata files, but can read them (`4.4:raft/…/RecordsIterator.java`).

use std::io::Read as _;

use bytes::Bytes;
use flate2::read::MultiGzDecoder;

use super::{
    ATTRIBUTES_AT, BATCH_OVERHEAD, Batch, COMPRESSION_MASK, LENGTH_AT, LOG_OVERHEAD,
    MAX_BATCH_SIZE_BYTES,
};
use crate::FileKind;

const GZIP_MAGIC: [u8; 2] = [0x1f, 0x8b];

/// Why the records of a compressed batch are not available.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum CodecError {
    #[error("records compressed with {0}")]
    Unsupported(&'static str),
    #[error("more than {MAX_BATCH_SIZE_BYTES} bytes of decompressed records")]
    TooLarge,
    /// The data is corrupt, so Kafka cannot read it either.
    #[error("compression codec {0} with data that cannot be decompressed")]
    Corrupt(i16),
}

/// Returns the batch's unchanged header, followed by its decompressed records.
pub(super) fn decompress(batch: &Batch) -> Result<Bytes, CodecError> {
    let (header, records) = batch.bytes().split_at(BATCH_OVERHEAD);
    match batch.compression() {
        // Codec 1 is gzip. Checking its magic bytes avoids allocating a decoder for a batch whose attributes are corrupt.
        1 if records.starts_with(&GZIP_MAGIC) => {}
        2 => return Err(CodecError::Unsupported("snappy")),
        3 => return Err(CodecError::Unsupported("lz4")),
        4 => return Err(CodecError::Unsupported("zstd")),
        codec => return Err(CodecError::Corrupt(codec)),
    }
    let mut bytes = header.to_vec();
    let mut decoder = MultiGzDecoder::new(records).take(MAX_BATCH_SIZE_BYTES as u64 + 1);
    match decoder.read_to_end(&mut bytes) {
        Ok(..=MAX_BATCH_SIZE_BYTES) => Ok(bytes.into()),
        Ok(_) => Err(CodecError::TooLarge),
        Err(_) => Err(CodecError::Corrupt(batch.compression())),
    }
}

/// A batch that Kafka may be able to read, but this crate cannot. Its file cannot be simulated faithfully.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the batch at byte {position} has {cause}, which kraftsim cannot read")]
pub struct UnsupportedBatch {
    position: usize,
    cause: CodecError,
}

/// The first [`UnsupportedBatch`] in a file, if any. For an uncompressed batch, only its header is read.
pub fn first_unsupported(kind: FileKind, content: &Bytes) -> Option<UnsupportedBatch> {
    // Only these files contain batches. `Legacy` is `bootstrap.checkpoint`.
    if !matches!(
        kind,
        FileKind::Segment | FileKind::Checkpoint | FileKind::Legacy
    ) {
        return None;
    }
    let mut position = 0;
    loop {
        let rest = &content[position..];
        let length = i32::from_be_bytes(*rest.get(LENGTH_AT..)?.first_chunk()?);
        let size = LOG_OVERHEAD + usize::try_from(length).ok()?;
        if !(BATCH_OVERHEAD..=rest.len()).contains(&size) {
            return None;
        }
        // If the checksum is wrong, the batch is corrupt rather than unsupported.
        if i16::from(rest[ATTRIBUTES_AT + 1]) & COMPRESSION_MASK != 0
            && let Ok(batch) = Batch::parse("", &content.slice(position..position + size))
            && let Err(cause @ (CodecError::Unsupported(_) | CodecError::TooLarge)) =
                decompress(&batch)
        {
            return Some(UnsupportedBatch { position, cause });
        }
        position += size;
    }
}
