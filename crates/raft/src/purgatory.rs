use std::collections::VecDeque;

/// Items that wait until an offset is reached, or until their timeout expires.
///
/// Source: `4.4:raft/…/internals/ThresholdPurgatory.java`.
#[derive(Clone, Debug)]
pub(crate) struct Purgatory<T> {
    /// Sorted by threshold, and then by id.
    entries: VecDeque<Entry<T>>,
    last_id: u64,
}

#[derive(Clone, Debug)]
struct Entry<T> {
    threshold: i64,
    id: u64,
    deadline_ms: i64,
    value: T,
}

impl<T> Default for Purgatory<T> {
    fn default() -> Self {
        Purgatory {
            entries: VecDeque::new(),
            last_id: 0,
        }
    }
}

impl<T> Purgatory<T> {
    /// Adds an item that waits for an offset of `threshold` or more, at most until `deadline_ms`. Does not block.
    pub(crate) fn insert(&mut self, threshold: i64, deadline_ms: i64, value: T) {
        self.last_id += 1;
        let index = self
            .entries
            .partition_point(|other| other.threshold <= threshold);
        let entry = Entry {
            threshold,
            id: self.last_id,
            deadline_ms,
            value,
        };
        self.entries.insert(index, entry);
    }

    /// Removes and returns the first item that waits for `offset` or less.
    pub(crate) fn pop_reached(&mut self, offset: i64) -> Option<T> {
        let entry = self.entries.pop_front_if(|e| e.threshold <= offset)?;
        Some(entry.value)
    }

    /// Removes and returns the item with the lowest threshold.
    pub(crate) fn pop_first(&mut self) -> Option<T> {
        self.entries.pop_front().map(|entry| entry.value)
    }

    /// Removes and returns an item whose timeout has expired, the earliest first.
    pub(crate) fn pop_expired(&mut self, now_ms: i64) -> Option<T> {
        let (index, _) = self
            .entries
            .iter()
            .enumerate()
            .filter(|(_, entry)| entry.deadline_ms <= now_ms)
            .min_by_key(|(_, entry)| (entry.deadline_ms, entry.id))?;
        self.entries.remove(index).map(|entry| entry.value)
    }

    /// Shifts all deadlines, after a jump of the wall clock.
    pub(crate) fn shift_deadlines(&mut self, by_ms: i64) {
        for entry in &mut self.entries {
            if entry.deadline_ms != i64::MAX {
                entry.deadline_ms = entry.deadline_ms.saturating_add(by_ms);
            }
        }
    }

    pub(crate) fn next_deadline_ms(&self) -> Option<i64> {
        self.entries.iter().map(|entry| entry.deadline_ms).min()
    }
}
