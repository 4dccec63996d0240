//! Deprecated aliases, kept for compatibility with earlier releases.

pub use crate::diagnosis::list_unreadable as listed;
pub use crate::interrupt::catch_interrupt as until_interrupted;
use crate::{Diagnosis, Style};
use determinism::deprecated_aliases;
use disk::tree::SkippedEntry;
use std::ffi::OsStr;
#[doc(hidden)]
impl Diagnosis {
    deprecated_aliases! {
        found_each => with_unreadable(self, unreadable: &[SkippedEntry]) -> Self;
    }
}

#[doc(hidden)]
impl Style {
    deprecated_aliases! {
        of => detect(is_terminal: bool, no_color: Option<&OsStr>) -> Self;
    }
}
