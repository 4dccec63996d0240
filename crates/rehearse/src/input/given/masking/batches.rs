//! Masks a file of record batches. A valid batch stays valid, and a damaged one stays damaged in the same way.

use std::io::{self, Read, Write as _};
use std::ops::Range;

use bytes::{Buf as _, Bytes};
use flate2::read::MultiGzDecoder;
use flate2::{Compression, GzBuilder};
use raft_log::batch::{BATCH_OVERHEAD, Batch, Checksum, MAX_BATCH_SIZE_BYTES};

use super::erase::{MASK, erase};
use super::records::Masker;
use crate::inventory::framing::{LENGTH, MAGIC, PRODUCER, begins_header, first_batch, set_length};

// The fields of a batch header: see `raft_log::batch`.
const CRC: Range<usize> = 17..21;
const CODEC: usize = 22;

const CODEC_BITS: u8 = 0x07;
const GZIP: i16 = 1;
/// The longest comment that a gzip reader accepts.
const MAX_PADDING: usize = 65_535;
/// How much of a file is examined at once. `collect` may share its memory with a server, so it never holds a whole segment.
const WINDOW: usize = 2 * MAX_BATCH_SIZE_BYTES;

/// Reads the masked form of `input`.
pub(super) struct MaskedBatches<'a, R> {
    /// `None` once it has ended.
    input: Option<R>,
    unmasked: Bytes,
    masked: Bytes,
    /// Whether Kafka verifies the checksums of this file.
    checksum: Checksum,
    records: &'a mut Masker,
}

impl<R: Read> Read for MaskedBatches<'_, R> {
    fn read(&mut self, buffer: &mut [u8]) -> io::Result<usize> {
        if self.masked.is_empty() {
            self.fill_window()?;
            self.masked = self.mask_next();
        }
        let count = buffer.len().min(self.masked.len());
        self.masked.copy_to_slice(&mut buffer[..count]);
        Ok(count)
    }
}

impl<'a, R: Read> MaskedBatches<'a, R> {
    pub(super) fn new(input: R, checksum: Checksum, records: &'a mut Masker) -> Self {
        MaskedBatches {
            input: Some(input),
            unmasked: Bytes::new(),
            masked: Bytes::new(),
            checksum,
            records,
        }
    }

    fn fill_window(&mut self) -> io::Result<()> {
        while self.unmasked.len() < WINDOW
            && let Some(input) = &mut self.input
        {
            let mut bytes = std::mem::take(&mut self.unmasked).to_vec();
            if input.take(WINDOW as u64).read_to_end(&mut bytes)? < WINDOW {
                self.input = None;
            }
            self.unmasked = bytes.into();
        }
        Ok(())
    }

    /// Masks the next batch, or else the bytes up to the next header.
    fn mask_next(&mut self) -> Bytes {
        if let Some(batch) = first_batch(&self.unmasked, self.checksum) {
            self.unmasked.advance(batch.size());
            return mask_batch(&batch, self.records);
        }
        // A header at the end of the window is found in the next one.
        let searchable = self.unmasked.len() - self.input.as_ref().map_or(0, |_| BATCH_OVERHEAD);
        let framed = first_batch(&self.unmasked, Checksum::Ignore);
        let limit = framed.map_or(searchable, |batch| batch.size());
        let end = (1..limit).find(|at| begins_header(&self.unmasked[*at..]));
        mask_damage(&self.unmasked.split_to(end.unwrap_or(limit))).into()
    }
}

fn has_valid_checksum(batch: &[u8]) -> bool {
    batch[CRC] == crc32c::crc32c(&batch[CRC.end..]).to_be_bytes()
}

/// Gives `masked` a checksum that is right or wrong like that of `original`. The original one would confirm a guess of a password.
fn copy_validity(original: &[u8], masked: &mut [u8]) {
    let crc = crc32c::crc32c(&masked[CRC.end..]);
    let crc = if has_valid_checksum(original) {
        crc
    } else {
        !crc
    };
    masked[CRC].copy_from_slice(&crc.to_be_bytes());
}

/// Erases bytes that are no valid batch, except for what a reader reports of them: a header, or else its length and its magic.
fn mask_damage(original: &[u8]) -> Vec<u8> {
    let mut masked = original.to_vec();
    erase(&mut masked);
    // The damage may have hit a byte or two of the header itself.
    let producer = original.get(PRODUCER).unwrap_or_default();
    let has_header = original.len() >= BATCH_OVERHEAD
        && producer.iter().filter(|byte| matches!(byte, 0xff)).count() >= PRODUCER.len() - 2;
    let kept = if has_header {
        0..BATCH_OVERHEAD
    } else if original.starts_with(&[0, 0]) && original.get(MAGIC).is_none_or(|magic| *magic == 2) {
        0..MAGIC
    } else if original.len() > MAGIC {
        LENGTH
    } else {
        0..0
    };
    for at in kept.chain([MAGIC]).filter(|at| *at < original.len()) {
        masked[at] = original[at];
    }
    if has_header {
        copy_validity(original, &mut masked);
    }
    masked
}

fn mask_batch(batch: &Batch, records: &mut Masker) -> Bytes {
    let original = batch.bytes();
    let mut masked = match batch.compression() {
        0 => records.mask_records(batch),
        _ => mask_compressed(batch, records),
    };
    if masked == *original {
        return original.clone();
    }
    copy_validity(original, &mut masked);
    masked.into()
}

/// Kafka writes no compressed metadata, but reads it.
fn mask_compressed(batch: &Batch, records: &mut Masker) -> Vec<u8> {
    let (header, compressed) = batch.bytes().split_at(BATCH_OVERHEAD);
    let mut plain = header.to_vec();
    let mut decoder = MultiGzDecoder::new(compressed).take(MAX_BATCH_SIZE_BYTES as u64 + 1);
    if batch.compression() != GZIP || decoder.read_to_end(&mut plain).is_err() {
        let mut masked = batch.bytes().to_vec();
        erase(&mut masked[BATCH_OVERHEAD..]);
        return masked;
    }
    plain[CODEC] &= !CODEC_BITS;
    set_length(&mut plain);
    let plain = first_batch(&plain.into(), Checksum::Ignore).expect("it has a header and a length");
    let masked = records.mask_records(&plain);
    // At the limit, the rest has not been examined.
    if masked == *plain.bytes() && decoder.limit() > 0 {
        return batch.bytes().to_vec();
    }
    let compress = |builder: GzBuilder| {
        let mut encoder = builder.write(header.to_vec(), Compression::best());
        let written = encoder.write_all(&masked[BATCH_OVERHEAD..]);
        written
            .and_then(|()| encoder.finish())
            .expect("a vector can grow")
    };
    let mut result = compress(GzBuilder::new());
    // A comment, which ends with a zero, restores the size.
    if let Some(padding) = batch.size().checked_sub(result.len() + 1) {
        result = compress(GzBuilder::new().comment(vec![MASK; padding.min(MAX_PADDING)]));
    }
    set_length(&mut result);
    result
}
