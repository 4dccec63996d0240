//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::DecodeError;
use crate::feature::FeatureTable;
use crate::feature::Line;
use crate::metadata::VersionedRecord;
use crate::wire::Layout;
use crate::wire::Path;
#[doc(hidden)]
impl Line {
    #[deprecated = "use `is_at_least`"]
    pub const fn is_since(self, first: Line) -> bool {
        self.is_at_least(first)
    }
}

#[doc(hidden)]
impl VersionedRecord {
    #[deprecated = "use `decode_without_string_limit`"]
    pub fn decode_unwritable(bytes: &[u8]) -> Result<Self, DecodeError> {
        Self::decode_without_string_limit(bytes)
    }
}

#[doc(hidden)]
impl Layout {
    #[deprecated = "use `for_version`"]
    pub const fn of(version: i16, first_flexible: i16) -> Self {
        Self::for_version(version, first_flexible)
    }
}

#[doc(hidden)]
impl Path<'_> {
    #[deprecated = "use `relative_to_root`"]
    pub fn within(&self) -> String {
        self.relative_to_root()
    }
}

#[doc(hidden)]
impl FeatureTable {
    #[deprecated = "use `for_line`"]
    pub fn of(line: Line) -> &'static FeatureTable {
        Self::for_line(line)
    }
}
