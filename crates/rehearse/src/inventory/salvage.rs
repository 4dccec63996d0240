//! Reads the valid batches of a file, including those after damaged bytes.

use std::fmt;

use bytes::Bytes;
use raft_log::batch::{BATCH_OVERHEAD, Batch, Checksum, MAX_BATCH_SIZE_BYTES, read_batches};
use raft_log::{Corrupt, Damage, FileKind};
use records::NodeId;

use super::framing::{begins_header, first_batch, set_length};

/// A file that cannot be read completely.
#[derive(Clone, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub struct FileDamage {
    pub node: NodeId,
    /// The path on the node.
    pub file: String,
    pub kind: DamageKind,
    /// What is wrong, and at which byte or offset.
    pub reason: String,
}

/// Whether a crash explains the state of a file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum DamageKind {
    /// The log ends inside its last batch, as after a crash or in a copy of a running node.
    TornTail,
    /// Bytes were changed or removed after they were written.
    Corrupt,
}

impl FileDamage {
    pub(crate) fn is_in_segment(&self) -> bool {
        FileKind::from_name(disk::path::file_name(&self.file)) == FileKind::Segment
    }

    /// What is damaged, without the path and the reason.
    #[doc(hidden)]
    pub fn title(&self) -> String {
        let what = if self.is_in_segment() {
            "the metadata log"
        } else {
            "a metadata file"
        };
        format!("{what} of node {} is damaged", self.node)
    }
}

impl fmt::Display for FileDamage {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        let state = match self.kind {
            DamageKind::TornTail => "ends in an incomplete batch, which a start removes",
            DamageKind::Corrupt => "is damaged",
        };
        write!(
            f,
            "{} of node {} {state}: {}",
            self.file, self.node, self.reason
        )
    }
}

/// Bytes that belong to no valid batch.
pub(super) struct Gap {
    pub(super) reason: String,
    pub(super) is_torn_tail: bool,
    /// Whether only zeros are left in the file. A power loss leaves them if it keeps the file's size and not its last pages.
    pub(super) is_zeroed_tail: bool,
}

pub(super) fn batches_and_gaps<'a>(
    file: &'a str,
    bytes: &'a Bytes,
) -> impl Iterator<Item = Result<Batch, Gap>> + 'a {
    let mut reader = read_batches(file, bytes, 0);
    std::iter::from_fn(move || {
        let corrupt = match reader.next()? {
            Ok(batch) => return Some(Ok(batch)),
            Err(corrupt) => corrupt,
        };
        let from = reader.position() as usize;
        let next = (from + 1..bytes.len()).find(|at| begins_batch(bytes, *at));
        if let Some(next) = next {
            reader = read_batches(file, bytes, next as u64);
        }
        let suffix = next.map_or("", |_| "; valid batches follow");
        Some(Err(Gap {
            is_torn_tail: next.is_none() && is_torn(&corrupt, &bytes[from..]),
            is_zeroed_tail: bytes[from..].iter().all(|byte| *byte == 0),
            reason: format!(
                "byte {}: expected {}, found {}{suffix}",
                corrupt.position, corrupt.expected, corrupt.found
            ),
        }))
    })
}

/// Whether a valid batch begins at byte `at`. The fixed fields are compared first, to avoid a checksum at each position.
fn begins_batch(bytes: &Bytes, at: usize) -> bool {
    begins_header(&bytes[at..]) && first_batch(&bytes.slice(at..), Checksum::Verify).is_some()
}

/// Whether `tail` is a partially written batch. A complete batch with a corrupted length field also extends past the end of the file, but
/// its checksum matches the bytes present.
fn is_torn(corrupt: &Corrupt, tail: &[u8]) -> bool {
    let is_complete = || {
        let mut batch = tail.to_vec();
        set_length(&mut batch);
        first_batch(&batch.into(), Checksum::Verify).is_some()
    };
    corrupt.damage == Damage::Torn
        && tail.len() <= MAX_BATCH_SIZE_BYTES
        && (tail.len() < BATCH_OVERHEAD || !is_complete())
}
