//! Finds damage in the header fields of a batch that its checksum does not cover: the offset, length, leader epoch and magic
//! (`4.4:clients/…/record/internal/DefaultRecordBatch.java`).

use std::collections::BTreeMap;
use std::fmt;

use disk::path;
use raft_log::SegmentOffsets;
use raft_log::leader_epochs::EpochEntry;
use records::NodeId;

use super::partition::Partition;
use super::partitions::Partitions;

/// A batch header that is, or may be, damaged.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct SuspectHeader {
    pub(super) sign: Sign,
    /// The path of the segment and the batch's position, or else the path of the folder.
    place: (String, Option<u64>),
}

/// What makes a header suspect.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Sign {
    /// The offset or the leader epoch contradicts the batches around it.
    Misordered,
    /// The length or the magic is wrong. Kafka's recovery truncates the log there.
    Unframed,
    /// The leader epoch contradicts `leader-epoch-checkpoint`.
    OtherEpoch,
    /// Offsets are missing before the batch. Compaction does that too, so it takes other evidence.
    AfterGap { is_last: bool },
}

impl SuspectHeader {
    /// The strongest sign in the segments of `folder`. `epochs` are the entries of its checkpoint.
    pub(super) fn find(
        folder: &str,
        segments: &SegmentOffsets,
        epochs: &[EpochEntry],
    ) -> Option<Self> {
        let has_other_epoch = segments.samples.iter().any(|((base, epoch), _)| {
            let entry = epochs.iter().rfind(|entry| entry.start_offset <= *base);
            entry.is_some_and(|entry| entry.epoch != *epoch)
        });
        let in_file = |file, at: &u64| (path::join(folder, file), Some(*at));
        let (sign, place) = if let Some((file, at)) = &segments.misordered_batch {
            (Sign::Misordered, in_file(file, at))
        } else if let Some((file, at)) = &segments.unframed_batch {
            (Sign::Unframed, in_file(file, at))
        } else if has_other_epoch {
            (Sign::OtherEpoch, (folder.to_owned(), None))
        } else if let Some((file, at, is_last)) = &segments.batch_after_gap {
            (Sign::AfterGap { is_last: *is_last }, in_file(file, at))
        } else if segments.skips_offsets {
            // The archives of earlier releases do not say where.
            (Sign::AfterGap { is_last: false }, (folder.to_owned(), None))
        } else {
            return None;
        };
        Some(SuspectHeader { sign, place })
    }
}

impl fmt::Display for SuspectHeader {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match &self.place {
            (file, Some(at)) => write!(f, "the batch at byte {at} of {file}")?,
            (folder, None) => write!(f, "a batch in {folder}")?,
        }
        f.write_str(match self.sign {
            Sign::Misordered => " has an offset or a leader epoch that is out of order",
            Sign::Unframed => " is complete, but has a wrong length or magic",
            Sign::OtherEpoch => " has another leader epoch than leader-epoch-checkpoint says",
            Sign::AfterGap { .. } => " skips offsets that no compaction has removed",
        })
    }
}

impl Partition {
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
}

impl Partitions {
    /// For each node with damaged batch headers: the names of the partitions, and the first of the headers.
    pub(crate) fn damaged_headers(&self) -> BTreeMap<NodeId, (Vec<String>, &SuspectHeader)> {
        let mut by_node = BTreeMap::new();
        for partition in &self.all {
            for replica in &partition.on_disk {
                if let Some(header) = &replica.suspect_header
                    && replica.log.has_damaged_header()
                {
                    let (names, _) = by_node.entry(replica.node).or_insert((Vec::new(), header));
                    names.push(partition.name());
                }
            }
        }
        by_node
    }
}
