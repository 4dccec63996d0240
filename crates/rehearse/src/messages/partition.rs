//! One partition, with the files of its replicas on the input disks.

use std::collections::BTreeSet;
use std::ops::Range;

use records::NodeId;
use records::metadata::PartitionRecord;

use super::batch_headers::{Sign, SuspectHeader};
use super::log::{EMPTY, Log, UNKNOWN};

#[derive(Clone, Debug)]
pub(super) struct Partition {
    pub(super) topic: String,
    pub(super) record: PartitionRecord,
    /// The offset of its last change in the metadata log.
    pub(super) changed_at: i64,
    pub(super) is_compacted: bool,
    pub(super) is_tiered: bool,
    pub(super) on_disk: Vec<ReplicaFiles>,
    pub(super) strays: Vec<Stray>,
}

/// Files of a partition that no broker loads: a `-stray` folder, or a copy that an operator has left in a log directory.
#[derive(Clone, Debug)]
pub(super) struct Stray {
    pub(super) node: NodeId,
    pub(super) log: Log,
    /// The path of a copied folder, a renamed segment or a nested copy. An operator can give those their names back.
    pub(super) copy: Option<String>,
}

/// A replica in one log directory: its folder, or only its checkpointed high watermark if the folder is gone.
#[derive(Clone, Debug)]
#[expect(clippy::struct_excessive_bools, reason = "the facts are independent")]
pub(super) struct ReplicaFiles {
    pub(super) node: NodeId,
    pub(super) dir: String,
    /// Whether `log.dirs` lists the directory. Otherwise, it is a backup or a dropped disk.
    pub(super) is_configured: bool,
    pub(super) folder: Folder,
    pub(super) log: Log,
    /// Whether `replication-offset-checkpoint` has a plausible entry for it. Without one, a loss of the last segments cannot be detected.
    pub(super) has_high_watermark: bool,
    /// The gaps between the segments of a compacted topic. `log` does not count them as holes.
    pub(super) compacted_gaps: Vec<Range<i64>>,
    /// The offset, leader epoch and checksum of some batches. Empty if compaction may have rewritten them.
    pub(super) samples: Vec<((i64, i32), u16)>,
    /// Whether Kafka will verify batches at its start that were not read.
    pub(super) is_unverified: bool,
    /// Whether the recovery point is the log end, as a clean shutdown leaves it. True if either is not in the input.
    pub(super) is_flushed: bool,
    pub(super) timestamps: Option<(i64, i64)>,
    pub(super) later_segment_bytes: Option<u64>,
    pub(super) suspect_header: Option<SuspectHeader>,
    /// The offset up to which the cleaner has compacted the log.
    pub(super) cleaned: i64,
    /// The index in `Partition::on_disk` of a longer log of the ISR, which this replica would have fetched by the time of the last copy.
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
    /// An index into `Partition::on_disk`.
    OnDisk(usize),
    Empty,
    Unknown,
}

/// The result of comparing the given replicas of a partition with each other.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Agreement {
    /// Each is a prefix of the longest, and those that the controller can elect have all committed records.
    Agree,
    Differ,
    /// Only one is given, some cannot be read, or a given broker that can be elected has no folder.
    NotCompared,
}

impl Partition {
    pub(super) fn agreement(&self, absent_brokers: &BTreeSet<NodeId>) -> Agreement {
        let folders = || {
            self.on_disk
                .iter()
                .filter(|replica| replica.is_configured && replica.folder != Folder::Gone)
        };
        let lacks_folder = |broker: NodeId| {
            self.is_electable(broker)
                && !absent_brokers.contains(&broker)
                && folders().all(|replica| replica.node != broker)
        };
        let read =
            || folders().filter(|replica| replica.log.is_known() && !replica.log.is_unreadable());
        let Some(longest) = read()
            .map(|replica| &replica.log)
            .max_by_key(|log| log.position())
        else {
            return Agreement::NotCompared;
        };
        let differs = |replica: &ReplicaFiles| {
            let log = &replica.log;
            let mut lacking = longest.missing_from(log).into_iter();
            let lacks_committed = lacking
                .any(|offsets| offsets.start < longest.high_watermark && longest.holds(&offsets));
            log.holds_more_than(longest)
                || self.has_conflicting_batch(replica)
                || self.fetches_everything(replica)
                || lacks_committed
                    && self.is_electable(replica.node)
                    && replica.catches_up_with.is_none()
        };
        // Two folders on one broker are not two replicas.
        let holders: BTreeSet<NodeId> = read().map(|replica| replica.node).collect();
        match holders.len() {
            _ if read().nth(1).is_some() && read().any(differs) => Agreement::Differ,
            1 => Agreement::NotCompared,
            count if count < folders().count() || self.replicas().any(lacks_folder) => {
                Agreement::NotCompared
            }
            _ => Agreement::Agree,
        }
    }

    /// Whether the replica has lost its segments, cannot be elected, and can fetch the log from an intact one.
    pub(super) fn fetches_everything(&self, replica: &ReplicaFiles) -> bool {
        replica.folder == Folder::Present
            && replica.is_configured
            && replica.log.lacks_segments()
            && !self.can_be_elected_cleanly(replica.node)
            && self.logs().any(Log::is_intact)
    }

    pub(super) fn name(&self) -> String {
        format!("{}-{}", self.topic, self.record.partition_id)
    }

    /// The topic and the number, as an election names them.
    pub(super) fn key(&self) -> (String, i32) {
        (self.topic.clone(), self.record.partition_id)
    }

    /// Whether the node has a folder or a checkpointed high watermark of this partition.
    pub(super) fn has_files_on(&self, node: NodeId) -> bool {
        self.on_disk.iter().any(|replica| replica.node == node)
    }

    /// The logs of its replicas on the input disks.
    pub(super) fn logs(&self) -> impl Iterator<Item = &Log> {
        self.on_disk.iter().map(|replica| &replica.log)
    }

    pub(super) fn replicas(&self) -> impl Iterator<Item = NodeId> + Clone {
        self.record.replicas.iter().copied().map(NodeId)
    }

    pub(super) fn is_in_elr(&self, broker: NodeId) -> bool {
        let mut eligible = self.record.eligible_leader_replicas.iter().flatten();
        eligible.any(|id| *id == broker.0)
    }

    /// Whether the replica is in the ISR or the ELR, so that the controller assumes it has all committed records.
    pub(super) fn is_electable(&self, broker: NodeId) -> bool {
        self.record.isr.contains(&broker.0) || self.is_in_elr(broker)
    }

    /// Like [`Self::is_electable`], but includes the last known leader, which Kafka elects if the ISR and the ELR are empty.
    pub(super) fn can_be_elected_cleanly(&self, broker: NodeId) -> bool {
        let mut last_known = self.record.last_known_elr.iter().flatten();
        self.is_electable(broker) || last_known.any(|id| *id == broker.0)
    }

    /// Whether some replica has a record, a high watermark or a leader epoch. A replica writes an epoch before its first record.
    pub(super) fn shows_records(&self) -> bool {
        self.logs()
            .any(|log| log.max_known_offset() > 0 || log.has_epoch_after(-1))
    }

    /// Whether the files of some replica hold, or may hold, records that `log` lacks.
    pub(super) fn has_more_than(&self, log: &Log) -> bool {
        self.logs()
            .any(|other| other.is_end_unknown() || other.holds_more_than(log))
    }

    /// Whether `leader` lacks only records that were in flight when a broker stopped: they are above the high watermark, and either
    /// an in-sync replica never got them or a later epoch replaced them. Barring undetected damage, only `acks=1` acknowledged them.
    pub(super) fn has_uncommitted_tail(&self, replica: &ReplicaFiles, leader: &Log) -> bool {
        let log = &replica.log;
        let missing = log.missing_from(leader);
        missing
            .first()
            .is_some_and(|first| first.start >= log.high_watermark)
            && (leader.is_in_sync
                || (!self.is_electable(replica.node) && log.has_tail_replaced_in(leader)))
    }

    /// Marks the logs whose suspect headers are damaged. It needs all replicas, because they are the evidence about a gap.
    pub(super) fn mark_damaged_headers(&mut self) {
        let replicas = || self.on_disk.iter();
        let cleaned = replicas().map(|replica| replica.cleaned).max().unwrap_or(0);
        // Replication copies the gaps of a topic that was compacted once, so only a replica without any speaks against them.
        let has_gapless = replicas()
            .any(|replica| replica.suspect_header.is_none() && !replica.samples.is_empty());
        for index in 0..self.on_disk.len() {
            let replica = &self.on_disk[index];
            let Some(SuspectHeader { sign, .. }) = replica.suspect_header else {
                continue;
            };
            let log = &replica.log;
            let is_damaged = match sign {
                Sign::Misordered | Sign::Unframed => true,
                // Otherwise the checkpoint is what contradicts the other files.
                Sign::OtherEpoch => !log.has_epoch_after(self.record.leader_epoch),
                // A cleaner keeps the last batch that it reads, and reads only committed ones (`4.4:storage/…/log/Cleaner.java`).
                Sign::AfterGap { is_last } => {
                    log.skips_offsets && cleaned == 0 && has_gapless
                        || is_last
                            && self.is_electable(replica.node)
                            && log.max_known_offset() > log.high_watermark.max(cleaned)
                }
            };
            if is_damaged {
                self.on_disk[index].log.mark_damaged(sign);
            }
        }
    }

    /// Sets `is_in_sync` on the replicas that have every committed record, except on the `distrusted` nodes.
    pub(super) fn mark_in_sync(&mut self, distrusted: &BTreeSet<NodeId>) {
        for index in 0..self.on_disk.len() {
            let replica = &self.on_disk[index];
            self.on_disk[index].log.is_in_sync = replica.folder == Folder::Present
                && replica.has_high_watermark
                && self.is_electable(replica.node)
                && !distrusted.contains(&replica.node)
                && replica.log.is_undamaged();
        }
    }

    /// Whether another replica has a different batch at the same offset and epoch, as after a file was replaced or an epoch was reused.
    pub(super) fn has_conflicting_batch(&self, replica: &ReplicaFiles) -> bool {
        let mut all = self.on_disk.iter().flat_map(|other| &other.samples);
        all.any(|(position, checksum)| {
            replica
                .samples
                .iter()
                .any(|sample| sample.0 == *position && sample.1 != *checksum)
        })
    }

    /// Whether the replica has a gap that compaction does not explain. Compaction explains a gap that a cleaner has passed, unless
    /// another replica was cleaned as far and still has those offsets.
    pub(super) fn has_unexplained_gap(&self, replica: &ReplicaFiles) -> bool {
        replica.compacted_gaps.iter().any(|gap| {
            let mut cleaned = self.on_disk.iter().filter(|other| other.cleaned >= gap.end);
            let covers = |other: &Range<i64>| other.start <= gap.start && gap.end <= other.end;
            // The last record that a cleaner has read is the newest of its key, so compaction leaves no gap that ends at `cleaned`.
            cleaned.clone().all(|other| other.cleaned == gap.end)
                || cleaned.any(|other| {
                    other.cleaned >= replica.cleaned
                        && other.log.holds(gap)
                        && !other.compacted_gaps.iter().any(covers)
                })
        })
    }

    /// Makes each in-sync replica of a running broker start with the longest in-sync log, if it is an undamaged prefix of that log.
    /// Losses are still measured against the replica's original log. No broker serves a backup, so nothing is fetched from one.
    pub(super) fn catch_up(&mut self, was_running: impl Fn(NodeId) -> bool) {
        let is_in_sync = |replica: &ReplicaFiles| {
            replica.is_configured
                && replica.folder == Folder::Present
                && self.record.isr.contains(&replica.node.0)
        };
        for replica in &mut self.on_disk {
            replica.log.is_live_copy = was_running(replica.node);
        }
        let in_sync = self
            .on_disk
            .iter()
            .enumerate()
            .filter(|(_, replica)| is_in_sync(replica));
        let logs = in_sync.map(|(index, replica)| (index, replica.log.clone()));
        let Some((index, longest)) = logs.max_by_key(|(_, log)| log.position()) else {
            return;
        };
        for replica in self
            .on_disk
            .iter_mut()
            .filter(|replica| is_in_sync(replica))
        {
            let log = &replica.log;
            let is_prefix =
                log.position() < longest.position() && log.missing_from(&longest).is_empty();
            replica.catches_up_with =
                (log.is_live_copy && log.is_undamaged() && is_prefix).then_some(index);
        }
    }

    /// The replicas that never received records below the high watermark of another replica. Their files do not distinguish a restored
    /// disk from a broker that was stopped early.
    pub(super) fn lagging_nodes(&self) -> impl Iterator<Item = NodeId> {
        let committed = self.logs().map(|log| log.high_watermark).max();
        let lagging = self.on_disk.iter().filter(move |replica| {
            replica.folder == Folder::Present
                && replica.log.is_known()
                && replica.catches_up_with.is_none()
                && Some(replica.log.max_known_offset()) < committed
        });
        lagging.map(|replica| replica.node)
    }

    /// The recorded leader, if its replica lacks the current leader epoch. Kafka stores that as soon as the broker leads.
    pub(super) fn leader_without_epoch(&self) -> Option<NodeId> {
        let lacks_epoch = |log: &Log| {
            log.has_epoch_after(-1) && !log.has_epoch_after(self.record.leader_epoch - 1)
        };
        let mut replicas = self.on_disk.iter();
        let leader = replicas.find(|replica| {
            replica.node.0 == self.record.leader && replica.folder == Folder::Present
        })?;
        lacks_epoch(&leader.log).then_some(leader.node)
    }

    /// The node and the path of each copy that an operator has left.
    pub(super) fn unloaded_copies(&self) -> impl Iterator<Item = (NodeId, String)> {
        self.strays
            .iter()
            .filter_map(|replica| Some((replica.node, replica.copy.clone()?)))
    }

    pub(super) fn files(&self, origin: Origin) -> Option<&ReplicaFiles> {
        match origin {
            Origin::OnDisk(index) => Some(&self.on_disk[index]),
            Origin::Empty | Origin::Unknown => None,
        }
    }

    pub(super) fn log(&self, origin: Origin) -> &Log {
        match origin {
            Origin::OnDisk(index) => &self.on_disk[index].log,
            Origin::Empty => &EMPTY,
            Origin::Unknown => &UNKNOWN,
        }
    }
}
