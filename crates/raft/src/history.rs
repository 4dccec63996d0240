use std::collections::BTreeMap;

use crate::RaftFault;

/// The history of a value that control records set, keyed by the offset at which each value takes effect.
///
/// Source: `4.4:raft/…/internals/TreeMapLogHistory.java`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct LogHistory<T>(BTreeMap<i64, T>);

impl<T> Default for LogHistory<T> {
    fn default() -> Self {
        LogHistory(BTreeMap::new())
    }
}

impl<T> LogHistory<T> {
    /// Adds the value that applies from `offset` on: the offset of its record or, for a value from a snapshot, the last offset in
    /// that snapshot (−1 for the bootstrap snapshot). It must be above all earlier offsets.
    pub(crate) fn add_at(&mut self, offset: i64, value: T) -> Result<(), RaftFault> {
        let last_offset = self.0.last_key_value().map_or(-2, |(offset, _)| *offset);
        if offset <= last_offset {
            return Err(RaftFault::illegal(format!(
                "a control record at offset {offset} after one at offset {last_offset}"
            )));
        }
        self.0.insert(offset, value);
        Ok(())
    }

    pub(crate) fn value_at_or_before(&self, offset: i64) -> Option<&T> {
        self.0.range(..=offset).next_back().map(|(_, value)| value)
    }

    pub(crate) fn last(&self) -> Option<(i64, &T)> {
        self.0
            .last_key_value()
            .map(|(offset, value)| (*offset, value))
    }

    /// Removes the entries at `end_offset` and after it, because the log was truncated there.
    pub(crate) fn truncate_new_entries(&mut self, end_offset: i64) {
        self.0.retain(|offset, _| *offset < end_offset);
    }

    /// Removes old entries, except the one that is in effect at `start_offset`.
    pub(crate) fn truncate_old_entries(&mut self, start_offset: i64) {
        while self.0.range(..=start_offset).count() > 1 {
            self.0.pop_first();
        }
    }

    pub(crate) fn clear(&mut self) {
        self.0.clear();
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::LogHistory;

    proptest! {
        /// Compares the history with a plain list of offsets and values.
        #[test]
        fn matches_a_naive_model(
            steps in proptest::collection::vec((0..4_u8, -1..40_i64), 0..60),
            query_offset in -2..45_i64,
        ) {
            let mut history = LogHistory::default();
            let mut model: Vec<(i64, usize)> = Vec::new();
            for (i, (kind, offset)) in steps.into_iter().enumerate() {
                match kind {
                    0 | 1 => {
                        let is_in_order = model.last().is_none_or(|(last, _)| offset > *last);
                        prop_assert_eq!(history.add_at(offset, i).is_ok(), is_in_order);
                        if is_in_order {
                            model.push((offset, i));
                        }
                    }
                    2 => {
                        history.truncate_new_entries(offset);
                        model.retain(|(at, _)| *at < offset);
                    }
                    _ => {
                        history.truncate_old_entries(offset);
                        let keep_from = model.iter().rposition(|(at, _)| *at <= offset).unwrap_or(0);
                        model.drain(..keep_from);
                    }
                }
                prop_assert_eq!(history.last().map(|(at, v)| (at, *v)), model.last().copied());
                let expected = model.iter().rev().find(|(at, _)| *at <= query_offset).map(|(_, v)| *v);
                prop_assert_eq!(history.value_at_or_before(query_offset).copied(), expected);
            }
        }
    }
}
