//! Reads what only the archives of kraftsim 0.1.3 have.

use config::preflight::REDACTED;

use super::redaction::{JAAS_CONFIG, UNKNOWN};

/// A listed file with this suffix stands for an unloaded copy.
pub(super) const COPY_MARKER: &str = ".not-loaded";

/// The meaning of a value in an archive. [`REDACTED`] stands for a JAAS entry that could not be parsed.
pub(super) fn stored_value<'a>(key: &str, value: &'a str) -> &'a str {
    if key.ends_with(JAAS_CONFIG) && value == REDACTED {
        UNKNOWN
    } else {
        value
    }
}
