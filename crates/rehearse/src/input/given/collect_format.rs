//! The file format of `kraftsim collect` archives (see `docs/formats.md`). An incompatible change needs a new [`VERSION`].

use std::collections::BTreeMap;
use std::ops::Range;

use bytes::Bytes;
use disk::path;
use disk::tree::SkippedEntry;
use raft_log::SegmentOffsets;
use serde::{Deserialize, Serialize};

use super::masking::Masking;
use crate::UnreadFolder;

pub(super) const VERSION: u64 = 1;
/// The first member, which holds the version as a decimal number.
pub(super) const VERSION_MEMBER: &str = "kraftsim-collect-version";
/// The last member, which holds the serialized [`CollectArchive`].
pub(super) const MANIFEST_MEMBER: &str = "manifest.json";

/// The tar member name of a copied file. `directory` is an index into [`CollectArchive::directories`].
pub(super) fn file_member(directory: usize, path: &str) -> String {
    format!("directories/{directory}/{path}")
}

/// The tar member name of one chunk of the [`Folder`] list, which is split to limit memory use.
pub(super) fn chunk_member(directory: usize, chunk: usize) -> String {
    format!("folders/{directory}/{chunk}.json")
}

/// When `kraftsim collect` ran, and whether the node was running then.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Collection {
    /// The host's time when the collection finished, in ms since 1970.
    pub time_ms: i64,
    /// Whether a running server was detected in the directories.
    pub was_running: bool,
}

/// The content of an archive. Its serialized form is the manifest, which leaves out what the other members hold.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct CollectArchive {
    pub(super) notice: String,
    pub(super) collection: Collection,
    #[serde(default)]
    pub(super) masking: Masking,
    /// Whether `masking` covers the secrets in public values too.
    #[serde(default)]
    pub(super) masks_public_values: bool,
    pub(super) configuration: Configuration,
    pub(super) directories: Vec<Directory>,
}

impl CollectArchive {
    /// The unreadable files of all directories, with their paths on the host.
    pub(super) fn unreadable(&self) -> Vec<SkippedEntry> {
        let unreadable = self.directories.iter().flat_map(|directory| {
            directory.unreadable.iter().map(|(file, why)| SkippedEntry {
                path: path::join(&directory.path, file),
                why: why.clone(),
            })
        });
        unreadable.collect()
    }
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Configuration {
    /// The path of `server.properties` on the host, for use in the commands that kraftsim suggests.
    pub(super) file: String,
    /// Whether a line of the file ends with a backslash.
    pub(super) has_continuations: bool,
    pub(super) properties: Vec<Property>,
}

#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Property {
    pub(super) key: String,
    pub(super) value: String,
    pub(super) line: Option<usize>,
}

/// A log directory. The paths of its files and folders are relative to it.
#[derive(Debug, Default, Serialize, Deserialize)]
pub(super) struct Directory {
    pub(super) path: String,
    /// A hash that identifies the directory and its host, to detect two archives of the same directory.
    #[serde(default)]
    pub(super) identity: Option<u64>,
    pub(super) is_missing: bool,
    pub(super) has_links: bool,
    /// Whether a partition folder has a segment, an index or a producer snapshot.
    pub(super) has_segments: bool,
    #[serde(rename = "pages")]
    pub(super) chunk_count: usize,
    pub(super) metadata_logs: Vec<String>,
    /// The files whose content is in the archive.
    pub(super) copied: Vec<String>,
    /// The sizes of the files whose content is left out.
    pub(super) listed: BTreeMap<String, u64>,
    /// Why a file that a server needs could not be read. The empty path is the directory itself.
    #[serde(rename = "unread")]
    pub(super) unreadable: BTreeMap<String, String>,
    /// The host paths of the files and folders in or around the directory that may hold its records, but were not collected.
    #[serde(default, rename = "unowned_folders")]
    pub(super) unloaded_copies: Vec<String>,
    /// The content of the `copied` files, once the archive has been read.
    #[serde(skip)]
    pub(super) files: Vec<(String, Bytes)>,
    /// The content of the chunks, once the archive has been read.
    #[serde(skip)]
    pub(super) folders: Vec<Folder>,
}

impl Directory {
    /// Adds copies by their paths in this directory.
    pub(super) fn add_unloaded_copies(&mut self, copies: impl IntoIterator<Item = String>) {
        let on_host = copies.into_iter().map(|copy| path::join(&self.path, &copy));
        self.unloaded_copies.extend(on_host);
    }
}

/// A folder other than a metadata log.
#[derive(Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct Folder {
    pub(super) name: String,
    /// The content of `partition.metadata` and `leader-epoch-checkpoint`.
    pub(super) files: BTreeMap<String, String>,
    /// `None` if the folder contains no partition files.
    pub(super) log: Option<Log>,
}

#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
#[expect(clippy::large_enum_variant, reason = "nearly every log is known")]
pub(super) enum Log {
    Known(#[serde(with = "KnownLog")] SegmentOffsets),
    Unknown(UnreadFolder),
}

/// The serialized offset summary of a partition's log. [`SegmentOffsets`] documents the fields.
#[derive(Serialize, Deserialize)]
#[serde(remote = "SegmentOffsets")]
struct KnownLog {
    offsets: Range<i64>,
    gaps: Vec<Range<i64>>,
    #[serde(default)]
    truncated: Vec<Range<i64>>,
    torn_end: Option<i64>,
    misnamed: Vec<String>,
    excess: Vec<(String, u64, bool)>,
    #[serde(default)]
    skips_offsets: bool,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    batch_after_gap: Option<(String, u64, bool)>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    unframed_batch: Option<(String, u64)>,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    misordered_batch: Option<(String, u64)>,
    #[serde(default)]
    samples: Vec<((i64, i32), u16)>,
    #[serde(default, getter = "is_verified")]
    is_verified: bool,
    #[serde(default)]
    timestamps: Option<(i64, i64)>,
    #[serde(default)]
    later_segment_bytes: Option<u64>,
}

fn is_verified(summary: &SegmentOffsets) -> bool {
    !summary.has_unverified_batches
}

impl From<KnownLog> for SegmentOffsets {
    fn from(stored: KnownLog) -> Self {
        let mut summary = SegmentOffsets::from(stored.offsets);
        summary.gaps = stored.gaps;
        summary.truncated = stored.truncated;
        summary.torn_end = stored.torn_end;
        summary.misnamed = stored.misnamed;
        summary.excess = stored.excess;
        summary.skips_offsets = stored.skips_offsets;
        summary.batch_after_gap = stored.batch_after_gap;
        summary.unframed_batch = stored.unframed_batch;
        summary.misordered_batch = stored.misordered_batch;
        summary.samples = stored.samples;
        summary.has_unverified_batches = !stored.is_verified;
        summary.timestamps = stored.timestamps;
        summary.later_segment_bytes = stored.later_segment_bytes;
        summary
    }
}
