//! Finds the end offset of a topic's segment by reading and verifying the batches from the last index entry onwards.

use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use bytes::Buf as _;
use crc32c::{Crc32cWriter, crc32c};
use disk::regular::{self, RegularFile};
use raft_log::batch::{BATCH_OVERHEAD, LOG_OVERHEAD};
use serde::{Deserialize, Serialize};

/// The size of the batch header up to and including the last offset delta (`4.4:clients/…/record/internal/DefaultRecordBatch.java`).
const HEADER_BYTES: usize = 27;
const MAGIC_AT: usize = 16;
const CRC_AT: usize = 17;
const ATTRIBUTES_AT: usize = 21;
const LAST_OFFSET_DELTA_AT: usize = 23;
const INDEX_ENTRY_BYTES: u64 = 8;

/// Why the offsets of a partition folder are unknown.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize, thiserror::Error)]
#[serde(rename_all = "kebab-case")]
#[non_exhaustive]
pub enum UnreadableReason {
    #[error("a compaction has left a .swap file")]
    SwapFile,
    #[error("a segment has a message format before version 2")]
    OldFormat,
    #[error("an offset index does not match its segment")]
    WrongIndex,
    #[error("a file could not be read, or kept changing")]
    Unreadable,
    #[error("a batch has a wrong checksum")]
    WrongChecksum,
}

impl From<io::Error> for UnreadableReason {
    fn from(_: io::Error) -> Self {
        UnreadableReason::Unreadable
    }
}

/// Where a segment ends.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct SegmentEnd {
    /// The offset after its last complete batch.
    pub(crate) offset: i64,
    /// The end offset of a trailing torn batch, according to its header or the time index. `None` if there is no such batch.
    pub(crate) torn_end: Option<i64>,
    /// The number of bytes after the last complete batch.
    pub(crate) trailing_bytes: u64,
    /// Whether the last offset index entry does not point to its batch. Kafka trusts this entry after a clean shutdown.
    pub(crate) has_wrong_index: bool,
    /// Whether there is an offset gap between two batches that were read.
    pub(crate) skips_offsets: bool,
    pub(crate) first_batch: Option<Fingerprint>,
    pub(crate) last_batch: Option<Fingerprint>,
}

/// A batch's `((base offset, leader epoch), top 16 bits of the CRC)`: see [`raft_log::SegmentOffsets::samples`].
type Fingerprint = ((i64, i32), u16);

fn fingerprint(header: &[u8]) -> Fingerprint {
    (
        ((&header[..]).get_i64(), (&header[LOG_OVERHEAD..]).get_i32()),
        (&header[CRC_AT..]).get_u16(),
    )
}

/// Scans the batches in the next `remaining` bytes. `end` is the end offset so far, initially the segment's base offset. As in Kafka's
/// recovery, the log ends before the first invalid header.
pub(crate) fn scan_stream(
    input: &mut dyn Read,
    mut remaining: u64,
    mut end: i64,
) -> Result<SegmentEnd, UnreadableReason> {
    let (mut torn_end, mut summary) = (None, SegmentEnd::default());
    while remaining > 0 {
        let mut header = [0; HEADER_BYTES];
        input.read_exact(&mut header[..remaining.min(HEADER_BYTES as u64) as usize])?;
        let mut fields = header.as_slice();
        let (base, length) = (fields.get_i64(), fields.get_i32());
        let delta = (&header[LAST_OFFSET_DELTA_AT..]).get_i32();
        let size = u64::try_from(length).unwrap_or(0) + LOG_OVERHEAD as u64;
        if header[MAGIC_AT] < 2 && length > 0 && base >= end && size <= remaining {
            return Err(UnreadableReason::OldFormat);
        }
        if header[MAGIC_AT] != 2
            || base < end
            || delta < 0
            || !(BATCH_OVERHEAD as u64..=remaining).contains(&size)
        {
            // Trust the offset delta of a torn batch only if its magic and base offset are right; otherwise assume one record.
            let torn_delta = if (header[MAGIC_AT], base) == (2, end) {
                delta.max(0)
            } else {
                0
            };
            // An all-zero header is the padding of a preallocated segment, not a torn batch.
            torn_end = (header != [0; HEADER_BYTES])
                .then(|| end.saturating_add(i64::from(torn_delta) + 1));
            break;
        }
        let mut crc = Crc32cWriter::new_with_seed(io::sink(), crc32c(&header[ATTRIBUTES_AT..]));
        io::copy(&mut input.take(size - HEADER_BYTES as u64), &mut crc)?;
        // Kafka truncates a batch with a bad CRC after a crash, but not after a clean shutdown, so the end offset is ambiguous.
        if crc.crc32c() != (&header[CRC_AT..]).get_u32() {
            return Err(UnreadableReason::WrongChecksum);
        }
        summary.skips_offsets |= summary.last_batch.is_some() && base > end;
        summary.last_batch = Some(fingerprint(&header));
        summary.first_batch = summary.first_batch.or(summary.last_batch);
        (remaining, end) = (
            remaining - size,
            base.checked_add(i64::from(delta) + 1)
                .ok_or(UnreadableReason::Unreadable)?,
        );
    }
    Ok(SegmentEnd {
        offset: end,
        torn_end,
        trailing_bytes: remaining,
        ..summary
    })
}

/// Finds the end of a segment file. The scan starts at the last offset index entry, so a full segment needs only a few reads.
pub(crate) fn scan_file(path: &Path, base: i64) -> Result<SegmentEnd, UnreadableReason> {
    // Read the index first. A broker writes the segment before the index, so the entry then points inside the segment.
    let entry = last_index_entry(&path.with_extension("index"));
    let RegularFile { file, metadata } = regular::open(path)?;
    let mut input = BufReader::new(&file);
    let mut scan_from = |position: u64| {
        input.seek(SeekFrom::Start(position))?;
        scan_stream(&mut input, metadata.len().saturating_sub(position), base)
    };
    // Try the index entry first. If it is wrong, or points past the end after a crash, fall back to scanning the whole segment.
    if let Some((delta, position)) = entry {
        match scan_from(position.into()) {
            Ok(end) if end.offset - base > delta.into() => {
                let mut header = [0; HEADER_BYTES];
                file.read_exact_at(&mut header, 0)?;
                return Ok(SegmentEnd {
                    first_batch: Some(fingerprint(&header)),
                    ..end
                });
            }
            Err(UnreadableReason::WrongChecksum) => return Err(UnreadableReason::WrongChecksum),
            _ => {}
        }
    }
    let end = scan_from(0)?;
    let is_inside = |(_, position)| u64::from(position) < metadata.len() - end.trailing_bytes;
    Ok(SegmentEnd {
        has_wrong_index: entry.is_some_and(is_inside),
        ..end
    })
}

/// The offset after the last entry in the time index of a closed segment. `None` if the index is missing or empty.
pub(crate) fn time_index_end(time_index: &Path, base: i64) -> Option<i64> {
    let RegularFile { file, metadata } = regular::open(time_index).ok()?;
    // An entry is a timestamp of 8 bytes and a relative offset of 4.
    let mut entry = [0; 12];
    file.read_exact_at(&mut entry, metadata.len().checked_sub(12)?)
        .ok()?;
    let mut fields = entry.as_slice();
    (fields.get_i64() > 0).then(|| base.saturating_add(i64::from(fields.get_u32()) + 1))
}

/// The relative offset and file position in the last index entry, ignoring zero padding. `None` for a missing or empty index.
fn last_index_entry(index: &Path) -> Option<(u32, u32)> {
    let RegularFile { file, metadata } = regular::open(index).ok()?;
    let (mut low, mut high, mut last) = (0, metadata.len() / INDEX_ENTRY_BYTES, None);
    // Probe the end first, because the index of a closed segment has no padding.
    let mut middle = high.checked_sub(1)?;
    while low < high {
        let mut entry = [0; 8];
        file.read_exact_at(&mut entry, middle * INDEX_ENTRY_BYTES)
            .ok()?;
        match u64::from_be_bytes(entry) {
            0 => high = middle,
            entry => (low, last) = (middle + 1, Some(((entry >> 32) as u32, entry as u32))),
        }
        middle = low.midpoint(high);
    }
    last
}

#[cfg(test)]
mod tests {
    use super::*;

    /// A batch of 100 bytes with five records.
    fn batch(base: i64) -> Vec<u8> {
        let mut bytes = [&base.to_be_bytes()[..], &88_i32.to_be_bytes(), &[0; 88]].concat();
        (bytes[MAGIC_AT], bytes[26]) = (2, 4);
        bytes[HEADER_BYTES..].fill(1);
        let crc = crc32c(&bytes[ATTRIBUTES_AT..]);
        bytes[CRC_AT..ATTRIBUTES_AT].copy_from_slice(&crc.to_be_bytes());
        bytes
    }

    #[test]
    fn zeroed_bytes_never_count_as_records() {
        let folder = tempfile::tempdir().unwrap();
        let segment = folder.path().join("0.log");
        for index in [&[][..], &[0, 0, 0, 14, 0, 0, 0, 200]] {
            std::fs::write(segment.with_extension("index"), index).unwrap();
            for intact in 0..=300 {
                let mut bytes = [batch(20), batch(25), batch(30)].concat();
                bytes[intact..].fill(0);
                std::fs::write(&segment, &bytes).unwrap();
                match scan_file(&segment, 20) {
                    Ok(end) => assert_eq!(end.offset, 20 + 5 * (intact as i64 / 100)),
                    Err(_) => assert_ne!(intact % 100, 0),
                }
            }
        }
    }

    #[test]
    fn a_truncated_segment_ends_after_its_last_complete_batch_with_any_index() {
        let folder = tempfile::tempdir().unwrap();
        let (segment, content) = (
            folder.path().join("0.log"),
            [batch(20), batch(25), batch(30)].concat(),
        );
        let indexes: [&[u32]; 4] = [&[], &[9, 100, 0, 0, 0, 0], &[9, 100, 14, 200], &[9, 57]];
        for index in indexes {
            let entries: Vec<u8> = index.iter().flat_map(|part| part.to_be_bytes()).collect();
            std::fs::write(segment.with_extension("index"), entries).unwrap();
            for size in 0..=content.len() {
                std::fs::write(&segment, &content[..size]).unwrap();
                let offset = 20 + 5 * (size as i64 / 100);
                let torn_end = match size % 100 {
                    ..8 => None,
                    8..HEADER_BYTES => Some(offset + 1),
                    _ => Some(offset + 5),
                };
                let end = SegmentEnd {
                    offset,
                    torn_end,
                    trailing_bytes: size as u64 % 100,
                    first_batch: (size >= 100).then(|| fingerprint(&content)),
                    last_batch: content[..size].chunks_exact(100).last().map(fingerprint),
                    ..SegmentEnd::default()
                };
                let has_wrong_index = index == [9, 57] && size >= 100;
                let expected = Ok(SegmentEnd {
                    has_wrong_index,
                    ..end
                });
                assert_eq!(scan_file(&segment, 20), expected, "{size} {index:?}");
                assert_eq!(scan_stream(&mut &content[..size], size as u64, 20), Ok(end));
            }
        }
    }
}
