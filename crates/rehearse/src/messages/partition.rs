//! One partition, with the traces of its replicas on the given disks.

use records::NodeId;
use records::metadata::PartitionRecord;

use super::log::{EMPTY, Log, UNKNOWN};

#[derive(Clone, Debug)]
pub(super) struct Partition {
    pub(super) topic: String,
    pub(super) record: PartitionRecord,
    pub(super) is_compacted: bool,
    pub(super) traces: Vec<Trace>,
}

/// A folder with the name of a partition, or a high watermark that has outlived it.
#[derive(Clone, Debug)]
pub(super) struct Trace {
    pub(super) node: NodeId,
    pub(super) dir: String,
    pub(super) folder: Folder,
    pub(super) log: Log,
    /// Whether its directory has `replication-offset-checkpoint`. Without it, nothing shows that the last segments are gone.
    pub(super) has_high_watermarks: bool,
    /// Whether `log` ends where its own segments do. It does not if those are not given, or if it was assumed to catch up.
    pub(super) is_end_read: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Folder {
    Present,
    WithoutTopicId,
    /// Under another name, and so not loaded.
    Renamed,
    Gone,
}

/// Which log a broker has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Origin {
    /// The index of a trace.
    Given(usize),
    Empty,
    Unknown,
}

impl Partition {
    pub(super) fn name(&self) -> String {
        format!("{}-{}", self.topic, self.record.partition_id)
    }

    pub(super) fn replicas(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.record.replicas.iter().copied().map(NodeId)
    }

    /// The replicas that never received records that another replica saw committed. Their files do not distinguish a restored disk from a
    /// broker that was stopped early.
    pub(super) fn older_copies(&self) -> impl Iterator<Item = NodeId> {
        let committed = self
            .traces
            .iter()
            .map(|trace| trace.log.high_watermark)
            .max();
        let older = self.traces.iter().filter(move |trace| {
            trace.folder == Folder::Present
                && trace.log.is_known()
                && Some(trace.log.reach()) < committed
        });
        older.map(|trace| trace.node)
    }

    pub(super) fn log(&self, origin: Origin) -> &Log {
        match origin {
            Origin::Given(at) => &self.traces[at].log,
            Origin::Empty => &EMPTY,
            Origin::Unknown => &UNKNOWN,
        }
    }
}
