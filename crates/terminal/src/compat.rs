//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::Diagnosis;
use crate::Style;
use disk::tree::SkippedEntry;
use std::ffi::OsStr;
#[doc(hidden)]
impl Diagnosis {
    #[deprecated = "use `with_unreadable`"]
    #[must_use]
    pub fn found_each(self, unreadable: &[SkippedEntry]) -> Self {
        self.with_unreadable(unreadable)
    }
}

#[doc(hidden)]
impl Style {
    #[deprecated = "use `detect`"]
    pub fn of(is_terminal: bool, no_color: Option<&OsStr>) -> Self {
        Self::detect(is_terminal, no_color)
    }
}
