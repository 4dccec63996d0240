//! [`Unhashed`]: state that does not tell two states of a simulation apart.

use std::fmt;
use std::ops::{Deref, DerefMut};

/// Hides a value from the `Debug` output, which is hashed to detect equal simulation states. That is right for a cache, for what the
/// committed log determines, and for what does not affect the rest of a run.
#[derive(Clone, Default)]
pub(crate) struct Unhashed<T>(pub(crate) T);

impl<T> fmt::Debug for Unhashed<T> {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str("_")
    }
}

impl<T> Deref for Unhashed<T> {
    type Target = T;

    fn deref(&self) -> &T {
        &self.0
    }
}

impl<T> DerefMut for Unhashed<T> {
    fn deref_mut(&mut self) -> &mut T {
        &mut self.0
    }
}
