//! Deprecated aliases, kept for compatibility with earlier releases.

use crate::DecodeError;
pub use crate::feature::ReleaseLine as Line;
use crate::feature::{FeatureTable, ReleaseLine};
use crate::metadata::VersionedRecord;
use crate::wire::{Layout, Path};
use determinism::deprecated_aliases;
#[doc(hidden)]
impl ReleaseLine {
    #[deprecated = "use `is_at_least`"]
    pub const fn is_since(self, first: ReleaseLine) -> bool {
        self.is_at_least(first)
    }
}

#[doc(hidden)]
impl VersionedRecord {
    deprecated_aliases! {
        decode_unwritable => decode_without_string_limit(bytes: &[u8]) -> Result<Self, DecodeError>;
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
    deprecated_aliases! {
        within => relative_to_root(&self) -> String;
    }
}

#[doc(hidden)]
impl FeatureTable {
    deprecated_aliases! {
        of => for_line(line: ReleaseLine) -> &'static FeatureTable;
    }
}
