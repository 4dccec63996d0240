use serde::{Serialize, Serializer};

/// Serializes a slice as a sequence, mapping each item with `F` on the fly so that the mapped list is never held in memory.
#[derive(Debug)]
pub struct MappedSlice<'a, T, F>(pub &'a [T], pub F);

impl<'a, T, V: Serialize, F: Fn(&'a T) -> V> Serialize for MappedSlice<'a, T, F> {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_seq(self.0.iter().map(&self.1))
    }
}
