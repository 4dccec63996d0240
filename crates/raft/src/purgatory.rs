use std::collections::VecDeque;

/// Items that wait until an offset is reached, or until their timeout expires.
///
/// Source: `4.4:raft/…/internals/ThresholdPurgatory.java`.
#[derive(Clone, Debug)]
pub(crate) struct Purgatory<T> {
    /// Sorted by threshold, and then by id.
    waiting: VecDeque<Waiting<T>>,
    last_id: u64,
}

#[derive(Clone, Debug)]
struct Waiting<T> {
    threshold: i64,
    id: u64,
    deadline_ms: i64,
    value: T,
}

impl<T> Default for Purgatory<T> {
    fn default() -> Self {
        Purgatory {
            waiting: VecDeque::new(),
            last_id: 0,
        }
    }
}

impl<T> Purgatory<T> {
    /// Adds an item that waits for an offset of `threshold` or more.
    pub(crate) fn wait(&mut self, threshold: i64, deadline_ms: i64, value: T) {
        self.last_id += 1;
        let index = self
            .waiting
            .partition_point(|other| other.threshold <= threshold);
        self.waiting.insert(
            index,
            Waiting {
                threshold,
                id: self.last_id,
                deadline_ms,
                value,
            },
        );
    }

    /// Removes and returns the first item that waits for `offset` or less.
    pub(crate) fn pop_reached(&mut self, offset: i64) -> Option<T> {
        if self.waiting.front()?.threshold > offset {
            return None;
        }
        self.pop_first()
    }

    /// Removes and returns the first item. Items are removed one by one, because completing one item may complete
    /// others.
    pub(crate) fn pop_first(&mut self) -> Option<T> {
        self.waiting.pop_front().map(|waiting| waiting.value)
    }

    /// Removes and returns an item whose timeout has expired, the earliest first.
    pub(crate) fn pop_expired(&mut self, now_ms: i64) -> Option<T> {
        let (at, _) = self
            .waiting
            .iter()
            .enumerate()
            .filter(|(_, waiting)| waiting.deadline_ms <= now_ms)
            .min_by_key(|(_, waiting)| (waiting.deadline_ms, waiting.id))?;
        self.waiting.remove(at).map(|waiting| waiting.value)
    }

    /// Shifts all deadlines, after a jump of the wall clock.
    pub(crate) fn move_deadlines(&mut self, by_ms: i64) {
        for waiting in &mut self.waiting {
            if waiting.deadline_ms != i64::MAX {
                waiting.deadline_ms = waiting.deadline_ms.saturating_add(by_ms);
            }
        }
    }

    /// The earliest timeout of all items.
    pub(crate) fn next_deadline_ms(&self) -> Option<i64> {
        self.waiting.iter().map(|waiting| waiting.deadline_ms).min()
    }
}
