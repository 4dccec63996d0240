//! One partition, with the traces of its replicas on the given disks.

use std::collections::BTreeSet;
use std::ops::Range;

use records::NodeId;
use records::metadata::PartitionRecord;

use super::log::{EMPTY, Log, UNKNOWN};

#[derive(Clone, Debug)]
pub(super) struct Partition {
    pub(super) topic: String,
    pub(super) record: PartitionRecord,
    pub(super) is_compacted: bool,
    pub(super) is_tiered: bool,
    pub(super) traces: Vec<Trace>,
    /// Its folders that a broker has set aside and replaced, or no longer needs.
    pub(super) strays: Vec<(NodeId, Log)>,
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
    /// The gaps between the segments of a compacted topic. `log` does not count them as holes.
    pub(super) compacted_gaps: Vec<Range<i64>>,
    /// This field and the next are those of its segments, unless compaction may have rewritten them.
    pub(super) skips_offsets: bool,
    pub(super) samples: Vec<((i64, i32), u16)>,
    /// The offset up to which the cleaner has compacted it.
    pub(super) cleaned: i64,
    /// The index of a longer log of the ISR, which this replica would have fetched by the time of the last copy.
    pub(super) catches_up_with: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Folder {
    Present,
    WithoutTopicId,
    /// The folder has another name, so the broker does not load it.
    Renamed,
    Gone,
}

/// The source of the log with which a broker starts.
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

    pub(super) fn is_in_elr(&self, broker: NodeId) -> bool {
        let mut eligible = self.record.eligible_leader_replicas.iter().flatten();
        eligible.any(|id| *id == broker.0)
    }

    /// Whether the controller takes this replica to have all committed records.
    pub(super) fn is_electable(&self, broker: NodeId) -> bool {
        self.record.isr.contains(&broker.0) || self.is_in_elr(broker)
    }

    /// Whether `leader` lacks only records that were in flight when a broker stopped: they are above the high watermark, and an in-sync
    /// replica never got them or a later epoch has replaced them. Only a producer with `acks=1` can have seen them acknowledged, unless
    /// a fault has left no trace.
    pub(super) fn has_uncommitted_tail(&self, trace: &Trace, leader: &Log) -> bool {
        let log = &trace.log;
        let is_above = log
            .lacking_in(leader)
            .first()
            .is_some_and(|offsets| offsets.start >= log.high_watermark);
        is_above
            && (leader.is_in_sync
                || (!self.is_electable(trace.node) && log.has_tail_replaced_in(leader)))
    }

    /// Finds the replicas that have every committed record, except on the `distrusted` nodes.
    pub(super) fn find_in_sync(&mut self, distrusted: &BTreeSet<NodeId>) {
        for at in 0..self.traces.len() {
            let trace = &self.traces[at];
            self.traces[at].log.is_in_sync = trace.folder == Folder::Present
                && trace.has_high_watermarks
                && self.is_electable(trace.node)
                && !distrusted.contains(&trace.node)
                && trace.log.is_undamaged();
        }
    }

    /// Equal offsets and epochs imply equal records only if no file was replaced, and no epoch was given out twice.
    pub(super) fn has_other_records(&self, trace: &Trace) -> bool {
        let mut all = self.traces.iter().flat_map(|other| &other.samples);
        all.any(|(position, checksum)| {
            trace
                .samples
                .iter()
                .any(|own| own.0 == *position && own.1 != *checksum)
        })
    }

    /// Compaction explains a gap that a cleaner has passed, unless another replica was cleaned as far and still has those offsets.
    pub(super) fn has_unexplained_gap(&self, trace: &Trace) -> bool {
        trace.compacted_gaps.iter().any(|gap| {
            let mut cleaned = self
                .traces
                .iter()
                .filter(|other| other.cleaned >= gap.end)
                .peekable();
            let covers = |other: &Range<i64>| other.start <= gap.start && gap.end <= other.end;
            cleaned.peek().is_none()
                || cleaned.any(|other| {
                    other.cleaned >= trace.cleaned
                        && other.log.holds(gap)
                        && !other.compacted_gaps.iter().any(covers)
                })
        })
    }

    /// Lets the running in-sync replicas that are undamaged prefixes of the longest one start with its log. Their own logs remain
    /// what the leader is compared with.
    pub(super) fn catch_up(&mut self, was_running: impl Fn(NodeId) -> bool) {
        let is_in_sync = |trace: &Trace| {
            trace.folder == Folder::Present && self.record.isr.contains(&trace.node.0)
        };
        for trace in &mut self.traces {
            trace.log.is_growing = was_running(trace.node);
        }
        let in_sync = self
            .traces
            .iter()
            .enumerate()
            .filter(|(_, trace)| is_in_sync(trace));
        let logs = in_sync.map(|(at, trace)| (at, trace.log.clone()));
        let Some((at, longest)) = logs.max_by_key(|(_, log)| log.position()) else {
            return;
        };
        for trace in self.traces.iter_mut().filter(|trace| is_in_sync(trace)) {
            let log = &trace.log;
            let is_prefix =
                log.position() < longest.position() && log.lacking_in(&longest).is_empty();
            trace.catches_up_with =
                (log.is_growing && log.is_undamaged() && is_prefix).then_some(at);
        }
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
                && trace.catches_up_with.is_none()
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
