//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::Diagnosis;
use disk::tree::SkippedEntry;
#[doc(hidden)]
impl Diagnosis {
    #[deprecated = "use `with_unreadable`"]
    #[must_use]
    pub fn found_each(self, unreadable: &[SkippedEntry]) -> Self {
        self.with_unreadable(unreadable)
    }
}
