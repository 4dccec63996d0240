//! The error for corrupt files.

/// Whether a file is truncated or has invalid content. This decides how a reader handles it.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Damage {
    /// The file ends too early, and all bytes before the end are valid. An interrupted write leaves such a file.
    Torn,
    /// The file contains invalid bytes.
    Invalid,
}

/// A kind of corruption for which Kafka throws a specific exception.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CorruptionKind {
    /// The length, the magic or the checksum of a batch is wrong.
    Batch,
    NoSnapshotHeader,
    EmptyQuorumState,
    /// `quorum-state` is not valid JSON.
    JsonSyntax,
}

/// Corruption in a file: its position, the expected content and the found content.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{file}: byte {position}: expected {expected}, found {found}")]
pub struct Corrupt {
    /// Name or path of the file, or a description of the source.
    pub file: String,
    /// Position of the first wrong or missing byte, counted from the start of the file.
    pub position: u64,
    pub expected: String,
    pub found: String,
    pub damage: Damage,
    /// The kind of corruption, which determines Kafka's exception; `None` if Kafka has no specific exception.
    pub flaw: Option<CorruptionKind>,
}

impl Corrupt {
    /// Creates an error for invalid bytes at `position`.
    pub fn invalid(
        file: &str,
        position: u64,
        expected: impl Into<String>,
        found: impl Into<String>,
    ) -> Corrupt {
        let (expected, found) = (expected.into(), found.into());
        Corrupt {
            file: file.to_owned(),
            position,
            expected,
            found,
            damage: Damage::Invalid,
            flaw: None,
        }
    }

    /// Creates an error for a file that ends prematurely at `position`.
    pub fn torn(
        file: &str,
        position: u64,
        expected: impl Into<String>,
        found: impl Into<String>,
    ) -> Corrupt {
        Corrupt {
            damage: Damage::Torn,
            ..Corrupt::invalid(file, position, expected, found)
        }
    }

    pub(crate) fn with_kind(mut self, kind: CorruptionKind) -> Corrupt {
        self.flaw = Some(kind);
        self
    }
}
