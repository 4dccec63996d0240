//! [`Memo`]: a thread-safe memoization cache.

use std::any::Any;
use std::fmt;
use std::sync::{Arc, Mutex, OnceLock, PoisonError};

/// Caches values derived from one immutable input, such as a file. A value's key identifies everything else that it depends on.
///
/// A caller cannot tell whether a result was computed or cached, so simulations stay deterministic even if they share a memo across
/// threads. It is meant for a few expensive results: a lookup is linear, and nothing is evicted.
#[derive(Default)]
pub struct Memo {
    entries: Mutex<Vec<Arc<dyn Any + Send + Sync>>>,
}

struct Entry<K, V> {
    key: K,
    value: OnceLock<Arc<V>>,
}

impl Memo {
    /// Returns the cached result for `key`, or calls `compute`. `key` must contain every varying input of `compute`, and each cached
    /// function needs a distinct `(K, V)` type pair. Concurrent calls with the same key compute the result only once.
    pub fn get_or_compute<K, V>(&self, key: K, compute: impl FnOnce() -> V) -> Arc<V>
    where
        K: PartialEq + Send + Sync + 'static,
        V: Send + Sync + 'static,
    {
        let entry = {
            let mut entries = self.entries.lock().unwrap_or_else(PoisonError::into_inner);
            let existing_entry = entries.iter().find(|entry| {
                entry
                    .downcast_ref::<Entry<K, V>>()
                    .is_some_and(|entry| entry.key == key)
            });
            let existing_entry = existing_entry.and_then(|entry| entry.clone().downcast().ok());
            existing_entry.unwrap_or_else(|| {
                let entry = Arc::new(Entry {
                    key,
                    value: OnceLock::<Arc<V>>::new(),
                });
                entries.push(entry.clone());
                entry
            })
        };
        entry.value.get_or_init(|| Arc::new(compute())).clone()
    }
}

impl fmt::Debug for Memo {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.debug_struct("Memo").finish_non_exhaustive()
    }
}
