//! [`LogReader`]: tails the metadata log on a disk, reading only what has changed.

use invariants::SharedBatches;
use invariants::logs::batch_hash;
use raft_log::batch::Batch;
use raft_log::log::check_offsets;
use world::{FileView, Machine, SimDisk};

use super::listing::Listing;
use super::log_batches::{LogBatches, LogPart, read_parts};

/// An incremental reader of a metadata log.
#[derive(Clone, Debug, Default)]
pub struct LogReader {
    /// An index of the batches read so far, with their end offsets and their end positions in the segments.
    entries: Vec<IndexEntry>,
    /// The log start offset.
    start: i64,
    /// The base offset of the last segment, which may be empty.
    last_segment: i64,
    last_path: String,
    /// The number of indexed batches.
    batches: usize,
    /// Below this offset, `entries` has only one entry per segment.
    merged_before: i64,
    /// The sum of the hashes of the indexed batches.
    sum: u64,
}

#[derive(Clone, Debug)]
struct IndexEntry {
    /// The base offset of the segment.
    segment: i64,
    /// The byte position in the segment after these batches.
    position: u64,
    next_offset: i64,
    /// The number of batches since the previous entry, and the sum of their hashes.
    batches: usize,
    hash_sum: u64,
    /// The batches, if they come from a shared input file. They are needed to split the entry when the log is truncated.
    shared: Option<Box<SharedBatches>>,
}

/// An incrementally updated checksum of a log. Equal logs have equal checksums.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct LogChecksum {
    batches: usize,
    sum: u64,
}

/// A change to the log since the previous read.
#[derive(Clone, Debug)]
pub(crate) enum LogChange {
    /// The log begins at this offset.
    Start(i64),
    /// The log was truncated to this offset.
    Truncated(i64),
    Appended(LogPart),
}

impl LogReader {
    /// The log end offset. If a process crashed while resetting its log to a snapshot, an empty segment can follow a gap. The log
    /// then ends at the base offset of that segment.
    pub fn end_offset(&self) -> i64 {
        self.end_of_batches().max(self.last_segment)
    }

    fn end_of_batches(&self) -> i64 {
        self.entries
            .last()
            .map_or(self.start, |entry| entry.next_offset)
    }

    pub(crate) fn checksum(&self) -> LogChecksum {
        LogChecksum {
            batches: self.batches,
            sum: self.sum,
        }
    }

    /// The changes since the last call, in order.
    pub(super) fn read(&mut self, machine: &Machine, listing: &Listing) -> Vec<LogChange> {
        let mut changes = Vec::new();
        let (disk, dir) = (machine.disk(), machine.partition_dir());
        let segments = listing.segments();
        let (Some((first, _)), Some((last, _))) = (segments.first(), segments.last()) else {
            return changes;
        };
        (self.last_segment, self.last_path) = (*last, segment_path(dir, *last));
        let was_truncated = self.remove_missing(&segments);
        let start_changed = self.entries.is_empty() && *first != self.start;
        if start_changed {
            // The log was reset to a snapshot, which covers all earlier records.
            self.start = *first;
        }
        if was_truncated {
            changes.push(LogChange::Truncated(self.end_offset()));
        }
        if start_changed {
            changes.push(LogChange::Start(*first));
        }
        let (segment, read_end) = match self.entries.last() {
            Some(entry) => (entry.segment, entry.position),
            None => (*first, 0),
        };
        for (base, size) in segments.iter().filter(|(base, _)| *base >= segment) {
            let position = if *base == segment { read_end } else { 0 };
            if position < *size
                && let Some(file) = disk.file(&segment_path(dir, *base))
            {
                self.append(&file, (*base, position), &mut changes);
            }
        }
        changes
    }

    /// A fast path that reads only the tail of the last segment. `None` unless the only changes after disk operation
    /// number `since` are durable appends to that segment.
    pub(super) fn read_appended(&mut self, disk: &SimDisk, since: u64) -> Option<Vec<LogChange>> {
        let last = self
            .entries
            .last()
            .filter(|last| last.segment == self.last_segment)?;
        let file = disk
            .only_appended_to(&self.last_path, since)
            .filter(FileView::is_durable)?;
        let mut changes = Vec::new();
        self.append(&file, (last.segment, last.position), &mut changes);
        Some(changes)
    }

    /// Keeps only one entry for each segment before `offset`. If the log is truncated there, the segment is read again.
    pub(super) fn merge_before(&mut self, offset: i64) {
        if std::mem::replace(&mut self.merged_before, offset) == offset {
            return;
        }
        self.entries.dedup_by(|later, earlier| {
            let can_merge = later.next_offset <= offset && later.segment == earlier.segment;
            if can_merge {
                *earlier = IndexEntry {
                    batches: earlier.batches + later.batches,
                    hash_sum: earlier.hash_sum.wrapping_add(later.hash_sum),
                    shared: None,
                    ..*later
                };
            }
            can_merge
        });
    }

    /// Removes the batches that no longer exist. Returns whether the end of the log was truncated.
    fn remove_missing(&mut self, segments: &[(i64, u64)]) -> bool {
        let mut was_truncated = false;
        let size = |entry: &IndexEntry| {
            segments
                .iter()
                .find(|(base, _)| *base == entry.segment)
                .map(|(_, size)| *size)
        };
        while let Some(last) = self.entries.pop_if(|last| size(last) < Some(last.position)) {
            was_truncated = true;
            self.sum = self.sum.wrapping_sub(last.hash_sum);
            self.batches -= last.batches;
            if let (Some(shared), Some(size)) = (&last.shared, size(&last)) {
                let start = last.position - shared.size();
                if let Some(kept) = shared.slice(0..shared.count_within(size.saturating_sub(start)))
                {
                    self.push(last.segment, start, &LogPart::Shared(kept));
                }
            }
        }
        if let Some((first, _)) = segments.first() {
            let deleted = self
                .entries
                .iter()
                .take_while(|entry| entry.segment < *first)
                .count();
            for entry in self.entries.drain(..deleted) {
                self.batches -= entry.batches;
                self.sum = self.sum.wrapping_sub(entry.hash_sum);
            }
            if deleted > 0 {
                self.start = *first;
            }
        }
        was_truncated
    }

    fn append(
        &mut self,
        file: &FileView<'_>,
        (segment, mut position): (i64, u64),
        changes: &mut Vec<LogChange>,
    ) {
        for part in read_parts(file, "", position, segment).map_while(Result::ok) {
            // Stop at a batch with invalid offsets, because a server refuses to load it.
            let expected = (segment, self.end_of_batches());
            if check_offsets("", position, expected, part.batch(0)).is_err() {
                return;
            }
            position = self.push(segment, position, &part);
            changes.push(LogChange::Appended(part));
        }
    }

    /// Adds the batches at byte `start` of a segment, and returns the position after them.
    fn push(&mut self, segment: i64, start: u64, part: &LogPart) -> u64 {
        let (size, hash_sum, shared) = match part {
            LogPart::Single(batch) => (batch.size() as u64, batch_hash(batch), None),
            LogPart::Shared(range) => (
                range.size(),
                range.sum(range.count()),
                Some(Box::new(range.clone())),
            ),
        };
        self.sum = self.sum.wrapping_add(hash_sum);
        self.batches += part.count();
        self.entries.push(IndexEntry {
            segment,
            position: start + size,
            next_offset: part.last().next_offset(),
            batches: part.count(),
            hash_sum,
            shared,
        });
        start + size
    }
}

fn segment_path(dir: &str, base: i64) -> String {
    [dir, "/", &raft_log::log::segment_file_name(base)].concat()
}

fn read_all(machine: &Machine) -> LogReader {
    let mut reader = LogReader::default();
    reader.read(machine, &Listing::of(machine));
    reader
}

/// The checksum of a machine's metadata log.
pub fn content(machine: &Machine) -> LogChecksum {
    read_all(machine).checksum()
}

pub(crate) fn end_offset(machine: &Machine) -> i64 {
    read_all(machine).end_offset()
}

/// All readable batches of the metadata log on a machine's disk.
pub fn batches(machine: &Machine) -> Vec<Batch> {
    log(machine).scan().collect()
}

/// Like [`batches`], but the batches of files that a scenario loads remain shared ranges, which avoids iterating over them.
pub fn log(machine: &Machine) -> LogBatches {
    let mut log = LogBatches::default();
    for change in LogReader::default().read(machine, &Listing::of(machine)) {
        if let LogChange::Appended(part) = change {
            log.push(part);
        }
    }
    log
}
