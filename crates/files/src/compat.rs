//! The names of earlier releases. They keep working, and nothing else in this crate uses them.

pub use crate::given::node_files::NodeFile as StandingFile;
pub use crate::given::{DataLocation as Gathered, node_files as standing};
use crate::inspect::InspectReport;
use crate::limits;
use crate::new_folder::WriteError;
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
impl crate::given::Setting {
    deprecated_aliases! {
        place => location(&self) -> String;
    }
}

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
