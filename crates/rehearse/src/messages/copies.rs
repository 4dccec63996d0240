//! Summarizes the topic segments in directories that were copied from real nodes. The simulated disks omit the segments themselves.

use std::collections::{BTreeMap, BTreeSet};

use raft_log::SegmentOffsets;
use records::NodeId;

use super::unknown::UnreadFolder;

/// For each node, and each path of a partition folder, the offsets in its segments. A folder that is not listed has an unknown log end.
pub type Segments = BTreeMap<NodeId, BTreeMap<String, SegmentOffsets>>;

/// Facts about the copied directories that their simulated disks do not show.
#[derive(Debug, Default)]
pub(crate) struct CopySummaries {
    pub(crate) segments: Segments,
    /// For each node and folder path, why the log end offset could not be read from the segments.
    pub(crate) unread: BTreeMap<NodeId, BTreeMap<String, UnreadFolder>>,
    /// For each node, the paths of the files and folders that may hold records, but that Kafka does not load.
    pub(crate) unloaded: BTreeMap<NodeId, BTreeSet<String>>,
    /// When the nodes start, if that is known.
    pub(crate) start_ms: Option<i64>,
    /// The nodes whose copies are known to omit no file.
    pub(crate) complete: BTreeSet<NodeId>,
    /// The nodes that are known to have been stopped when they were copied.
    pub(crate) stopped: BTreeSet<NodeId>,
    /// The nodes that `collect` has seen running.
    pub(crate) seen_running: BTreeSet<NodeId>,
}

impl CopySummaries {
    /// The first unloaded copy inside a folder.
    pub(crate) fn unloaded_in(&self, node: NodeId, folder: &str) -> Option<&String> {
        let prefix = disk::path::join(folder, "");
        let first = self.unloaded.get(&node)?.range(prefix.clone()..).next();
        first.filter(|copy| copy.starts_with(&prefix))
    }

    /// Whether the copy is known to be complete, or includes topic segments.
    pub(super) fn is_assumed_complete(&self, node: NodeId) -> bool {
        let (read, unread) = (self.segments.get(&node), self.unread.get(&node));
        self.complete.contains(&node)
            || read.is_some_and(|folders| !folders.is_empty())
            || unread.is_some_and(|folders| !folders.is_empty())
    }
}
