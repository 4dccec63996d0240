//! Deprecated aliases, kept for compatibility with earlier kraftsim releases.

pub use crate::path::PathError as Misplaced;
pub use crate::tree::LimitExceeded as Excess;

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
