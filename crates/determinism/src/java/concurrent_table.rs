use super::hash::bucket;

const DEFAULT_BUCKETS: usize = 16;
/// A table with fewer than `MIN_BUCKETS_WITH_TREES` buckets grows if a bucket would contain more entries than this.
const MAX_BUCKET_LEN: usize = 8;
const MIN_BUCKETS_WITH_TREES: usize = 64;

/// Models the iteration order of a `ConcurrentHashMap` that only one thread fills. The table never shrinks.
///
/// As in [`HashTable`](super::HashTable), buckets that Java converts to trees are not modelled.
///
/// Source: `java.util.concurrent.ConcurrentHashMap` of Java 17.
#[derive(Clone, Debug)]
pub struct ConcurrentTable<T> {
    buckets: Vec<Vec<(i32, T)>>,
    len: usize,
}

impl<T> Default for ConcurrentTable<T> {
    fn default() -> Self {
        ConcurrentTable::new()
    }
}

impl<T> ConcurrentTable<T> {
    /// An empty table, like `new ConcurrentHashMap<>()`. `java.util.Properties` uses the same kind of table.
    pub fn new() -> Self {
        ConcurrentTable {
            buckets: empty_buckets(DEFAULT_BUCKETS),
            len: 0,
        }
    }

    /// Adds an entry that is not in the table yet.
    pub fn insert(&mut self, hash: i32, item: T) {
        let slot = bucket(hash, self.buckets.len());
        self.buckets[slot].push((hash, item));
        self.len += 1;
        let bucket_count = self.buckets.len();
        if self.buckets[slot].len() > MAX_BUCKET_LEN && bucket_count < MIN_BUCKETS_WITH_TREES {
            // With n buckets, Java calls `tryPresize(2n)`, which reserves space for at least 3n + 1 entries.
            let min_threshold = (bucket_count * 3 + 1).next_power_of_two();
            while self.buckets.len() * 3 / 4 < min_threshold {
                self.double_buckets();
            }
        }
        while self.len * 4 >= self.buckets.len() * 3 {
            self.double_buckets();
        }
    }

    /// Removes the entries for which `keep` returns false.
    pub fn retain(&mut self, keep: impl Fn(&T) -> bool) {
        for bucket in &mut self.buckets {
            bucket.retain(|(_, item)| keep(item));
        }
        self.len = self.buckets.iter().map(Vec::len).sum();
    }

    /// The entries in the iteration order of the table.
    pub fn iter(&self) -> impl Iterator<Item = &T> {
        self.buckets.iter().flatten().map(|(_, item)| item)
    }

    /// The first entry that matches `predicate`.
    pub fn find_mut(&mut self, predicate: impl Fn(&T) -> bool) -> Option<&mut T> {
        let mut entries = self.buckets.iter_mut().flatten().map(|(_, item)| item);
        entries.find(|item| predicate(item))
    }

    /// Splits every bucket into two. The trailing run of entries that all go to the same new bucket keeps its order.
    /// The entries before that run are inserted at the front one by one, which reverses their order.
    fn double_buckets(&mut self) {
        let new_count = self.buckets.len() * 2;
        let mut doubled = empty_buckets(new_count);
        for entries in std::mem::take(&mut self.buckets) {
            let Some((last_hash, _)) = entries.last() else {
                continue;
            };
            let last_bucket = bucket(*last_hash, new_count);
            let last_other_index = entries
                .iter()
                .rposition(|(hash, _)| bucket(*hash, new_count) != last_bucket);
            let last_run_start = last_other_index.map_or(0, |index| index + 1);
            let mut entries = entries.into_iter();
            let front: Vec<(i32, T)> = entries.by_ref().take(last_run_start).collect();
            for (hash, item) in front.into_iter().rev() {
                doubled[bucket(hash, new_count)].push((hash, item));
            }
            doubled[last_bucket].extend(entries);
        }
        self.buckets = doubled;
    }
}

fn empty_buckets<T>(count: usize) -> Vec<Vec<(i32, T)>> {
    std::iter::repeat_with(Vec::new).take(count).collect()
}
