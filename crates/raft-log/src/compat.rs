//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::FileKind;
use crate::batch::BatchRange;
use crate::log::MetadataLog;
use std::ops::Range;
#[doc(hidden)]
impl BatchRange {
    #[deprecated = "use `indexes_in_file`"]
    pub fn in_file(&self) -> Range<usize> {
        self.indexes_in_file()
    }
}

#[doc(hidden)]
impl FileKind {
    #[deprecated = "use `from_name`"]
    pub fn of_name(name: &str) -> FileKind {
        Self::from_name(name)
    }

    #[deprecated = "use `from_content`"]
    pub fn of_content(content: &[u8]) -> FileKind {
        Self::from_content(content)
    }
}

#[doc(hidden)]
impl MetadataLog {
    #[deprecated = "use `shift_deletion_deadlines`"]
    pub fn move_deletions(&mut self, by_ms: i64) {
        self.shift_deletion_deadlines(by_ms);
    }
}
