//! Shows the content and the damage of a controller's files.
//!
//! In reading order: [`source`] (a directory, an archive or a single file), [`file_report`] (the result for one
//! file), `read` (parses a file), `batches` (reads files of record batches), [`text`] and [`mod@document`]
//! (printing), [`diff`] (comparing two sources).

mod batches;
pub mod diff;
pub mod document;
pub mod file_report;
pub mod in_use;
mod read;
mod same_records;
pub mod source;
pub mod text;
mod topic_folders;
mod topic_segment;

use disk::tree::Budget;
pub use document::Document;
pub use file_report::FileReport;
use raft_log::FileKind;
pub use source::InspectReport;
use terminal::Diagnosis;

/// Reads a directory, an archive or a file. It writes nothing.
pub fn inspect(path: &str, budget: &mut Budget) -> Result<InspectReport, Diagnosis> {
    let mut report = source::open(path, budget)?;
    for file in &mut report.files {
        if topic_segment::check(path, report.kind, file).is_none() {
            read::parse(file);
        }
        file.damage.sort_by_key(|damage| damage.position);
    }
    let are_all_unknown = report
        .files
        .iter()
        .all(|file| file.kind == FileKind::Unknown);
    if are_all_unknown && !report.not_read.is_empty() {
        return Err(Diagnosis::new("none of it could be read")
            .at(path)
            .with_unreadable(&report.not_read));
    }
    if are_all_unknown {
        return Err(Diagnosis::new("nothing in it is a file of a Kafka controller")
            .at(path)
            .expected(
                "a log directory, a __cluster_metadata-0 directory, a file of one, or a .tar, .tar.gz or .tar.xz of \
                 directories",
            ));
    }
    Ok(report)
}
