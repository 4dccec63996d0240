//! The signs of damage in the header fields of a batch that its checksum does not cover: the offset, length, leader epoch and magic
//! (`4.4:clients/…/record/internal/DefaultRecordBatch.java`).

use std::fmt;

use disk::path;
use raft_log::SegmentOffsets;
use raft_log::leader_epochs::EpochEntry;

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
