//! Deprecated aliases, kept for compatibility with earlier kraftsim releases.

pub use crate::path::PathError as Misplaced;
use crate::tree::Budget;
use crate::tree::LimitExceeded;
pub use crate::tree::LimitExceeded as Excess;
use crate::tree::ReadFile;
use crate::tree::SkippedEntry;
use crate::tree::TreeContents;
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
    #[deprecated = "use `charge_entry`"]
    pub fn entry(&mut self) -> std::result::Result<(), LimitExceeded> {
        self.charge_entry()
    }

    #[deprecated = "use `charge_file`"]
    pub fn file(&mut self, size: u64) -> std::result::Result<(), LimitExceeded> {
        self.charge_file(size)
    }
}

#[doc(hidden)]
impl ReadFile {
    #[deprecated = "use `without_content`"]
    pub fn named(path: String, size: u64) -> Self {
        Self::without_content(path, size)
    }
}

#[doc(hidden)]
impl TreeContents {
    #[deprecated = "use `into_complete_files`"]
    pub fn whole(self) -> std::result::Result<Vec<ReadFile>, Vec<SkippedEntry>> {
        self.into_complete_files()
    }

    #[deprecated = "use `into_parts`"]
    pub fn parts(self) -> (Vec<ReadFile>, Vec<SkippedEntry>) {
        self.into_parts()
    }

    #[deprecated = "use `add_skipped`"]
    pub fn leave_out(&mut self, path: impl Into<String>, reason: impl fmt::Display) {
        self.add_skipped(path, reason);
    }
}
