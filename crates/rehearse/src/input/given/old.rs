//! Reads what only the archives of earlier releases have.

use config::preflight::REDACTED;
use disk::path;
use raft_log::FileKind;

use super::collect_format::CollectArchive;
use super::masking::Masker;
use super::redaction::{JAAS_CONFIG, UNKNOWN};

/// In an archive of 0.1.3, a listed file with this suffix stands for an unloaded copy.
pub(super) const COPY_MARKER: &str = ".not-loaded";

/// The meaning of a value in an archive. [`REDACTED`] stands for a JAAS entry that could not be parsed.
pub(super) fn stored_value<'a>(key: &str, value: &'a str) -> &'a str {
    if key.ends_with(JAAS_CONFIG) && value == REDACTED {
        UNKNOWN
    } else {
        value
    }
}

/// Masks what 0.2.0 left in clear text. Otherwise its logs would seem to diverge from the others at the first such value.
pub(super) fn complete_masking(archive: &mut CollectArchive) {
    let masker = Masker::of_public_values(archive.masking);
    let Some(mut masker) = masker.filter(|_| !archive.masks_public_values) else {
        return;
    };
    for (file, content) in archive
        .directories
        .iter_mut()
        .flat_map(|dir| &mut dir.files)
    {
        let name = path::file_name(file);
        if FileKind::has_records(name) || FileKind::original_segment_name(name).is_some() {
            *content = masker.mask_bytes(file, content);
        }
    }
}
