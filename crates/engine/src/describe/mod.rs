//! Describes records, batches and files, each on one line. Scenarios, upgrade rehearsals and reports use these descriptions.
//!
//! The text does not change from run to run, because it contains no times and no random ids. It also contains no
//! secrets, and no control characters from external input.
//!
//! Reading order: [`record`] and [`control_record`], [`batch_lines`], [`record_fields`], [`file()`], [`escape_unprintable`].

mod batch;
mod counted;
mod fields;
mod file;
mod nodes;
mod record;
pub mod shell;
mod version;
mod without_numbers;

pub use batch::{RecordLine, batch_lines};
pub use counted::counted;
pub use determinism::{escape_unprintable, needs_escape, push_escape};
pub use fields::{RecordField, record_fields};
pub use file::file;
pub use nodes::nodes;
pub(crate) use record::{config_resource_label, config_value};
pub use record::{control_record, feature_level, record};
pub use version::version_name;
pub use without_numbers::without_numbers;
