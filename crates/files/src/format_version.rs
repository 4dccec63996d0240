//! The format version of the files that kraftsim stores, except scenarios (see `docs/compatibility.md`). A file without one has version 1.

use std::path::Path;

use serde_json::Value;
use terminal::Diagnosis;

pub const CURRENT: u64 = 1;

/// The version of a file that this build cannot read.
#[derive(Debug, thiserror::Error)]
#[error(
    "this file has version {0}, and this kraftsim reads version {CURRENT}; use a newer kraftsim"
)]
pub struct UnsupportedVersion(String);

impl UnsupportedVersion {
    /// Converts the error into a diagnosis that points to `file`.
    pub fn at(&self, file: &Path) -> Diagnosis {
        Diagnosis::new(self.to_string()).at(file.display())
    }
}

/// Rejects a version that this build cannot read.
pub fn check(version: u64) -> Result<(), UnsupportedVersion> {
    if version == CURRENT {
        Ok(())
    } else {
        Err(UnsupportedVersion(version.to_string()))
    }
}

/// Checks the `version` key of a JSON document. A missing key is accepted.
pub fn check_json(document: &Value) -> Result<(), UnsupportedVersion> {
    match &document["version"] {
        Value::Null => Ok(()),
        version => version
            .as_u64()
            .map_or_else(|| Err(UnsupportedVersion(version.to_string())), check),
    }
}

/// Validates any `version N` line, and returns the other lines with their zero-based indexes.
pub fn content_lines(
    text: &str,
) -> Result<impl Iterator<Item = (usize, &str)>, UnsupportedVersion> {
    for version in text.lines().filter_map(parse_version_line) {
        let not_a_number = |_| UnsupportedVersion(format!("{version:?}"));
        check(version.parse().map_err(not_a_number)?)?;
    }
    Ok(text
        .lines()
        .enumerate()
        .filter(|(_, line)| parse_version_line(line).is_none()))
}

fn parse_version_line(line: &str) -> Option<&str> {
    let (first, rest) = line.trim().split_once(char::is_whitespace)?;
    (first == "version").then(|| rest.trim())
}

/// Joins the lines into the text of a file, after a `version` line.
pub fn with_header(lines: impl Iterator<Item = String>) -> String {
    std::iter::once(format!("version {CURRENT}\n"))
        .chain(lines)
        .collect()
}
