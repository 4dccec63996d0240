//! A revertible map of [`TimelineTable`]s, which models Kafka's nested `TimelineHashMap`s.

use imbl::OrdMap;

use crate::timeline_table::TimelineTable;

/// Maps each outer key `K` to a table from inner keys `I` to values `V`. If a table is removed and its key is used again, the new
/// table is independent: it has the initial capacity and no undo history.
///
/// Kafka's iteration order is not reproduced for the outer keys, because Kafka only looks them up.
#[derive(Clone, Debug)]
pub(crate) struct TimelineTables<K: Ord, I: Ord, V> {
    tables: OrdMap<K, LiveTable<I, V>>,
    /// Removed tables, keyed by the sequence number of their insertion.
    removals: OrdMap<u64, RemovedTable<I, V>>,
    next_seq: u64,
}

#[derive(Clone, Debug)]
struct LiveTable<I: Ord, V> {
    insert_seq: u64,
    table: TimelineTable<I, V>,
}

#[derive(Clone, Debug)]
struct RemovedTable<I: Ord, V> {
    remove_seq: u64,
    table: TimelineTable<I, V>,
}

impl<K: Ord, I: Ord, V> Default for TimelineTables<K, I, V> {
    fn default() -> Self {
        TimelineTables {
            tables: OrdMap::new(),
            removals: OrdMap::new(),
            next_seq: 0,
        }
    }
}

impl<K: Ord + Clone, I: Ord + Clone, V: Clone> TimelineTables<K, I, V> {
    pub(crate) fn get(&self, key: &K) -> Option<&TimelineTable<I, V>> {
        self.tables.get(key).map(|live| &live.table)
    }

    pub(crate) fn get_mut(&mut self, key: &K) -> Option<&mut TimelineTable<I, V>> {
        self.tables.get_mut(key).map(|live| &mut live.table)
    }

    pub(crate) fn get_or_insert(
        &mut self,
        key: K,
        make_table: impl FnOnce() -> TimelineTable<I, V>,
    ) -> &mut TimelineTable<I, V> {
        let next_seq = &mut self.next_seq;
        let live = self.tables.entry(key).or_insert_with(|| {
            let insert_seq = *next_seq;
            *next_seq += 1;
            let table = make_table();
            LiveTable { insert_seq, table }
        });
        &mut live.table
    }

    pub(crate) fn remove(&mut self, key: &K) {
        if let Some(LiveTable { insert_seq, table }) = self.tables.remove(key) {
            let remove_seq = self.next_seq;
            self.next_seq += 1;
            self.removals
                .insert(insert_seq, RemovedTable { remove_seq, table });
        }
    }

    /// The tables of the earlier state, with all later changes undone.
    pub(crate) fn reverted_to(&self, earlier: &Self) -> Self {
        let revert = |(key, previous): (&K, &LiveTable<I, V>)| {
            let live = self
                .tables
                .get(key)
                .filter(|current| current.insert_seq == previous.insert_seq);
            let removed = self
                .removals
                .get(&previous.insert_seq)
                .map(|removed| &removed.table);
            let current = live.map(|current| &current.table).or(removed);
            let table = current
                .unwrap_or(&previous.table)
                .reverted_to(&previous.table);
            let insert_seq = previous.insert_seq;
            (key.clone(), LiveTable { insert_seq, table })
        };
        TimelineTables {
            tables: earlier.tables.iter().map(revert).collect(),
            ..self.clone()
        }
    }

    /// Removes data that is needed only for a revert to a state before `earliest`.
    pub(crate) fn prune_history(&mut self, earliest: &Self) {
        if !self.removals.is_empty() {
            let removals = self
                .removals
                .iter()
                .filter(|(_, removed)| removed.remove_seq >= earliest.next_seq);
            self.removals = removals
                .map(|(insert_seq, removed)| (*insert_seq, removed.clone()))
                .collect();
        }
        let keys_to_prune = self
            .tables
            .iter()
            .filter(|(_, live)| live.table.has_removals());
        let keys_to_prune: Vec<K> = keys_to_prune.map(|(key, _)| key.clone()).collect();
        for key in keys_to_prune {
            let previous = earliest.tables.get(&key);
            if let (Some(live), Some(previous)) = (self.tables.get_mut(&key), previous)
                && live.insert_seq == previous.insert_seq
            {
                live.table.prune_history(&previous.table);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn empty_table() -> TimelineTable<i32, char> {
        TimelineTable::new(|number| *number)
    }

    #[test]
    fn a_revert_restores_removed_tables_and_drops_new_ones() {
        let mut tables = TimelineTables::default();
        for key in 0..9 {
            tables.get_or_insert('a', empty_table).insert(key, 'x');
        }
        let earlier = tables.clone();
        for key in (0..9).rev() {
            tables.get_or_insert('a', empty_table).remove(&key);
        }
        tables.remove(&'a');
        tables.get_or_insert('a', empty_table).insert(1, 'y');
        tables.get_or_insert('b', empty_table).insert(1, 'y');
        let reverted = tables.reverted_to(&earlier);
        assert!(reverted.get(&'b').is_none());
        let order = |tables: &TimelineTables<char, i32, char>| -> Vec<i32> {
            let table = tables.get(&'a').unwrap();
            table.in_order().into_iter().map(|(key, _)| *key).collect()
        };
        let (mut old_order, mut new_order) = (order(&earlier), order(&reverted));
        assert_ne!(
            old_order, new_order,
            "the revert reverses the order within each slot"
        );
        old_order.sort_unstable();
        new_order.sort_unstable();
        assert_eq!(old_order, new_order);
    }

    #[test]
    fn unreachable_history_is_dropped() {
        let mut tables = TimelineTables::default();
        tables.get_or_insert('a', empty_table).insert(1, 'x');
        tables.get_or_insert('b', empty_table).insert(1, 'x');
        tables.get_or_insert('b', empty_table).insert(1, 'y');
        tables.remove(&'a');
        let earliest = tables.clone();
        tables.prune_history(&earliest);
        assert!(tables.removals.is_empty());
        tables.remove(&'b');
        tables.prune_history(&earliest);
        assert_eq!(tables.removals.len(), 1, "the earliest state contains b");
    }
}
