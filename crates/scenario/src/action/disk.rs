use records::NodeId;
use releases::Release;

use super::{FileRef, Nodes};
use crate::Spanned;

/// A change of the disks from outside, while the affected nodes are down.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum DiskAction {
    /// `format …`: does the same as `kafka-storage format`.
    Format(Format),
    /// `load 1 from PATH [into DIRECTORY]`: loads a real directory, or a tar archive of one.
    Load {
        node: Spanned<NodeId>,
        /// The path as written, relative to the scenario file.
        path: Spanned<String>,
        /// The directory of the node below which the files are written. The other files of the node stay. Without it,
        /// the node gets an empty disk, and the files go to its metadata log directory.
        into: Option<String>,
    },
    /// `copy 1:FILE as NAME`: keeps the content of a file for `put`.
    Copy {
        file: Spanned<FileRef>,
        name: Spanned<String>,
    },
    /// `put NAME at 2:FILE`: writes the kept content to a file.
    Put {
        name: Spanned<String>,
        file: Spanned<FileRef>,
    },
    /// `remove 1:FILE`: removes a file, or a directory with its content.
    Remove(Spanned<FileRef>),
    /// `truncate 1:FILE to …`
    Truncate { file: Spanned<FileRef>, keep: Keep },
    /// `corrupt 1:FILE at byte 61`: inverts all bits of one byte.
    Corrupt {
        file: Spanned<FileRef>,
        /// Position of the byte, counted from 0.
        byte: u64,
    },
    /// `wipe 2`: replaces the disk by an empty one.
    Wipe(Nodes),
    /// `swap 1 2`: exchanges the disks of two nodes.
    Swap(Spanned<NodeId>, Spanned<NodeId>),
    /// `back-up 2 as old`: keeps the whole disk for `restore`. The process may run: then the copy holds what a power loss would leave.
    BackUp {
        node: Spanned<NodeId>,
        name: Spanned<String>,
    },
    /// `restore old to 2`: replaces the node's disk with the backup.
    Restore {
        name: Spanned<String>,
        node: Spanned<NodeId>,
    },
    /// `clone 1 to 2`: copies the disk of the first node to the second.
    Clone {
        from: Spanned<NodeId>,
        to: Spanned<NodeId>,
    },
}

/// The part of a file that stays after `truncate`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Keep {
    /// `to 100 bytes`
    Bytes(u64),
    /// `to 1 batches`
    Batches(u32),
    /// `to control batches`: only the batches that raft wrote; the metadata records are removed.
    ControlBatches,
    /// `to 1 batches and 2 records`: also the first records of the next batch, as a separate batch.
    Records {
        batches: u32,
        /// Number of records from the next batch.
        records: u32,
    },
}

/// `format NODES [with RELEASE] [QUORUM] [cluster-id ID] [metadata-version V] [feature F=L]… [scram USER]… [again|ignore-formatted]`
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Format {
    pub nodes: Nodes,
    /// The release whose tool formats; `None` for the release of the scenario.
    pub release: Option<Release>,
    /// The option for a dynamic quorum.
    pub voters: Option<FormatVoters>,
    /// `--cluster-id`; `None` for the id of the other nodes.
    pub cluster_id: Option<String>,
    /// `--release-version`
    pub metadata_version: Option<String>,
    pub features: Vec<(String, i16)>,
    /// `--add-scram` for these users.
    pub scram: Vec<String>,
    /// What happens if the directory is already formatted.
    pub formatted: Option<Formatted>,
}

impl Format {
    /// Formatting with the defaults of the tool.
    pub fn plain(
        nodes: impl IntoIterator<Item = NodeId>,
        release: Option<Release>,
        voters: Option<FormatVoters>,
    ) -> Self {
        Format {
            nodes: Nodes::some(nodes),
            release,
            voters,
            cluster_id: None,
            metadata_version: None,
            features: Vec::new(),
            scram: Vec::new(),
            formatted: None,
        }
    }
}

/// The options of the tool for dynamic quorums.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FormatVoters {
    Standalone,
    /// `--initial-controllers` with the controllers of the scenario.
    InitialControllers,
    NoInitialControllers,
}

/// What happens if a directory is already formatted.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Formatted {
    /// The directory is emptied first.
    Again,
    IgnoreFormatted,
}
