//! One segment of the log: a file of batches and their positions.

use crate::Corrupt;
use crate::batch::{Batch, BatchRange, partition_point_near_end};

const LOG_SUFFIX: &str = ".log";

/// Name of the segment with this base offset.
pub fn segment_file_name(base_offset: i64) -> String {
    crate::text::padded(base_offset, 20) + LOG_SUFFIX
}

/// Whether the name is that of a segment file.
pub fn is_segment_file(name: &str) -> bool {
    name.ends_with(LOG_SUFFIX)
}

/// The offset at the beginning of a file name.
pub fn offset_in_name(name: &str) -> Option<i64> {
    name.split('.').next()?.parse().ok()
}

/// Checks the offsets of a batch at byte `position` of a segment. `base` is the base offset of the segment, and
/// `next` is the lowest offset at which the batch may begin.
///
/// Fails if an offset goes backwards or is outside the segment's range. This is stricter than Kafka, whose recovery accepts all
/// offsets and splits an overflowing segment. The checksum does not cover offsets, so it cannot show which batch is wrong.
pub fn check_offsets(
    file: &str,
    position: u64,
    (base, next): (i64, i64),
    batch: &Batch,
) -> Result<(), Corrupt> {
    let (first, last) = (batch.base_offset(), batch.last_offset());
    if first >= next && last >= first && can_hold(base, last) {
        return Ok(());
    }
    let expected = format!("a batch from offset {next} on");
    let found = format!("offsets {first} to {last}");
    Err(Corrupt::invalid(file, position, expected, found))
}

/// Whether [`check_offsets`] accepts every batch of `range`. If so, advances the expected offset `next` past the range.
pub fn try_advance_offset(base: i64, next: &mut i64, range: &BatchRange) -> bool {
    let fits = |batch| check_offsets("", 0, (base, *next), batch).is_ok();
    let is_valid = fits(range.first()) && fits(range.last());
    if is_valid {
        *next = range.last().next_offset();
    }
    is_valid
}

/// Whether the file of a segment can hold records up to this offset. Relative offsets have 31 bits.
fn can_hold(base_offset: i64, offset: i64) -> bool {
    let relative = offset.checked_sub(base_offset);
    relative.is_some_and(|relative| (0..=i64::from(i32::MAX)).contains(&relative))
}

/// A segment in memory. The batches share the bytes that were read or appended.
#[derive(Clone, Debug)]
pub struct Segment {
    base_offset: i64,
    file_name: String,
    /// The leading batches that are backed by [`disk::SharedFiles`], with the byte position of each range.
    ranges: Vec<(u64, BatchRange)>,
    /// The batches that follow `ranges`.
    entries: Vec<Entry>,
    size: u64,
    created_ms: i64,
}

#[derive(Clone, Debug)]
struct Entry {
    position: u64,
    batch: Batch,
}

impl Segment {
    pub(super) fn new(base_offset: i64, created_ms: i64) -> Segment {
        Segment {
            base_offset,
            file_name: segment_file_name(base_offset),
            ranges: Vec::new(),
            entries: Vec::new(),
            size: 0,
            created_ms,
        }
    }

    /// The offset in the file name. The first record has this offset or a later one.
    pub fn base_offset(&self) -> i64 {
        self.base_offset
    }

    /// The base offset, padded to twenty digits, followed by `.log`.
    pub fn file_name(&self) -> String {
        self.file_name.clone()
    }

    /// Size of the file in bytes.
    pub fn size(&self) -> u64 {
        self.size
    }

    pub fn batches(&self) -> impl DoubleEndedIterator<Item = &Batch> {
        let ranges = self.ranges.iter().flat_map(|(_, range)| range.batches());
        ranges.chain(self.entries.iter().map(|entry| &entry.batch))
    }

    /// A superset of the batches that begin a leader epoch, in order.
    pub(super) fn possible_epoch_start_batches(&self) -> impl Iterator<Item = &Batch> {
        let ranges = self
            .ranges
            .iter()
            .flat_map(|(_, range)| range.epoch_starts().map(|index| range.batch(index)));
        ranges.chain(self.entries.iter().map(|entry| &entry.batch))
    }

    /// The batches that end at `offset` or later, with their positions, in order.
    pub fn batches_from(&self, offset: i64) -> impl Iterator<Item = (u64, &Batch)> {
        let first = self.entry_index(offset);
        let ranges = self.ranges.iter().flat_map(move |(start, range)| {
            let indexes = range.index_at(offset)..range.count();
            indexes.map(move |index| (start + range.position(index), range.batch(index)))
        });
        ranges.chain(
            self.entries[first..]
                .iter()
                .map(|entry| (entry.position, &entry.batch)),
        )
    }

    fn entry_index(&self, offset: i64) -> usize {
        partition_point_near_end(&self.entries, |entry| entry.batch.last_offset() < offset)
    }

    pub(super) fn next_offset(&self) -> i64 {
        self.batches()
            .next_back()
            .map_or(self.base_offset, Batch::next_offset)
    }

    pub(super) fn can_hold(&self, offset: i64) -> bool {
        can_hold(self.base_offset, offset)
    }

    pub(super) fn push_shared(&mut self, range: BatchRange) {
        assert!(self.entries.is_empty(), "shared batches come first");
        let position = self.size;
        self.size += range.size();
        self.ranges.push((position, range));
    }

    pub(super) fn push(&mut self, batch: Batch) {
        let position = self.size;
        self.size += batch.size() as u64;
        self.entries.push(Entry { position, batch });
    }

    /// Removes the batch that contains `offset` and all batches after it. Returns the new size of the file.
    pub(super) fn truncate_to(&mut self, offset: i64, now_ms: i64) -> u64 {
        let Some((position, _)) = self.batches_from(offset).next() else {
            return self.size;
        };
        self.size = position;
        self.entries.truncate(self.entry_index(offset));
        let truncate_range = |(start, range): &(u64, BatchRange)| {
            Some((*start, range.slice(0..range.index_at(offset))?))
        };
        self.ranges = self.ranges.iter().filter_map(truncate_range).collect();
        if self.size == 0 {
            self.created_ms = now_ms;
        }
        self.size
    }

    /// The segment's age, to compare with `segment.ms`: from the first batch's timestamp to `timestamp_ms`, or, without such a
    /// timestamp, from creation to `now_ms` (4.4:storage/…/LogSegment.java, `timeWaitedForRoll`).
    pub(super) fn time_waited_for_roll_ms(&self, now_ms: i64, timestamp_ms: i64) -> i64 {
        match self.batches().next().map(Batch::max_timestamp) {
            Some(first) if first >= 0 => timestamp_ms.saturating_sub(first),
            _ => now_ms.saturating_sub(self.created_ms),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn segment_names_are_formatted_and_parsed() {
        assert_eq!(segment_file_name(42), "00000000000000000042.log");
        assert_eq!(offset_in_name("00000000000000000042.timeindex"), Some(42));
        assert_eq!(offset_in_name("x.log"), None);
        assert!(is_segment_file("00000000000000000042.log"));
        assert!(!is_segment_file("00000000000000000042.log.deleted"));
    }

    #[test]
    fn relative_offsets_are_limited() {
        let segment = Segment::new(10, 0);
        assert!(segment.can_hold(10) && segment.can_hold(10 + i64::from(i32::MAX)));
        assert!(!segment.can_hold(9) && !segment.can_hold(11 + i64::from(i32::MAX)));
        assert!(!Segment::new(i64::MIN, 0).can_hold(i64::MAX));
    }
}
