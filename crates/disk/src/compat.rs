//! Deprecated aliases, kept for compatibility with earlier kraftsim releases.

pub use crate::path::PathError as Misplaced;
pub use crate::tree::LimitExceeded as Excess;
use crate::tree::{Budget, LimitExceeded, ReadFile, SkippedEntry, TreeContents};
pub use crate::tree::{ReadPolicy as Want, SkippedEntry as NotRead, TreeContents as Reading};
use determinism::deprecated_aliases;
use std::fmt;

#[deprecated = "use `MAX_PATH_BYTES`"]
pub const MOST_PATH_BYTES: usize = crate::path::MAX_PATH_BYTES;
#[deprecated = "use `MAX_NAME_BYTES`"]
pub const MOST_NAME_BYTES: usize = crate::path::MAX_NAME_BYTES;
#[deprecated = "use `MAX_FILE_BYTES`"]
pub const MOST_FILE_BYTES: u64 = crate::regular::MAX_FILE_BYTES;
#[deprecated = "use `MAX_ENTRIES`"]
pub const MOST_ENTRIES: usize = crate::tree::MAX_ENTRIES;
#[deprecated = "use `MAX_BYTES`"]
pub const MOST_BYTES: u64 = crate::tree::MAX_BYTES;
#[deprecated = "use `MAX_DEPTH`"]
pub const MOST_DEPTH: usize = crate::tree::MAX_DEPTH;

#[doc(hidden)]
impl Budget {
    deprecated_aliases! {
        entry => charge_entry(&mut self) -> std::result::Result<(), LimitExceeded>;
        file => charge_file(&mut self, size: u64) -> std::result::Result<(), LimitExceeded>;
    }
}

#[doc(hidden)]
impl ReadFile {
    deprecated_aliases! {
        named => without_content(path: String, size: u64) -> Self;
    }
}

#[doc(hidden)]
impl TreeContents {
    deprecated_aliases! {
        whole => into_complete_files(self) -> std::result::Result<Vec<ReadFile>, Vec<SkippedEntry>>;
        parts => into_parts(self) -> (Vec<ReadFile>, Vec<SkippedEntry>);
        leave_out => add_skipped(&mut self, path: impl Into<String>, reason: impl fmt::Display);
    }
}
