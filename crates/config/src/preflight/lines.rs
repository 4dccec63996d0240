//! Helpers that read raw property values from a configuration.

use crate::ServerConfig;

/// The trimmed value of a property; `None` if the file does not set it.
pub(super) fn property<'a>(config: &'a ServerConfig, key: &str) -> Option<&'a str> {
    config.lines.get(key).map(|value| value.trim())
}

/// Whether a value still refers to a config provider or a variable, so that its real content is unknown.
pub(super) fn is_unresolved(value: &str) -> bool {
    value.contains("${")
}

/// In an archive of `kraftsim collect`, this replaces a value of which the checks only need to know that it is set.
pub const REDACTED: &str = "redacted";

/// Whether an archive has left out a part of this value, so that it must not be written to a host.
pub fn has_placeholder(value: &str) -> bool {
    let mut entries = items(value, ';');
    value.contains("${redacted")
        || entries.any(|entry| entry.strip_prefix("User:").unwrap_or(entry) == REDACTED)
}

pub(super) fn items(list: &str, separator: char) -> impl Iterator<Item = &str> {
    list.split(separator)
        .map(str::trim)
        .filter(|item| !item.is_empty())
}
