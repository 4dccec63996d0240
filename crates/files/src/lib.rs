//! Reads users' files with size limits, and writes output files safely.
//!
//! Reading order: [`limits`]; [`given`] (the input nodes, from configurations, directories, archives and Compose
//! files), with [`config_file`] and [`archive`]; [`scenarios`] and [`loader`] (scenario files, and the files that they load);
//! [`inspect`] and [`json`] (the content of metadata files); [`new_folder`] (output files and
//! folders); [`format_version`] (the version of stored formats); [`symptom`] (Kafka's errors).

pub mod archive;
mod compat;
pub mod config_file;
pub mod format_version;
pub mod given;
pub mod inspect;
pub mod json;
pub mod limits;
pub mod loader;
mod misplaced_secret;
pub mod new_folder;
pub mod parsed;
pub mod problems;
pub mod recorded;
mod replace;
pub mod rule_files;
pub mod scenarios;
mod segment_end;
mod server_log;
pub mod symptom;
pub mod system_draws;
pub mod text_file;
mod to_json;
mod topic_data;

pub use to_json::to_json;

/// Writes the archives of `kraftsim collect`, which [`given`] reads.
pub mod collect {
    pub use crate::given::collect::{Collector, Report};
    pub use crate::given::collect_format::Collection;
    pub use crate::segment_end::UnreadableReason;
}
