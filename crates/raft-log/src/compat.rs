//! Deprecated aliases, kept for compatibility with earlier releases.

pub use crate::CorruptionKind as Flaw;
use crate::FileKind;
use crate::batch::BatchRange;
use crate::file::TempFileCleanup;
use crate::log::MetadataLog;
use determinism::deprecated_aliases;
use std::ops::Range;

/// The earlier form of [`TempFileCleanup`]. It is an enum of its own, because variants cannot be imported through an alias.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Leftover {
    Stays,
    Removed,
}

impl From<Leftover> for TempFileCleanup {
    fn from(leftover: Leftover) -> Self {
        match leftover {
            Leftover::Stays => TempFileCleanup::Keep,
            Leftover::Removed => TempFileCleanup::Remove,
        }
    }
}

#[doc(hidden)]
impl BatchRange {
    deprecated_aliases! {
        in_file => indexes_in_file(&self) -> Range<usize>;
    }
}

#[doc(hidden)]
impl FileKind {
    deprecated_aliases! {
        of_name => from_name(name: &str) -> FileKind;
        of_content => from_content(content: &[u8]) -> FileKind;
    }
}

#[doc(hidden)]
impl MetadataLog {
    deprecated_aliases! {
        move_deletions => shift_deletion_deadlines(&mut self, by_ms: i64);
    }
}
