//! A cheaply clonable hash table with the iteration order of Kafka's timeline tables. Kafka visits partitions, and writes their
//! changes, in this order (`4.4:server-common/…/timeline/BaseHashTable.java`, `SnapshottableHashTable.java`).

use std::cmp::Reverse;

use imbl::OrdMap;

/// Returns the same value as `Object.hashCode()` of a key.
pub(crate) type Hash<K> = fn(&K) -> i32;

/// A table with keys only, like `TimelineHashSet`.
pub(crate) type TimelineSet<K> = TimelineTable<K, ()>;

/// Fibonacci hashing multiplies the hash code by this number. The highest bits of the product select the slot.
const HASH_MULTIPLIER: i64 = -7_046_029_254_386_353_131;
const MAX_SLOT_BITS: u32 = 30;

fn mix(hash: i32) -> u64 {
    i64::from(hash)
        .wrapping_mul(HASH_MULTIPLIER)
        .cast_unsigned()
}

/// The slot of a hash code in a table with 2^`slot_bits` slots.
pub(crate) fn slot_of(hash: i32, slot_bits: u32) -> u64 {
    mix(hash) >> (64 - slot_bits)
}

/// The size to which a table with `len` entries grows before an insertion, even of a key that it has.
pub(crate) fn slot_bits_for_insertion(slot_bits: u32, len: usize) -> u32 {
    let is_full = (len + 1) * 3 > (1_usize << slot_bits) * 4;
    slot_bits + u32::from(is_full && slot_bits < MAX_SLOT_BITS)
}

/// A hash table that iterates slot by slot, newest entry first. The table starts with two slots, doubles when it would average
/// more than 4/3 entries per slot, and never shrinks.
#[derive(Clone, Debug)]
pub(crate) struct TimelineTable<K: Ord, V> {
    hash: Hash<K>,
    entries: OrdMap<(u64, K), Entry<V>>,
    /// The table has 2^`slot_bits` slots.
    slot_bits: u32,
    next_seq: u64,
    /// Maps the `value_seq` of each removed value to the sequence number of its removal.
    removals: OrdMap<u64, u64>,
}

#[derive(Clone, Debug)]
struct Entry<V> {
    /// Sequence number of the insertion of the key; it decides the position in the slot.
    key_seq: u64,
    /// Sequence number of the insertion of this value.
    value_seq: u64,
    value: V,
}

impl<K: Ord + Clone, V: Clone> TimelineTable<K, V> {
    pub(crate) fn new(hash: Hash<K>) -> Self {
        TimelineTable {
            hash,
            entries: OrdMap::new(),
            slot_bits: 1,
            next_seq: 0,
            removals: OrdMap::new(),
        }
    }

    fn hashed_key(&self, key: K) -> (u64, K) {
        (mix((self.hash)(&key)), key)
    }

    pub(crate) fn get(&self, key: &K) -> Option<&V> {
        let entry = self.entries.get(&self.hashed_key(key.clone()))?;
        Some(&entry.value)
    }

    pub(crate) fn insert(&mut self, key: K, value: V) {
        self.insert_with_seq(key, value, self.next_seq);
    }

    /// Inserts the changed value of `key`, or the changed default value. It makes no copy of a value that no clone of the table shares.
    pub(crate) fn insert_changed(&mut self, key: K, change: impl FnOnce(&mut V))
    where
        V: Default,
    {
        let entry = self.entries.get_mut(&self.hashed_key(key.clone()));
        let mut value = entry.map_or_default(|entry| std::mem::take(&mut entry.value));
        change(&mut value);
        self.insert(key, value);
    }

    fn insert_with_seq(&mut self, key: K, value: V, value_seq: u64) {
        self.slot_bits = slot_bits_for_insertion(self.slot_bits, self.entries.len());
        let hashed_key = self.hashed_key(key);
        let existing = self
            .entries
            .get(&hashed_key)
            .map(|entry| (entry.key_seq, entry.value_seq));
        if let Some((_, value_seq)) = existing {
            self.removals.entry(value_seq).or_insert(self.next_seq);
        }
        let key_seq = existing.map_or(self.next_seq, |(key_seq, _)| key_seq);
        self.next_seq += 1;
        let entry = Entry {
            key_seq,
            value_seq,
            value,
        };
        self.entries.insert(hashed_key, entry);
    }

    pub(crate) fn contains(&self, key: &K) -> bool {
        self.entries.contains_key(&self.hashed_key(key.clone()))
    }

    pub(crate) fn remove(&mut self, key: &K) {
        let hashed_key = self.hashed_key(key.clone());
        if let Some(entry) = self.entries.remove(&hashed_key) {
            self.removals
                .entry(entry.value_seq)
                .or_insert(self.next_seq);
            self.next_seq += 1;
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.entries.is_empty()
    }

    /// The values in an arbitrary order.
    pub(crate) fn values(&self) -> impl Iterator<Item = &V> {
        self.entries.values().map(|entry| &entry.value)
    }

    /// The entries in Kafka's order.
    pub(crate) fn in_order(&self) -> Vec<(&K, &V)> {
        let shift = 64 - self.slot_bits;
        let mut entries: Vec<_> = self.entries.iter().collect();
        entries
            .sort_by_key(|((mixed_hash, _), entry)| (mixed_hash >> shift, Reverse(entry.key_seq)));
        entries
            .into_iter()
            .map(|((_, key), entry)| (key, &entry.value))
            .collect()
    }

    /// Returns a copy without the entries inserted since `earlier`, and with the removed ones reinserted in the order of
    /// their removal. The table does not shrink. A reinserted entry becomes the newest of its slot.
    pub(crate) fn reverted_to(&self, earlier: &Self) -> Self {
        if self.entries.ptr_eq(&earlier.entries) {
            return self.clone();
        }
        let is_retained = |hashed_key: &(u64, K), value_seq: u64, table: &Self| {
            let entry = table.entries.get(hashed_key);
            entry.is_some_and(|entry| entry.value_seq == value_seq)
        };
        let current = self.entries.iter();
        let retained =
            current.filter(|(hashed_key, entry)| is_retained(hashed_key, entry.value_seq, earlier));
        let mut table = self.clone();
        table.entries = retained
            .map(|(hashed_key, entry)| (hashed_key.clone(), entry.clone()))
            .collect();
        let mut removed: Vec<_> = earlier.entries.iter().collect();
        removed.retain(|(hashed_key, entry)| !is_retained(hashed_key, entry.value_seq, self));
        removed.sort_by_key(|(_, entry)| self.removals.get(&entry.value_seq));
        for ((_, key), entry) in removed {
            table.insert_with_seq(key.clone(), entry.value.clone(), entry.value_seq);
        }
        table
    }

    pub(crate) fn has_removals(&self) -> bool {
        !self.removals.is_empty()
    }

    /// Removes data that is needed only for a revert to a state before `earliest`.
    pub(crate) fn prune_history(&mut self, earliest: &Self) {
        if self.has_removals() {
            let removals = self
                .removals
                .iter()
                .filter(|(_, removed_at)| **removed_at >= earliest.next_seq);
            self.removals = removals
                .map(|(value_seq, removed_at)| (*value_seq, *removed_at))
                .collect();
        }
    }
}

impl<K: Ord + Clone> TimelineSet<K> {
    /// Inserts a key, if it is not in the set yet. Unlike `insert`, this method never resizes the table for an existing key.
    pub(crate) fn add(&mut self, key: K) {
        if !self.contains(&key) {
            self.insert(key, ());
        }
    }
}

#[cfg(test)]
mod tests {
    use proptest::prelude::*;

    use super::*;

    /// A simple model of Kafka's table: an array of slots, each with its entries in the order of insertion.
    struct ModelTable {
        slots: Vec<Vec<(i32, u8)>>,
    }

    impl ModelTable {
        fn slot(&self, key: i32) -> usize {
            let mixed_hash = i64::from(key).wrapping_mul(HASH_MULTIPLIER).cast_unsigned();
            (mixed_hash >> (64 - self.slots.len().trailing_zeros())) as usize
        }

        fn insert(&mut self, key: i32, value: u8) {
            let size: usize = self.slots.iter().map(Vec::len).sum();
            if (size + 1) * 3 > self.slots.len() * 4 {
                let entries = std::mem::take(&mut self.slots);
                self.slots = vec![Vec::new(); entries.len() * 2];
                for (key, value) in entries.into_iter().flatten() {
                    let slot = self.slot(key);
                    self.slots[slot].push((key, value));
                }
            }
            let slot = self.slot(key);
            match self.slots[slot]
                .iter_mut()
                .find(|(existing, _)| *existing == key)
            {
                Some(entry) => entry.1 = value,
                None => self.slots[slot].push((key, value)),
            }
        }

        fn remove(&mut self, key: i32) {
            let slot = self.slot(key);
            self.slots[slot].retain(|(existing, _)| *existing != key);
        }

        fn assert_same_order(&self, table: &TimelineTable<i32, u8>) {
            let expected = self.slots.iter().flat_map(|slot| slot.iter().rev());
            let expected: Vec<_> = expected.map(|(key, value)| (key, value)).collect();
            assert_eq!(table.in_order(), expected);
        }
    }

    fn new_table<V: Clone>() -> TimelineTable<i32, V> {
        TimelineTable::new(|number| *number)
    }

    #[test]
    fn a_set_grows_for_new_keys_only() {
        let mut set = new_table();
        let mut map = new_table();
        for key in [1, 2, 1] {
            set.add(key);
            map.insert(key, ());
        }
        assert_eq!((set.slot_bits, map.slot_bits), (1, 2));
    }

    #[test]
    fn a_revert_keeps_the_slots_and_restores_removed_entries() {
        let mut table = new_table();
        for key in [1, 2] {
            table.insert(key, 'a');
        }
        let earlier = table.clone();
        table.insert(1, 'b');
        for key in 3..20 {
            table.insert(key, 'c');
        }
        let reverted = table.reverted_to(&earlier);
        let entries = reverted.in_order();
        assert_eq!(entries.len(), 2);
        assert!(
            entries
                .iter()
                .all(|(key, value)| **key < 3 && **value == 'a')
        );
        assert_eq!((earlier.slot_bits, reverted.slot_bits), (1, 4));
        assert_eq!(
            reverted.reverted_to(&earlier).in_order(),
            reverted.in_order(),
            "a second revert changes nothing"
        );
    }

    /// `SnapshottableHashTable.executeRevert` for the simple model; `removed` contains the removed entries in the order
    /// of their removal.
    fn revert_model(model: &mut ModelTable, earlier: &[(i32, u8)], removed: &[(i32, u8)]) {
        let current: Vec<(i32, u8)> = model.slots.iter().flatten().copied().collect();
        for (key, value) in &current {
            if !earlier.contains(&(*key, *value)) {
                model.remove(*key);
            }
        }
        for (key, value) in removed {
            if !current.contains(&(*key, *value)) {
                model.insert(*key, *value);
            }
        }
    }

    proptest! {
        #[test]
        fn revert_order_matches_the_model(
            before in proptest::collection::vec(0..40_i32, 0..40),
            after in proptest::collection::vec((0..60_i32, any::<bool>()), 0..60),
        ) {
            let mut table = new_table();
            let mut model = ModelTable { slots: vec![Vec::new(); 2] };
            let mut earlier = Vec::new();
            for key in before {
                table.insert(key, 0);
                model.insert(key, 0);
                if !earlier.contains(&(key, 0)) {
                    earlier.push((key, 0));
                }
            }
            let snapshot = table.clone();
            let mut removed = Vec::new();
            for ((key, is_insert), value) in after.into_iter().zip(1..) {
                if earlier.contains(&(key, 0)) && !removed.contains(&(key, 0)) {
                    removed.push((key, 0));
                }
                if is_insert {
                    table.insert(key, value);
                    model.insert(key, value);
                } else {
                    table.remove(&key);
                    model.remove(key);
                }
            }
            revert_model(&mut model, &earlier, &removed);
            let reverted = table.reverted_to(&snapshot);
            model.assert_same_order(&reverted);
        }

        #[test]
        fn iteration_order_matches_the_model(steps in proptest::collection::vec((0..40_i32, 0..4_u8), 0..120)) {
            let mut table = new_table();
            let mut model = ModelTable { slots: vec![Vec::new(); 2] };
            for (key, value) in steps {
                if value == 0 {
                    table.remove(&key);
                    model.remove(key);
                } else {
                    table.insert(key, value);
                    model.insert(key, value);
                }
                model.assert_same_order(&table);
            }
        }
    }
}
