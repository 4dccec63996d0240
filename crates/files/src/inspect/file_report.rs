//! The result of inspecting one file.

use bytes::Bytes;
use config::meta_properties::MetaProperties;
use config::properties::Properties;
use disk::tree::ReadFile;
use raft_log::batch::Batch;
use raft_log::leader_epochs::EpochEntry;
use raft_log::partition_metadata::PartitionMetadata;
use raft_log::quorum_state::QuorumStateFile;
use raft_log::{Corrupt, FileKind};

/// The parsed content of a file.
#[derive(Clone, Debug)]
pub enum Content {
    Batches(Vec<PositionedBatch>),
    QuorumState(QuorumStateFile),
    /// `leader-epoch-checkpoint`
    Epochs(Vec<EpochEntry>),
    PartitionMetadata(PartitionMetadata),
    MetaProperties(MetaProperties),
    Properties(Properties),
    /// Any other text.
    Text(String),
    /// There is no printable content.
    None,
}

/// A batch with its position.
#[derive(Clone, Debug)]
pub struct PositionedBatch {
    /// Position of its first byte.
    pub position: u64,
    pub batch: Batch,
    /// Whether the checksum of the batch is correct.
    pub checksum_holds: bool,
}

impl PositionedBatch {
    pub(super) fn end(&self) -> u64 {
        self.position + self.batch.size() as u64
    }
}

/// The kind, the parsed content and the corruption of a file.
#[derive(Clone, Debug)]
pub struct FileReport {
    /// Path of the file in the inspected directory or archive.
    pub path: String,
    pub kind: FileKind,
    pub size: u64,
    /// The bytes of the file; `None` if they were not read.
    pub bytes: Option<Bytes>,
    pub content: Content,
    pub damage: Vec<Corrupt>,
    /// Notes for the user, such as what a server would do with the file.
    pub notes: Vec<String>,
}

impl FileReport {
    /// The report of a file that has not been parsed yet.
    pub(super) fn new(file: ReadFile, kind: FileKind) -> Self {
        let growth = format!(
            "grew by {} bytes while it was read, which are not shown",
            file.grew_by
        );
        let read_size = file.content.as_ref().map(|content| content.len() as u64);
        FileReport {
            path: file.path,
            kind,
            size: read_size.unwrap_or(file.size),
            bytes: file.content,
            content: Content::None,
            damage: Vec::new(),
            notes: Vec::from_iter((file.grew_by > 0).then_some(growth)),
        }
    }

    /// Reports a file that is readable, and lacks something that Kafka always writes. Other damage already explains that.
    pub(super) fn add_early_end(&mut self, expected: &str) {
        if self.damage.is_empty() {
            let damage = Corrupt::torn(&self.path, self.size, expected, "the end of the file");
            self.damage.push(damage);
        }
    }

    pub(super) fn add_invalid_field(&mut self, position: u64, expected: String, found: String) {
        let damage = Corrupt::invalid(&self.path, position, expected, found);
        self.damage.push(damage);
    }

    pub(super) fn note(&mut self, text: impl Into<String>) {
        self.notes.push(text.into());
    }
}
