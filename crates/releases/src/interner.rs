//! Interns values for the lifetime of the program, so that a `Copy` type can refer to them.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// A set of leaked values, in which equal values share one allocation.
pub(crate) struct Interner<T: 'static>(Mutex<BTreeSet<&'static T>>);

impl<T: Ord> Interner<T> {
    pub(crate) const fn new() -> Self {
        Interner(Mutex::new(BTreeSet::new()))
    }

    pub(crate) fn intern(&self, value: T) -> &'static T {
        let mut values = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(existing) = values.get(&value) {
            return existing;
        }
        let leaked: &'static T = Box::leak(Box::new(value));
        values.insert(leaked);
        leaked
    }
}
