//! `leader-epoch-checkpoint`: the first offset of each leader epoch.
//!
//! The file has a line with the version `0`, a line with the number of entries, and a line `EPOCH OFFSET` for each. An empty file
//! has no entries. When the log opens, it removes the epochs that begin at or after its end, and adds its own epochs that are
//! later than those in the file.

use bytes::Bytes;
use records::OffsetAndEpoch;

use crate::Corrupt;
use crate::text::{checkpoint_entries, number, quoted};

/// Name of the file in the partition's directory.
pub const FILE_NAME: &str = "leader-epoch-checkpoint";

/// An epoch and the offset of its first record.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct EpochEntry {
    pub epoch: i32,
    pub start_offset: i64,
}

/// Parses the entries, in file order. `file` is the file name for errors.
pub fn parse(file: &str, bytes: &Bytes) -> Result<Vec<EpochEntry>, Corrupt> {
    checkpoint_entries(file, bytes, |at, line| {
        let invalid = |expected| Corrupt::invalid(file, at as u64, expected, quoted(line));
        let fields: Vec<&str> = line.split_ascii_whitespace().collect();
        let [epoch, offset] = fields[..] else {
            return Err(invalid("an epoch and its start offset"));
        };
        let epoch = number(file, at, "the epoch", epoch)?;
        let start_offset = number(file, at, "the start offset", offset)?;
        if epoch < 0 || start_offset < 0 {
            return Err(invalid("an epoch and an offset of 0 or more"));
        }
        Ok(EpochEntry {
            epoch,
            start_offset,
        })
    })
}

/// The content of a file with these entries.
pub fn to_bytes(entries: &[EpochEntry]) -> Bytes {
    let lines = entries
        .iter()
        .map(|entry| format!("{} {}\n", entry.epoch, entry.start_offset));
    Bytes::from(format!(
        "0\n{}\n{}",
        entries.len(),
        lines.collect::<String>()
    ))
}

/// The leader epoch cache of a log. Epochs and start offsets are both strictly increasing
/// (4.4:storage/…/LeaderEpochFileCache.java).
///
/// Each method that can change the entries returns whether it did. If so, the file must be written.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct LeaderEpochs {
    entries: Vec<EpochEntry>,
}

impl LeaderEpochs {
    /// Builds the cache from the entries of a file, in their order. A later entry removes earlier entries that contradict it.
    pub fn from_entries(entries: impl IntoIterator<Item = EpochEntry>) -> LeaderEpochs {
        let mut epochs = LeaderEpochs::default();
        for entry in entries {
            epochs.assign(entry.epoch, entry.start_offset);
        }
        epochs
    }

    pub fn entries(&self) -> &[EpochEntry] {
        &self.entries
    }

    /// The entry with the highest epoch.
    pub fn latest(&self) -> Option<EpochEntry> {
        self.entries.last().copied()
    }

    pub fn earliest(&self) -> Option<EpochEntry> {
        self.entries.first().copied()
    }

    /// Adds an entry: `epoch` begins at `start_offset`. Nothing changes if it is already the latest epoch and begins no later.
    /// Otherwise, entries with a higher or equal epoch or start offset are removed.
    pub fn assign(&mut self, epoch: i32, start_offset: i64) -> bool {
        if let Some(latest) = self.latest()
            && latest.epoch == epoch
            && start_offset >= latest.start_offset
        {
            return false;
        }
        while self
            .latest()
            .is_some_and(|entry| entry.epoch >= epoch || entry.start_offset >= start_offset)
        {
            self.entries.pop();
        }
        self.entries.push(EpochEntry {
            epoch,
            start_offset,
        });
        true
    }

    /// Removes the epochs that begin at or after `end_offset`.
    pub fn truncate_from_end(&mut self, end_offset: i64) -> bool {
        let old_len = self.entries.len();
        self.entries.retain(|entry| entry.start_offset < end_offset);
        self.entries.len() != old_len
    }

    /// Removes the epochs that ended before `start_offset`. The epoch that contains `start_offset` then begins there.
    pub fn truncate_from_start(&mut self, start_offset: i64) -> bool {
        let count_up_to_start = self
            .entries
            .partition_point(|entry| entry.start_offset <= start_offset);
        if count_up_to_start == 0 {
            return false;
        }
        let old_first = self.entries[0];
        self.entries.drain(..count_up_to_start - 1);
        self.entries[0].start_offset = start_offset;
        count_up_to_start > 1 || self.entries[0] != old_first
    }

    pub fn clear(&mut self) -> bool {
        !std::mem::take(&mut self.entries).is_empty()
    }

    /// The largest known epoch that is not above `epoch`, with its exclusive end offset. `None` if `epoch` is above
    /// all known epochs. If `epoch` is below all known epochs, it ends where the first known epoch begins.
    pub fn end_offset_for(&self, epoch: i32, log_end_offset: i64) -> Option<OffsetAndEpoch> {
        if self.latest()?.epoch == epoch {
            return Some(OffsetAndEpoch::new(log_end_offset, epoch));
        }
        let next_index = self.entries.partition_point(|entry| entry.epoch <= epoch);
        let end_offset = self.entries.get(next_index)?.start_offset;
        let floor_epoch = next_index
            .checked_sub(1)
            .map_or(epoch, |at| self.entries[at].epoch);
        Some(OffsetAndEpoch::new(end_offset, floor_epoch))
    }

    /// The epoch of the record at `offset`; `None` if `offset` is before the first known epoch.
    pub fn epoch_at(&self, offset: i64) -> Option<i32> {
        let next_index = self
            .entries
            .partition_point(|entry| entry.start_offset <= offset);
        next_index.checked_sub(1).map(|at| self.entries[at].epoch)
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    fn entry(epoch: i32, start_offset: i64) -> EpochEntry {
        EpochEntry {
            epoch,
            start_offset,
        }
    }

    fn read(text: &str) -> Result<Vec<EpochEntry>, Corrupt> {
        parse(
            "leader-epoch-checkpoint",
            &Bytes::copy_from_slice(text.as_bytes()),
        )
    }

    #[test]
    fn files_are_read_and_rewritten() {
        for text in ["0\n0\n", "0\n1\n1 0\n", "0\n2\n1 0\n2 19\n"] {
            assert_eq!(to_bytes(&read(text).unwrap()), text);
        }
        assert_eq!(read("").unwrap(), []);
        assert_eq!(read("0\n").unwrap(), []);
        assert_eq!(read("0\n1\n7 12").unwrap(), [entry(7, 12)]);
    }

    #[test]
    fn corruption_is_reported_with_its_position() {
        for (text, position) in [
            ("x", 0),
            ("1\n0\n", 0),
            ("0\nx\n", 2),
            ("0\n2\n1 0\n", 2),
            ("0\n1\n1\n", 4),
            ("0\n1\n1 x\n", 4),
            ("0\n1\n-1 0\n", 4),
            ("0\n99999999999\n", 2),
        ] {
            let error = read(text).unwrap_err();
            assert_eq!(error.position, position, "{text:?}: {error}");
        }
    }

    #[test]
    fn a_conflicting_entry_is_removed() {
        let mut epochs = LeaderEpochs::from_entries([entry(1, 0), entry(2, 10), entry(4, 20)]);
        assert!(!epochs.assign(4, 25));
        assert!(epochs.assign(5, 20));
        assert_eq!(epochs.entries(), [entry(1, 0), entry(2, 10), entry(5, 20)]);
        assert!(epochs.assign(2, 8));
        assert_eq!(epochs.entries(), [entry(1, 0), entry(2, 8)]);
    }

    #[test]
    fn epoch_end_offsets_are_found() {
        let epochs = LeaderEpochs::from_entries([entry(2, 5), entry(4, 10), entry(7, 20)]);
        let end = |epoch, end_offset| Some(OffsetAndEpoch::new(end_offset, epoch));
        assert_eq!(epochs.end_offset_for(1, 30), end(1, 5));
        assert_eq!(epochs.end_offset_for(2, 30), end(2, 10));
        assert_eq!(epochs.end_offset_for(5, 30), end(4, 20));
        assert_eq!(epochs.end_offset_for(7, 30), end(7, 30));
        assert_eq!(epochs.end_offset_for(8, 30), None);
        assert_eq!(LeaderEpochs::default().end_offset_for(1, 30), None);
        assert_eq!(epochs.epoch_at(4), None);
        assert_eq!(epochs.epoch_at(19), Some(4));
        assert_eq!(epochs.epoch_at(20), Some(7));
    }

    #[test]
    fn truncation_works_from_both_ends() {
        let mut epochs = LeaderEpochs::from_entries([entry(2, 5), entry(4, 10), entry(7, 20)]);
        assert!(!epochs.truncate_from_start(4));
        assert!(epochs.truncate_from_start(12));
        assert_eq!(epochs.entries(), [entry(4, 12), entry(7, 20)]);
        assert!(!epochs.truncate_from_start(12));
        assert!(!epochs.truncate_from_end(21));
        assert!(epochs.truncate_from_end(20));
        assert_eq!(epochs.entries(), [entry(4, 12)]);
        assert!(epochs.clear());
        assert!(!epochs.clear());
    }

    proptest! {
        /// Compares the entries with a simple model: a list with the epoch of each record.
        #[test]
        fn entries_agree_with_a_log_of_epochs(steps in proptest::collection::vec((1..4_i32, 1..5_usize, 0..3_usize), 1..12)) {
            let mut log: Vec<i32> = Vec::new();
            let mut epochs = LeaderEpochs::default();
            let mut epoch = 0;
            for (epoch_bump, append_count, truncate_count) in steps {
                epoch += epoch_bump;
                log.truncate(log.len() - truncate_count.min(log.len()));
                epochs.truncate_from_end(log.len() as i64);
                epochs.assign(epoch, log.len() as i64);
                log.resize(log.len() + append_count, epoch);
            }
            for (offset, epoch) in log.iter().enumerate() {
                prop_assert_eq!(epochs.epoch_at(offset as i64), Some(*epoch));
            }
            for requested in 0..=epoch {
                let end = log.iter().position(|epoch| *epoch > requested).unwrap_or(log.len());
                let last = log[..end].last().copied().unwrap_or(requested);
                let expected = Some(OffsetAndEpoch::new(end as i64, last));
                prop_assert_eq!(epochs.end_offset_for(requested, log.len() as i64), expected);
            }
        }
    }
}
