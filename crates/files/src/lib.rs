//! Reads users' files with size limits, and writes output files safely.
//!
//! The simulator does no I/O, so the files that a command reads or writes pass through here. An input can be huge, damaged or hostile,
//! and so every size is compared with a limit before it is read. An output can hold secrets or meet a file of the user's, and so it goes
//! to a new place, unless the command is meant to replace that file.
//!
//! Reading order: [`limits`]; [`archive`]; [`scenarios`] and [`loader`] (scenario files, and the files that they load);
//! [`inspect`] and [`json`] (the content of metadata files); [`new_folder`] (output files and
//! folders); [`format_version`] (the version of stored formats); [`symptom`] (Kafka's errors).

pub mod archive;
pub mod format_version;
pub mod inspect;
pub mod invisible;
pub mod json;
pub mod limits;
pub mod loader;
mod local_tree;
pub mod misplaced_secret;
pub mod new_folder;
pub mod parsed;
pub mod problems;
pub mod recorded;
mod replace;
pub mod rule_files;
pub mod scenarios;
pub mod server_log;
pub mod symptom;
pub mod text_file;
mod to_json;
pub mod topic_data;

pub use local_tree::read_local_tree;
pub use replace::{check_replaceable, replace_with};
pub use to_json::to_json;
