//! A map with the iteration order of Java's `HashMap`. Kafka collects request entries in such maps, which determines record order.

use std::collections::BTreeMap;

use determinism::java::{HashTable, hash_string};

/// A `HashMap` with strings as keys.
pub(crate) struct JavaMap<'a, V> {
    table: HashTable,
    /// Each value with the sequence number at which its key was inserted.
    entries: BTreeMap<&'a str, (usize, V)>,
    insertion_count: usize,
}

impl<'a, V> JavaMap<'a, V> {
    pub(crate) fn new(table: HashTable) -> Self {
        JavaMap {
            table,
            entries: BTreeMap::new(),
            insertion_count: 0,
        }
    }

    pub(crate) fn insert(&mut self, key: &'a str, value: V) {
        let sequence = self
            .entries
            .get(key)
            .map_or(self.insertion_count, |entry| entry.0);
        self.insertion_count += 1;
        self.entries.insert(key, (sequence, value));
        self.table = self.table.grown_to_fit(self.entries.len());
    }

    pub(crate) fn contains(&self, key: &str) -> bool {
        self.entries.contains_key(key)
    }

    /// Returns whether the key existed.
    pub(crate) fn remove(&mut self, key: &str) -> bool {
        self.entries.remove(key).is_some()
    }

    /// The entries in Java's iteration order.
    pub(crate) fn into_ordered(self) -> Vec<(&'a str, V)> {
        let mut entries: Vec<_> = self.entries.into_iter().collect();
        entries.sort_by_key(|(_, (sequence, _))| *sequence);
        self.table.sort(&mut entries, |(key, _)| hash_string(key));
        entries
            .into_iter()
            .map(|(key, (_, value))| (key, value))
            .collect()
    }
}

/// The iteration order of a map into which `entries` are inserted one by one. A repeated key keeps its last value.
pub(crate) fn in_map_order<'a, V>(
    table: HashTable,
    entries: impl IntoIterator<Item = (&'a str, V)>,
) -> Vec<(&'a str, V)> {
    let mut map = JavaMap::new(table);
    for (key, value) in entries {
        map.insert(key, value);
    }
    map.into_ordered()
}
