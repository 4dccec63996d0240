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

pub(super) fn items(list: &str, separator: char) -> impl Iterator<Item = &str> {
    list.split(separator)
        .map(str::trim)
        .filter(|item| !item.is_empty())
}
