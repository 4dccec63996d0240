use std::collections::{BTreeMap, BTreeSet};

use engine::judge::{Batch, FailureKey, Group};
use serde::{Deserialize, Serialize};

/// The number of occurrences of an event across seeds.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Count {
    pub times: u64,
    /// The lowest seed in which the event occurred.
    pub first_seed: u64,
}

/// A [`Count`] for each key. It is stored as a list, because JSON has only strings as keys.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "Vec<(K, Count)>", into = "Vec<(K, Count)>")]
pub struct Counts<K: Ord + Clone>(BTreeMap<K, Count>);

impl<K: Ord + Clone> Counts<K> {
    /// Counts one occurrence of each key in this seed.
    pub(crate) fn of(seed: u64, keys: impl IntoIterator<Item = K>) -> Self {
        let mut counts = Counts::default();
        let once = Count {
            times: 1,
            first_seed: seed,
        };
        for key in keys {
            counts.add(key, once);
        }
        counts
    }

    pub(crate) fn add(&mut self, key: K, increment: Count) {
        let count = self.0.entry(key).or_insert(Count {
            times: 0,
            ..increment
        });
        count.times += increment.times;
        count.first_seed = count.first_seed.min(increment.first_seed);
    }

    pub(crate) fn merge(&mut self, other: Self) {
        for (key, count) in other.0 {
            self.add(key, count);
        }
    }

    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// `None` if this key never occurred.
    pub fn get(&self, key: &K) -> Option<Count> {
        self.0.get(key).copied()
    }

    /// The number of occurrences of this key.
    pub fn times(&self, key: &K) -> u64 {
        self.0.get(key).map_or(0, |count| count.times)
    }

    /// Iterates over the counts in key order.
    pub fn iter(&self) -> impl Iterator<Item = (&K, Count)> {
        self.0.iter().map(|(key, count)| (key, *count))
    }
}

impl<K: Ord + Clone> Default for Counts<K> {
    fn default() -> Self {
        Counts(BTreeMap::new())
    }
}

impl<K: Ord + Clone> From<Vec<(K, Count)>> for Counts<K> {
    fn from(list: Vec<(K, Count)>) -> Self {
        Counts(list.into_iter().collect())
    }
}

impl<K: Ord + Clone> From<Counts<K>> for Vec<(K, Count)> {
    fn from(counts: Counts<K>) -> Self {
        counts.0.into_iter().collect()
    }
}

pub(crate) fn add_group<K: Ord + Clone>(
    counts: &mut Counts<K>,
    group: &Group<u64>,
    keys: impl Iterator<Item = K>,
) {
    let count = Count {
        times: group.count,
        first_seed: group.example,
    };
    for key in keys.collect::<BTreeSet<K>>() {
        counts.add(key, count);
    }
}

/// The failed seeds by their known causes, and by their invariants. A path counts only under the failure that decides it, because
/// that is the one that gets shrunk.
pub(crate) fn failed_counts(
    batch: &Batch<u64>,
    are_paths: bool,
) -> (Counts<Vec<String>>, Counts<String>) {
    let (mut by_causes, mut by_invariant) = (Counts::default(), Counts::default());
    for (kind, group) in batch.kinds() {
        let failures = || kind.failures.iter().filter(|key| !key.is_accepted());
        let limit = match failures().any(|key| key.causes.is_empty()) {
            _ if !are_paths => usize::MAX,
            is_new => usize::from(!is_new),
        };
        let known = failures().filter(|key| !key.causes.is_empty()).take(limit);
        add_group(&mut by_causes, group, known.map(FailureKey::names));
        let ids = failures().filter_map(|key| key.invariant.clone());
        add_group(&mut by_invariant, group, ids);
    }
    (by_causes, by_invariant)
}
