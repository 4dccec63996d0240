//! Aliases for the API names of earlier kraftsim versions. Each reads `current as old`, and this crate does not use them.

pub use crate::archive::{
    Compression as Packing, detect_compression as packing, strip_subdir as inside,
};
use crate::inspect::InspectReport;
pub use crate::inspect::diff::are_complete as is_whole;
pub use crate::inspect::document::{
    batch_json as batch_at, damage_json as damages, skipped_entries_json as not_read,
};
pub use crate::inspect::file_report::PositionedBatch as BatchAt;
pub use crate::inspect::text::Verbosity as Depth;
pub use crate::json::{MappedSeq as Each, violation_with_bugs as attributed};
use crate::limits;
pub use crate::limits::{
    MAX_COMPRESSION_RATIO as GROWTH_ALLOWED_TIMES, MIN_UNPACK_LIMIT_BYTES as GROWTH_ALLOWED_BYTES,
};
use crate::new_folder::WriteError;
pub use crate::new_folder::{discard_partial_file as not_completed, write_error as not_written};
pub use crate::parsed::parse_with_files as with_files;
pub use crate::recorded::{
    ExpectedType as Expected, replayable_records as given, resolve_placeholders as filled_in,
};
pub use crate::scenarios::find_one as one;
use determinism::deprecated_aliases;
use terminal::Diagnosis;

#[deprecated = "use `MAX_LISTED`"]
pub const MOST_LISTED: usize = limits::MAX_LISTED;
#[deprecated = "use `MAX_UNPACKED_BYTES`"]
pub const MOST_UNPACKED_BYTES: u64 = limits::MAX_UNPACKED_BYTES;
#[deprecated = "use `MAX_XZ_MEMORY_KIB`"]
pub const MOST_XZ_MEMORY_KIB: u32 = limits::MAX_XZ_MEMORY_KIB;
#[deprecated = "use `MAX_CONFIG_BYTES`"]
pub const MOST_CONFIG_BYTES: u64 = limits::MAX_CONFIG_BYTES;
#[deprecated = "use `MAX_SCENARIO_BYTES`"]
pub const MOST_SCENARIO_BYTES: u64 = limits::MAX_SCENARIO_BYTES;
#[deprecated = "use `MAX_RECORDING_BYTES`"]
pub const MOST_RECORDING_BYTES: u64 = limits::MAX_RECORDING_BYTES;
#[deprecated = "use `MAX_RECORDED_RUN_BYTES`"]
pub const MOST_RECORDED_RUN_BYTES: u64 = limits::MAX_RECORDED_RUN_BYTES;
#[deprecated = "use `MAX_COVERAGE_BYTES`"]
pub const MOST_COVERAGE_BYTES: u64 = limits::MAX_COVERAGE_BYTES;
#[deprecated = "use `MAX_DIFFERENCES`"]
pub const MOST_DIFFERENCES: usize = limits::MAX_DIFFERENCES;
#[deprecated = "use `MAX_FAILURES_KEPT`"]
pub const MOST_FAILURES_KEPT: usize = limits::MAX_FAILURES_KEPT;

#[doc(hidden)]
impl InspectReport {
    deprecated_aliases! {
        is_whole => is_complete(&self) -> bool;
        damaged => damaged_count(&self) -> usize;
    }
}

#[doc(hidden)]
impl WriteError {
    deprecated_aliases! {
        of_option => to_diagnosis(&self, option: &str) -> Diagnosis;
    }
}
