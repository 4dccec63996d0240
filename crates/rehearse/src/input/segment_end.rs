//! Finds the end offset of a topic's segment by reading and verifying the batches from the last index entry onwards.

use std::io::{self, BufReader, Read, Seek, SeekFrom};
use std::ops::Range;
use std::os::unix::fs::FileExt as _;
use std::path::Path;

use bytes::Buf as _;
use crc32c::{Crc32cWriter, crc32c, crc32c_append};
use disk::regular::{self, RegularFile};
use raft_log::batch::{BATCH_OVERHEAD, LOG_OVERHEAD};

use crate::UnreadFolder;

/// The size of the batch header up to and including the last offset delta (`4.4:clients/…/record/internal/DefaultRecordBatch.java`).
const HEADER_BYTES: usize = 27;
const MAGIC_AT: usize = 16;
const CRC_AT: usize = 17;
const ATTRIBUTES_AT: usize = 21;
const LAST_OFFSET_DELTA_AT: usize = 23;
const INDEX_ENTRY_BYTES: u64 = 8;
/// How far to search for the end of a batch whose length cannot be right. By default, Kafka accepts batches of about 1 MiB.
const MAX_SEARCH_BYTES: u64 = 16 << 20;

/// Why `collect` could not summarize a partition folder.
pub(crate) fn describe(reason: UnreadFolder) -> &'static str {
    match reason {
        UnreadFolder::SwapFile => "a compaction has left a .swap file",
        UnreadFolder::OldFormat => "a segment has a message format before version 2",
        UnreadFolder::WrongIndex => "an offset index does not match its segment",
        UnreadFolder::WrongChecksum => "a batch has a wrong checksum",
        _ => "a file could not be read, or kept changing",
    }
}

impl From<io::Error> for UnreadFolder {
    fn from(_: io::Error) -> Self {
        UnreadFolder::Unreadable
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
    /// The position of the last batch that follows an offset gap, among those that were read.
    pub(crate) after_gap_at: Option<u64>,
    /// The position of a complete batch with a wrong length or magic, at which the scan ended.
    pub(crate) unframed_at: Option<u64>,
    /// The position of a batch whose offset or leader epoch contradicts its neighbours, the segment's name or the index.
    pub(crate) misordered_at: Option<u64>,
    pub(crate) last_batch_at: u64,
    pub(crate) first_batch: Option<Fingerprint>,
    pub(crate) last_batch: Option<Fingerprint>,
    /// The highest timestamp in the last batch, if it has one.
    pub(crate) timestamp: Option<i64>,
    pub(crate) size: u64,
}

/// Which batches of a segment are read and verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Batches {
    FromLastIndexEntry,
    All,
}

/// A batch's `((base offset, leader epoch), top 16 bits of the CRC)`: see [`raft_log::SegmentOffsets::samples`].
type Fingerprint = ((i64, i32), u16);

fn fingerprint(header: &[u8]) -> Fingerprint {
    (
        ((&header[..]).get_i64(), (&header[LOG_OVERHEAD..]).get_i32()),
        (&header[CRC_AT..]).get_u16(),
    )
}

/// What a header and the bytes after it turn out to be.
enum Frame {
    /// A batch with a valid checksum: its size and its highest timestamp.
    Batch(u64, i64),
    /// A complete batch by its checksum, which covers neither the length nor the magic. One of these is wrong.
    Unframed,
    /// The start of a batch, or garbage.
    Torn,
}

/// Reads the rest of a batch. `remaining` includes the header, and `end` is the end offset so far.
fn read_frame(
    header: &[u8; HEADER_BYTES],
    input: &mut dyn Read,
    remaining: u64,
    end: i64,
) -> Result<Frame, UnreadFolder> {
    let mut fields = header.as_slice();
    let (base, length) = (fields.get_i64(), fields.get_i32());
    let size = u64::try_from(length).unwrap_or(0) + LOG_OVERHEAD as u64;
    let is_framed = (BATCH_OVERHEAD as u64..=remaining).contains(&size);
    if is_framed {
        let mut timestamps = [0; 16];
        input.read_exact(&mut timestamps)?;
        let seed = crc32c_append(crc32c(&header[ATTRIBUTES_AT..]), &timestamps);
        let mut crc = Crc32cWriter::new_with_seed(io::sink(), seed);
        let rest = size - (HEADER_BYTES + timestamps.len()) as u64;
        io::copy(&mut input.take(rest), &mut crc)?;
        if crc.crc32c() == (&header[CRC_AT..]).get_u32() {
            return Ok(match header[MAGIC_AT] {
                2 => Frame::Batch(size, (&timestamps[8..]).get_i64()),
                _ => Frame::Unframed,
            });
        }
    }
    match header[MAGIC_AT] {
        ..2 if length > 0 && base >= end && size <= remaining => Err(UnreadFolder::OldFormat),
        // Kafka truncates a batch with a bad CRC after a crash, but not after a clean shutdown, so the end offset is ambiguous.
        2 if is_framed && base >= end => Err(UnreadFolder::WrongChecksum),
        2 if !is_framed && is_complete(header, input, remaining)? => Ok(Frame::Unframed),
        _ => Ok(Frame::Torn),
    }
}

/// Whether the checksum in `header` matches the bytes up to the next header, the padding, or the end of the file.
fn is_complete(header: &[u8], input: &mut dyn Read, remaining: u64) -> io::Result<bool> {
    let limit = remaining.saturating_sub(HEADER_BYTES as u64);
    let mut rest = Vec::new();
    input
        .take(limit.min(MAX_SEARCH_BYTES))
        .read_to_end(&mut rest)?;
    let mut crc = crc32c(&header[ATTRIBUTES_AT..]);
    Ok((1..=rest.len()).any(|end| {
        crc = crc32c_append(crc, &rest[end - 1..end]);
        crc == (&header[CRC_AT..]).get_u32()
            && matches!(rest.get(end + MAGIC_AT), None | Some(0 | 2))
    }))
}

/// Scans a whole segment of `size` bytes whose name has the offset `base`.
pub(crate) fn scan_stream(
    input: &mut dyn Read,
    size: u64,
    base: i64,
) -> Result<SegmentEnd, UnreadFolder> {
    scan(input, 0..size, base, &mut |_| ())
}

/// Scans the batches at these positions of a segment, and passes the end offset of each to `on_batch`. As in Kafka's recovery, the log
/// ends before the first invalid header.
fn scan(
    input: &mut dyn Read,
    mut positions: Range<u64>,
    segment_base: i64,
    on_batch: &mut dyn FnMut(i64),
) -> Result<SegmentEnd, UnreadFolder> {
    let mut summary = SegmentEnd {
        offset: segment_base,
        size: positions.end,
        ..SegmentEnd::default()
    };
    while !positions.is_empty() {
        let (at, remaining) = (positions.start, positions.end - positions.start);
        let (mut header, end) = ([0; HEADER_BYTES], summary.offset);
        input.read_exact(&mut header[..remaining.min(HEADER_BYTES as u64) as usize])?;
        let ((base, epoch), _) = fingerprint(&header);
        let delta = (&header[LAST_OFFSET_DELTA_AT..]).get_i32().max(0);
        let frame = read_frame(&header, input, remaining, end)?;
        let Frame::Batch(size, timestamp) = frame else {
            // Trust the offset delta of a torn batch only if its magic and base offset are right; otherwise assume one record.
            let is_trusted = (header[MAGIC_AT], base) == (2, end);
            let count = 1 + if is_trusted { i64::from(delta) } else { 0 };
            // An all-zero header is the padding of a preallocated segment, not a torn batch.
            summary.torn_end = (header != [0; HEADER_BYTES]).then(|| end.saturating_add(count));
            summary.unframed_at = matches!(frame, Frame::Unframed).then_some(at);
            break;
        };
        // The indexes store offsets in 32 bits, relative to the segment's name.
        let offsets = end..segment_base.saturating_add(1 << 31);
        let previous_epoch = summary.last_batch.map(|((_, epoch), _)| epoch);
        if !offsets.contains(&base) || Some(epoch) < previous_epoch {
            // If the previous batch has skipped offsets, its offset is more likely to be the wrong one.
            let skipping = summary.after_gap_at;
            let skipping = skipping.filter(|gap| base < end && *gap == summary.last_batch_at);
            summary.misordered_at = skipping.or(Some(at));
            break;
        }
        if base > end && (at == 0 || summary.last_batch.is_some()) {
            summary.after_gap_at = Some(at);
        }
        (summary.last_batch, summary.last_batch_at) = (Some(fingerprint(&header)), at);
        summary.first_batch = summary.first_batch.or(summary.last_batch);
        summary.offset = base.saturating_add(i64::from(delta) + 1);
        summary.timestamp = (timestamp > 0).then_some(timestamp);
        on_batch(summary.offset);
        positions.start += size;
    }
    summary.trailing_bytes = positions.end.saturating_sub(positions.start);
    Ok(summary)
}

/// Finds the end of a segment file. From the last offset index entry, even a full segment needs only a few reads.
pub(crate) fn scan_file(
    path: &Path,
    base: i64,
    batches: Batches,
) -> Result<SegmentEnd, UnreadFolder> {
    // Read the index first. A broker writes the segment before the index, so the entry then points inside the segment.
    let entry = last_index_entry(&path.with_extension("index"));
    let RegularFile { file, metadata } = regular::open(path)?;
    let mut input = BufReader::new(&file);
    let mut scan_from = |position: u64, on_batch: &mut dyn FnMut(i64)| {
        input.seek(SeekFrom::Start(position))?;
        scan(&mut input, position..metadata.len(), base, on_batch)
    };
    let Some((delta, position)) = entry else {
        return scan_from(0, &mut |_| ());
    };
    // Try the index entry first. If it is wrong, or points past the end after a crash, fall back to scanning the whole segment.
    let (indexed, position) = (base.saturating_add(delta.into()), u64::from(position));
    let mut ends_a_batch = false;
    let tail = match scan_from(position, &mut |end| ends_a_batch |= end - 1 == indexed) {
        Err(UnreadFolder::WrongChecksum) => return Err(UnreadFolder::WrongChecksum),
        tail => tail.ok().filter(|tail| tail.offset > indexed),
    };
    let tail_base = tail.and_then(|tail| Some(tail.first_batch?.0.0));
    let is_enough = ends_a_batch && batches == Batches::FromLastIndexEntry;
    if let Some((tail, tail_base)) = tail.zip(tail_base).filter(|_| is_enough) {
        let mut header = [0; HEADER_BYTES];
        file.read_exact_at(&mut header, 0)?;
        let first @ ((first_base, _), _) = fingerprint(&header);
        let length = u64::from((&header[8..]).get_u32());
        if header[MAGIC_AT] == 2 && (base..tail_base).contains(&first_base) && length < position {
            return Ok(SegmentEnd {
                first_batch: Some(first),
                after_gap_at: tail.after_gap_at.or((first_base > base).then_some(0)),
                ..tail
            });
        }
    }
    let end = scan_from(0, &mut |_| ())?;
    // An entry has the offset of its batch or of a later one.
    let contradicts_index = tail_base > Some(indexed) && end.after_gap_at == Some(position);
    Ok(SegmentEnd {
        has_wrong_index: tail.is_none() && position < metadata.len() - end.trailing_bytes,
        misordered_at: end.misordered_at.or(contradicts_index.then_some(position)),
        // Valid batches can follow damage, at which Kafka's recovery ends the log.
        torn_end: end.torn_end.max(
            tail.map(|tail| tail.offset)
                .filter(|offset| *offset > end.offset),
        ),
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

    /// An index entry for the last of [`three_batches`].
    const LAST_BATCH_INDEX: &[u32] = &[14, 200];

    fn three_batches() -> Vec<u8> {
        [batch(20), batch(25), batch(30)].concat()
    }

    /// Scans a segment file with the base offset 20 and this offset index.
    fn scan_with(
        content: &[u8],
        index: &[u32],
        batches: Batches,
    ) -> Result<SegmentEnd, UnreadFolder> {
        let folder = tempfile::tempdir().unwrap();
        let segment = folder.path().join("0.log");
        let entries: Vec<u8> = index.iter().flat_map(|part| part.to_be_bytes()).collect();
        std::fs::write(segment.with_extension("index"), entries).unwrap();
        std::fs::write(&segment, content).unwrap();
        scan_file(&segment, 20, batches)
    }

    #[test]
    fn zeroed_bytes_never_count_as_records() {
        for index in [&[], LAST_BATCH_INDEX] {
            for intact in 0..=300 {
                let mut bytes = three_batches();
                bytes[intact..].fill(0);
                match scan_with(&bytes, index, Batches::FromLastIndexEntry) {
                    Ok(end) => assert_eq!(end.offset, 20 + 5 * (intact as i64 / 100)),
                    Err(_) => assert_ne!(intact % 100, 0),
                }
            }
        }
    }

    /// The checksum starts after these bytes. A raised epoch at the end and a lowered one at the start need the checkpoint to be seen.
    #[test]
    fn every_bit_flip_before_the_checksum_is_seen() {
        // Only the first batch and those from the index entry on are read.
        for (index, batches) in [(&[][..], &[0, 100, 200][..]), (LAST_BATCH_INDEX, &[200])] {
            for (at, bit) in itertools::iproduct!(batches, 0..CRC_AT * 8) {
                let mut bytes = three_batches();
                bytes[at + bit / 8] ^= 1 << (bit % 8);
                let is_seen = match scan_with(&bytes, index, Batches::FromLastIndexEntry) {
                    Err(reason) => reason == UnreadFolder::WrongChecksum,
                    Ok(end) => {
                        let damage = end.unframed_at.or(end.misordered_at).or(end.after_gap_at);
                        let mut ends = end.first_batch.iter().chain(&end.last_batch);
                        damage.is_some() || ends.any(|((_, epoch), _)| *epoch != 0)
                    }
                };
                assert!(is_seen, "bit {bit} of the batch at {at}, index {index:?}");
            }
        }
    }

    #[test]
    fn damage_before_the_last_index_entry_is_seen_only_if_all_batches_are_read() {
        let (mut flipped, wrong) = (batch(25), Err(UnreadFolder::WrongChecksum));
        flipped[70] ^= 1;
        for (middle, expected) in [(flipped, wrong), (vec![0; 100], Ok((25, Some(35))))] {
            let bytes = [batch(20), middle, batch(30)].concat();
            let ends = [Batches::FromLastIndexEntry, Batches::All].map(|batches| {
                scan_with(&bytes, LAST_BATCH_INDEX, batches).map(|end| (end.offset, end.torn_end))
            });
            assert_eq!(ends, [Ok((35, None)), expected]);
        }
    }

    #[test]
    fn the_gaps_of_a_compacted_segment_are_no_damage() {
        let bytes = [batch(22), batch(40), batch(45)].concat();
        let end = scan_stream(&mut &bytes[..], 300, 20).unwrap();
        assert_eq!((end.offset, end.after_gap_at), (50, Some(100)));
        assert_eq!(end.unframed_at.or(end.misordered_at), None);
    }

    #[test]
    fn a_truncated_segment_ends_after_its_last_complete_batch_with_any_index() {
        let content = three_batches();
        let indexes: [&[u32]; 4] = [&[], &[9, 100, 0, 0, 0, 0], &[9, 100, 14, 200], &[9, 57]];
        for index in indexes {
            for size in 0..=content.len() {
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
                    last_batch_at: (size as u64 / 100).saturating_sub(1) * 100,
                    first_batch: (size >= 100).then(|| fingerprint(&content)),
                    last_batch: content[..size]
                        .as_chunks::<100>()
                        .0
                        .last()
                        .map(|batch| fingerprint(batch)),
                    timestamp: (size >= 100).then_some(i64::from_be_bytes([1; 8])),
                    size: size as u64,
                    ..SegmentEnd::default()
                };
                let has_wrong_index = index == [9, 57] && size >= 100;
                let expected = Ok(SegmentEnd {
                    has_wrong_index,
                    ..end
                });
                let actual = scan_with(&content[..size], index, Batches::FromLastIndexEntry);
                assert_eq!(actual, expected, "{size} {index:?}");
                assert_eq!(scan_stream(&mut &content[..size], size as u64, 20), Ok(end));
            }
        }
    }
}
