//! Values that live as long as the program, so that a `Copy` type can refer to them.

use std::collections::BTreeSet;
use std::sync::{Mutex, PoisonError};

/// Equal values are stored once. No result depends on what was stored before.
pub(crate) struct Interned<T: 'static>(Mutex<BTreeSet<&'static T>>);

impl<T: Ord> Interned<T> {
    pub(crate) const fn new() -> Self {
        Interned(Mutex::new(BTreeSet::new()))
    }

    pub(crate) fn get(&self, value: T) -> &'static T {
        let mut all = self.0.lock().unwrap_or_else(PoisonError::into_inner);
        if let Some(known) = all.get(&value) {
            return known;
        }
        let new: &'static T = Box::leak(Box::new(value));
        all.insert(new);
        new
    }
}
