use super::hash::bucket;

const DEFAULT_BUCKETS: usize = 16;
/// A table with fewer than `MIN_BUCKETS_WITH_TREES` buckets doubles its size if a bucket would contain more entries than this.
const MAX_BUCKET_LEN: usize = 8;
/// In a table with at least this many buckets, a long bucket becomes a tree instead.
const MIN_BUCKETS_WITH_TREES: usize = 64;

/// The bucket count of a Java `HashMap` or `HashSet`, which determines the iteration order. A table never shrinks.
///
/// In tables with at least 64 buckets, Java converts buckets with nine or more entries to trees, which have another
/// iteration order. This is not modelled: such buckets keep the order of insertion here.
///
/// Source: `java.util.HashMap` of Java 17. (Java 19 and later create copies with fewer buckets.)
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct HashTable {
    buckets: usize,
}

impl Default for HashTable {
    fn default() -> Self {
        HashTable::new()
    }
}

impl HashTable {
    /// An empty table, like `new HashMap<>()` and `new HashSet<>()`, and like the results of `Collectors.toMap`,
    /// `toSet` and `groupingBy`.
    pub fn new() -> Self {
        HashTable {
            buckets: DEFAULT_BUCKETS,
        }
    }

    /// Like `new HashMap<>(capacity)`.
    pub fn with_capacity(capacity: usize) -> Self {
        HashTable {
            buckets: capacity.next_power_of_two(),
        }
    }

    /// Like `new HashMap<>(map)` for a map with this number of entries.
    pub fn copy_of_map(entries: usize) -> Self {
        match entries {
            0 => HashTable::new(),
            _ => HashTable::with_capacity(entries * 4 / 3 + 1),
        }
    }

    /// Like `new HashSet<>(collection)` for a collection with this number of items.
    pub fn copy_of_collection(items: usize) -> Self {
        HashTable::with_capacity((items * 4 / 3 + 1).max(DEFAULT_BUCKETS))
    }

    /// The table after it has grown to hold `entries` entries.
    #[must_use]
    pub fn grown_to_fit(mut self, entries: usize) -> Self {
        while entries > self.buckets * 3 / 4 {
            self.buckets *= 2;
        }
        self
    }

    /// Sorts items by the iteration order of the table. The input must be in the order of insertion.
    pub fn sort<T>(self, items: &mut [T], hash: impl Fn(&T) -> i32) {
        let table = self.after_inserting(items, &hash);
        let key = |item: &T| bucket(hash(item), table.buckets);
        // Avoid the allocation of `sort_by_cached_key` for short slices.
        if items.len() <= MAX_BUCKET_LEN {
            items.sort_by_key(key);
        } else {
            items.sort_by_cached_key(key);
        }
    }

    /// The table after the items were inserted. It grows when it is more than three quarters full, or when a bucket becomes too long.
    fn after_inserting<T>(self, items: &[T], hash: impl Fn(&T) -> i32) -> Self {
        if items.len() <= MAX_BUCKET_LEN {
            return self.grown_to_fit(items.len());
        }
        let mut table = self;
        let mut counts = table.bucket_sizes(&[], &hash);
        for (index, item) in items.iter().enumerate() {
            let count = &mut counts[bucket(hash(item), table.buckets)];
            *count += 1;
            let mut grown = table;
            if *count > MAX_BUCKET_LEN && table.buckets < MIN_BUCKETS_WITH_TREES {
                grown.buckets *= 2;
            }
            grown = grown.grown_to_fit(index + 1);
            if grown != table {
                table = grown;
                counts = table.bucket_sizes(&items[..=index], &hash);
            }
        }
        table
    }

    fn bucket_sizes<T>(self, items: &[T], hash: impl Fn(&T) -> i32) -> Vec<usize> {
        let mut counts = vec![0; self.buckets];
        for item in items {
            counts[bucket(hash(item), self.buckets)] += 1;
        }
        counts
    }
}
