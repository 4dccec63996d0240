//! Describes records, batches and files, each on one line. Scenarios, upgrade rehearsals and reports use these descriptions.
//!
//! The text does not change from run to run, because it contains no times and no random ids. It also contains no
//! secrets, and no control characters from external input.
//!
//! Reading order: [`record`] and [`control_record`], [`batch_lines`], [`record_fields`], [`file()`], [`escape_unprintable`].

mod fields;
mod file;
mod record;
pub mod shell;
mod words;

pub use determinism::{escape_unprintable, needs_escape, push_escape};
pub use fields::{RecordField, record_fields};
pub use file::file;
pub use record::{RecordLine, batch_lines, control_record, feature_level, record, version_name};
pub(crate) use record::{config_resource_label, config_value};
pub use words::{counted, nodes, without_numbers};
