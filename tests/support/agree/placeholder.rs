//! The placeholders in recorded results, such as `<dir-1>` and `<port-2>`. They replace values that differ between runs.

use std::collections::BTreeMap;
use std::fs;
use std::path::Path;

use base64::Engine as _;
use base64::alphabet::URL_SAFE;
use base64::engine::{DecodePaddingMode, GeneralPurpose, GeneralPurposeConfig};
use serde_json::Value;

use super::case::files_below;
use crate::recorded::golden::Placeholders;
use crate::recorded::{Batch, replace_strings, unquoted};

const PLACEHOLDER_KINDS: [&str; 9] = [
    "dir",
    "port",
    "broker-port",
    "incarnation",
    "node",
    "work",
    "hash",
    "time",
    "ms",
];

const UUID_BASE64: GeneralPurpose = GeneralPurpose::new(
    &URL_SAFE,
    GeneralPurposeConfig::new()
        .with_decode_padding_mode(DecodePaddingMode::Indifferent)
        .with_decode_allow_trailing_bits(true),
);

/// Decodes a base64 Uuid. Returns `None` if `text` is not one.
pub(super) fn uuid_bytes(text: &str) -> Option<Vec<u8>> {
    UUID_BASE64
        .decode(text)
        .ok()
        .filter(|bytes| bytes.len() == 16)
}

pub(super) fn has_placeholder(text: &str) -> bool {
    text.match_indices('<').any(|(index, _)| {
        let rest = &text[index + 1..];
        rest.find('>')
            .is_some_and(|end| is_placeholder(&rest[..end]))
    })
}

fn is_placeholder(inner: &str) -> bool {
    PLACEHOLDER_KINDS
        .iter()
        .any(|kind| inner.strip_prefix(kind).is_some_and(is_numeric_suffix))
}

/// Whether the text consists only of parts `-N` and `.N`.
fn is_numeric_suffix(mut text: &str) -> bool {
    while let Some(rest) = text.strip_prefix(['-', '.']) {
        let digits = rest.bytes().take_while(u8::is_ascii_digit).count();
        if digits == 0 {
            return false;
        }
        text = &rest[digits..];
    }
    text.is_empty()
}

/// The values that placeholders had in the recorded run, keyed by placeholder.
#[derive(Clone, Debug, Default)]
pub struct PlaceholderValues {
    values: BTreeMap<String, Value>,
}

impl PlaceholderValues {
    /// Collects the recorded ports and the known directory ids. An id is known if a file below `folder` contains it, as
    /// text or as 16 bytes. All other ids were generated later, and can have any value.
    pub fn collect(placeholders: &Placeholders, folder: &Path) -> PlaceholderValues {
        let mut values = BTreeMap::new();
        for (kind, ports) in [
            ("port", &placeholders.ports),
            ("broker-port", &placeholders.broker_ports),
        ] {
            for (node, port) in ports {
                values.insert(format!("<{kind}-{node}>"), Value::from(*port));
            }
        }
        let contents: Vec<Vec<u8>> = files_below(folder)
            .iter()
            .map(|(_, path)| fs::read(path).unwrap_or_default())
            .collect();
        for (name, id) in &placeholders.directories {
            let raw = uuid_bytes(id);
            let is_stored = contents.iter().any(|content| {
                contains_bytes(content, id.as_bytes())
                    || raw.as_ref().is_some_and(|raw| contains_bytes(content, raw))
            });
            if is_stored {
                values.insert(name.clone(), Value::from(id.as_str()));
            }
        }
        PlaceholderValues { values }
    }

    /// Replaces every known placeholder in a JSON value by its actual value.
    pub fn resolve(&self, value: &Value) -> Value {
        replace_strings(value, &|text| self.values.get(text).cloned())
    }

    pub fn resolve_batch(&self, batch: &Batch) -> Batch {
        batch.map_fields(|value| self.resolve(value))
    }

    pub fn resolve_text(&self, text: &str) -> String {
        let values = self.values.iter();
        values.fold(text.to_owned(), |text, (name, value)| {
            text.replace(name, &unquoted(value))
        })
    }
}

pub(super) fn contains_bytes(haystack: &[u8], needle: &[u8]) -> bool {
    needle.is_empty()
        || haystack
            .windows(needle.len())
            .any(|window| window == needle)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn placeholders_are_distinguished_from_other_text() {
        for text in [
            "<dir-1>",
            "<dir-1.2>",
            "a <broker-port-12> b",
            "<work>/x",
            "<<ms>",
        ] {
            assert!(has_placeholder(text), "{text}");
        }
        for text in [
            "",
            "dir-1",
            "<dir-1",
            "<dir->",
            "<dirs>",
            "<unresolved>",
            "<dir-1x>",
            "<salt-a.1>",
        ] {
            assert!(!has_placeholder(text), "{text}");
        }
    }

    #[test]
    fn known_values_are_filled_in() {
        let values = [
            ("<port-1>".to_owned(), Value::from(9093)),
            ("<dir-1>".to_owned(), Value::from("abc")),
        ];
        let known = PlaceholderValues {
            values: values.into_iter().collect(),
        };
        assert_eq!(
            known.resolve_text("1@host:<port-1>:<dir-1>"),
            "1@host:9093:abc"
        );
        assert_eq!(
            known
                .resolve(&serde_json::json!({"p": ["<port-1>", "<dir-2>"]}))
                .to_string(),
            r#"{"p":[9093,"<dir-2>"]}"#
        );
    }
}
