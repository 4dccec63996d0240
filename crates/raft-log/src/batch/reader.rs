//! [`BatchReader`]: finds the batches in a file.

use bytes::Bytes;

use super::{BATCH_OVERHEAD, Batch, LENGTH_AT, LOG_OVERHEAD, MAGIC_AT};
use crate::{Corrupt, CorruptionKind, Damage};

/// The minimum length of a batch that Kafka's readers accept for any magic (`LegacyRecord.RECORD_OVERHEAD_V0`).
const MIN_LENGTH: usize = 14;

/// Whether a reader verifies the CRC of each batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Checksum {
    /// Used for the log and checkpoints: a wrong CRC is an error.
    Verify,
    /// Used for `bootstrap.checkpoint`. Kafka's `BatchFileReader` never checks the CRC. If a batch reaches beyond the
    /// end of the file, it counts as torn, whatever its magic byte is.
    Ignore,
}

/// Reads the batches of a file from byte `from` on, and verifies their checksums.
///
/// The iterator ends at the end of the file. At corrupt bytes, it returns one error and ends.
/// [`BatchReader::position`] is then the end of the valid part: every byte before it belongs to a returned batch.
pub fn read_batches(file: &str, bytes: &Bytes, from: u64) -> BatchReader {
    read_batches_with(file, bytes, from, Checksum::Verify)
}

/// Like [`read_batches`], but the caller decides whether checksums are verified.
pub fn read_batches_with(file: &str, bytes: &Bytes, from: u64, checksum: Checksum) -> BatchReader {
    let position = from.min(bytes.len() as u64) as usize;
    BatchReader {
        file: file.to_owned(),
        bytes: bytes.clone(),
        position,
        base_position: 0,
        checksum,
        is_finished: false,
    }
}

/// Iterator over the batches of a file; see [`read_batches`].
#[derive(Clone, Debug)]
pub struct BatchReader {
    file: String,
    bytes: Bytes,
    position: usize,
    /// The position of `bytes` in the file.
    base_position: usize,
    checksum: Checksum,
    is_finished: bool,
}

impl BatchReader {
    /// Sets the file position of the first byte, which is added to all reported positions.
    pub(super) fn with_base_position(self, base_position: usize) -> Self {
        BatchReader {
            base_position,
            ..self
        }
    }

    /// The bytes after the last batch that was returned.
    pub(crate) fn remaining(&self) -> &[u8] {
        &self.bytes[self.position..]
    }

    /// The file position after the last batch that was returned.
    pub fn position(&self) -> u64 {
        (self.base_position + self.position) as u64
    }

    fn next_batch(&mut self) -> Result<Batch, Corrupt> {
        let start = self.base_position + self.position;
        let rest = self.remaining();
        let torn = |expected: &str| {
            let found = format!("the end of the file after {} bytes", rest.len());
            Corrupt::torn(&self.file, (start + rest.len()) as u64, expected, found)
        };
        let invalid = |field_at: usize, expected: &str, found: String| {
            Corrupt::invalid(&self.file, (start + field_at) as u64, expected, found)
        };
        // Kafka reads all bytes up to the magic byte before it checks the length
        // (4.4:clients/…/internal/ByteBufferLogInputStream.java).
        if rest.len() <= MAGIC_AT {
            return Err(torn("a whole batch header"));
        }
        let mut length = [0; 4];
        length.copy_from_slice(&rest[LENGTH_AT..LENGTH_AT + 4]);
        let length = i32::from_be_bytes(length);
        let wrong_length = |minimum: usize| {
            let expected = format!("a batch length of at least {minimum}");
            invalid(LENGTH_AT, &expected, length.to_string())
        };
        let magic = rest[MAGIC_AT] as i8;
        let wrong_magic = || invalid(MAGIC_AT, "magic 2", format!("magic {magic}"));
        // The order of these checks decides whether an invalid tail is torn (an incomplete write, which ends the file) or corrupt
        // (an error). Kafka's log reader (`Checksum::Verify`) checks the magic before the size; `BatchFileReader` does not.
        let size = match usize::try_from(length) {
            Ok(length) if length >= MIN_LENGTH => length + LOG_OVERHEAD,
            _ => return Err(wrong_length(MIN_LENGTH)),
        };
        if self.checksum == Checksum::Verify && !(0..=2).contains(&magic) {
            return Err(wrong_magic());
        }
        if size > rest.len() {
            let expected = format!("a batch of {size} bytes from byte {start} on");
            return Err(torn(&expected));
        }
        if magic != 2 {
            return Err(wrong_magic());
        }
        if size < BATCH_OVERHEAD {
            return Err(wrong_length(BATCH_OVERHEAD - LOG_OVERHEAD));
        }
        let batch = Batch::new_unchecked(self.bytes.slice(self.position..self.position + size));
        if self.checksum == Checksum::Verify {
            let (stored, computed) = (batch.stored_checksum(), batch.computed_checksum());
            if stored != computed {
                let expected = format!("CRC-32C {computed:08x} of the batch at byte {start}");
                let found = format!("{stored:08x}");
                return Err(invalid(super::CRC_AT, &expected, found));
            }
        }
        Ok(batch)
    }
}

impl Iterator for BatchReader {
    type Item = Result<Batch, Corrupt>;

    fn next(&mut self) -> Option<Self::Item> {
        if self.is_finished || self.position == self.bytes.len() {
            return None;
        }
        let next = self.next_batch().map_err(|error| match error.damage {
            Damage::Invalid => error.with_kind(CorruptionKind::Batch),
            Damage::Torn => error,
        });
        match &next {
            Ok(batch) => self.position += batch.size(),
            Err(_) => self.is_finished = true,
        }
        Some(next)
    }
}
