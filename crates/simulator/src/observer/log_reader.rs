//! [`LogReader`]: follows the metadata log on a disk, and reads only the new parts.

use bytes::Bytes;
use raft_log::batch::{Batch, read_batches};
use raft_log::log::check_offsets;

use crate::invariants::logs::identity;
use crate::{Machine, SimDisk};

/// The state of reading a log.
#[derive(Clone, Debug, Default)]
pub struct LogReader {
    /// The known batches: the offset after each of them, and its end position in the segment.
    known: Vec<KnownUpTo>,
    start: i64,
    /// The base offset of the last segment, which may be empty.
    last_segment: i64,
    last_path: String,
    /// The number of the known batches.
    batches: usize,
    /// See [`Self::join_before`].
    joined_before: i64,
    /// The sum of the hashes of the known batches.
    sum: u64,
}

#[derive(Clone, Copy, Debug)]
struct KnownUpTo {
    segment: i64,
    position: u64,
    next_offset: i64,
    /// The number of batches since the previous entry, and the sum of their hashes.
    batches: usize,
    identity: u64,
}

/// The content of a log in a form that can be compared: equal logs have equal values. It is updated with every batch,
/// so that a comparison is cheap even for a long log.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct LogContent {
    batches: usize,
    sum: u64,
}

/// A difference between two readings of a log.
#[derive(Clone, Debug)]
pub enum LogChange {
    /// The log begins at this offset.
    Start(i64),
    /// The log was truncated to this offset.
    Truncated(i64),
    /// This batch was appended.
    Appended(Batch),
}

impl LogReader {
    /// Log end offset.
    ///
    /// If a process died while it began its log anew at a checkpoint, an empty segment can stand after a gap. The log then ends where
    /// this segment begins.
    pub fn end_offset(&self) -> i64 {
        self.end_of_batches().max(self.last_segment)
    }

    /// The offset after the last known batch.
    fn end_of_batches(&self) -> i64 {
        self.known
            .last()
            .map_or(self.start, |known| known.next_offset)
    }

    pub(crate) fn content(&self) -> LogContent {
        LogContent {
            batches: self.batches,
            sum: self.sum,
        }
    }

    /// The changes since the last call, in order.
    pub fn read(&mut self, machine: &Machine) -> Vec<LogChange> {
        let mut changes = Vec::new();
        let (disk, folder) = (machine.disk(), machine.partition_dir());
        let segments = segments(disk, folder);
        let (Some((first, _)), Some((last, _))) = (segments.first(), segments.last()) else {
            return changes;
        };
        (self.last_segment, self.last_path) = (*last, segment_path(folder, *last));
        let was_cut = self.cut(&segments);
        let begins_elsewhere = self.known.is_empty() && *first != self.start;
        if begins_elsewhere {
            // The log was restarted at a checkpoint, which covers all earlier records.
            self.start = *first;
        }
        if was_cut {
            changes.push(LogChange::Truncated(self.end_offset()));
        }
        if begins_elsewhere {
            changes.push(LogChange::Start(*first));
        }
        let (mut from, mut position) = match self.known.last() {
            Some(known) => (known.segment, known.position),
            None => (*first, 0),
        };
        for (base, size) in &segments {
            if *base < from {
                continue;
            }
            if *base > from {
                (from, position) = (*base, 0);
            }
            if position < *size
                && let Some(bytes) = disk.look_at(&segment_path(folder, *base), position)
            {
                self.append(&bytes, (*base, position), &mut changes);
            }
        }
        changes
    }

    /// Reads only the end of the last segment, if nothing else has changed `since` the disk had this many operations, and the
    /// segment is durable. The time for this does not depend on the number of files.
    pub(super) fn read_appended(&mut self, disk: &SimDisk, since: u64) -> Option<Vec<LogChange>> {
        let last = *self
            .known
            .last()
            .filter(|last| last.segment == self.last_segment)?;
        let file = disk.only_appended_to(&self.last_path, since)?;
        let bytes = file.is_kept().then(|| file.content_from(last.position))?;
        let mut changes = Vec::new();
        self.append(&bytes, (last.segment, last.position), &mut changes);
        Some(changes)
    }

    /// Keeps only one entry for each segment before `offset`. If the log is truncated there, the segment is read again.
    pub(super) fn join_before(&mut self, offset: i64) {
        if std::mem::replace(&mut self.joined_before, offset) == offset {
            return;
        }
        self.known.dedup_by(|later, earlier| {
            let joins = later.next_offset <= offset && later.segment == earlier.segment;
            if joins {
                *earlier = KnownUpTo {
                    batches: earlier.batches + later.batches,
                    identity: earlier.identity.wrapping_add(later.identity),
                    ..*later
                };
            }
            joins
        });
    }

    /// Removes batches that do not exist any more. Returns whether any of them were at the end.
    fn cut(&mut self, segments: &[(i64, u64)]) -> bool {
        let before = self.known.len();
        while let Some(last) = self.known.last() {
            let size = segments.iter().find(|(base, _)| *base == last.segment);
            if size.is_some_and(|(_, size)| *size >= last.position) {
                break;
            }
            self.sum = self.sum.wrapping_sub(last.identity);
            self.batches -= last.batches;
            self.known.pop();
        }
        if let Some((first, _)) = segments.first() {
            let gone = self
                .known
                .iter()
                .take_while(|known| known.segment < *first)
                .count();
            for known in self.known.drain(..gone) {
                self.batches -= known.batches;
                self.sum = self.sum.wrapping_sub(known.identity);
            }
            if gone > 0 {
                self.start = *first;
                return self.known.len() + gone < before;
            }
        }
        self.known.len() < before
    }

    fn append(&mut self, bytes: &Bytes, (segment, from): (i64, u64), changes: &mut Vec<LogChange>) {
        let mut batches = read_batches("", bytes, 0);
        while let Some(Ok(batch)) = batches.next() {
            // A server does not start if a batch does not continue the previous one.
            let offsets = (segment, self.end_of_batches());
            if check_offsets("", from, offsets, &batch).is_err() {
                return;
            }
            let identity = identity(&batch);
            self.sum = self.sum.wrapping_add(identity);
            self.batches += 1;
            self.known.push(KnownUpTo {
                segment,
                position: from + batches.position(),
                next_offset: batch.next_offset(),
                batches: 1,
                identity,
            });
            changes.push(LogChange::Appended(batch));
        }
    }
}

/// The segments of the metadata log in order, with base offset and size.
fn segments(disk: &SimDisk, folder: &str) -> Vec<(i64, u64)> {
    let mut segments: Vec<(i64, u64)> = disk
        .files_in(folder)
        .filter_map(|file| {
            let base = file.name.strip_suffix(".log")?.parse().ok()?;
            Some((base, file.size()))
        })
        .collect();
    segments.sort_unstable();
    segments
}

fn segment_path(folder: &str, base: i64) -> String {
    format!("{folder}/{base:020}.log")
}

/// The current content of a machine's metadata log.
pub(crate) fn content(machine: &Machine) -> LogContent {
    let mut reader = LogReader::default();
    reader.read(machine);
    reader.content()
}

/// All readable batches of the metadata log on a machine's disk.
pub fn batches(machine: &Machine) -> Vec<Batch> {
    let mut reader = LogReader::default();
    let changes = reader.read(machine);
    changes
        .into_iter()
        .filter_map(|change| match change {
            LogChange::Appended(batch) => Some(batch),
            LogChange::Start(_) | LogChange::Truncated(_) => None,
        })
        .collect()
}
