//! A summary of a replica's log, and the records that a follower truncates.

use std::ops::Range;

use raft_log::SegmentOffsets;
use raft_log::leader_epochs::EpochEntry;

use super::batch_headers::Sign;
use super::{UnknownReason, UnreadFolder};

/// Even an empty partition has a segment, so a folder without one may have lost its first record.
pub(super) const END_WITHOUT_SEGMENT: i64 = 1;

/// A replica's log, as derived from its checkpoint files and the batch headers at the ends of its segments.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct Log {
    /// `None` if `leader-epoch-checkpoint` is not in the input, or contradicts the other files.
    epochs: Option<Vec<EpochEntry>>,
    /// Retention has deleted the records below this offset.
    start: i64,
    /// The offsets in its segments; `None` if those are not in the input.
    segments: Option<Range<i64>>,
    /// The ranges within those offsets that no segment has, although the topic is not compacted.
    gaps: Vec<Range<i64>>,
    /// The offset that the log may have reached, if its last batch is incomplete.
    torn_end: Option<i64>,
    /// Whether its segments skip offsets, although compaction has not rewritten them. No checksum covers the base offset of a batch.
    pub(super) skips_offsets: bool,
    header_damage: Option<Sign>,
    /// Whether the log was copied from a running broker, so that a torn end is no sign of a loss.
    pub(super) is_live_copy: bool,
    /// Whether the replica is in the ISR or ELR, and so should have every committed record, and its files are consistent with that.
    pub(super) is_in_sync: bool,
    /// `Err` with the reason if the offsets or the epochs are unknown.
    known: Result<(), UnknownReason>,
    /// The checkpointed high watermark, which is a lower bound of the real one.
    pub(super) high_watermark: i64,
}

pub(super) static EMPTY: Log = Log::without_records(Some(Vec::new()), Some(0..0), Ok(()));
pub(super) static UNKNOWN: Log =
    Log::without_records(None, None, Err(UnknownReason::BrokerNotGiven));

impl Log {
    const fn without_records(
        epochs: Option<Vec<EpochEntry>>,
        segments: Option<Range<i64>>,
        known: Result<(), UnknownReason>,
    ) -> Self {
        Log {
            epochs,
            start: 0,
            segments,
            gaps: Vec::new(),
            torn_end: None,
            skips_offsets: false,
            header_damage: None,
            is_live_copy: false,
            is_in_sync: false,
            known,
            high_watermark: 0,
        }
    }

    /// `start` and `high_watermark` are the entries of the directory's checkpoint files, or 0.
    pub(super) fn new(
        epochs: Option<Vec<EpochEntry>>,
        segments: Result<SegmentOffsets, UnknownReason>,
        start: i64,
        high_watermark: i64,
    ) -> Self {
        let read_error = segments.as_ref().err().copied();
        let (segments, gaps, torn_end) = match segments {
            Ok(read) => (Some(read.offsets), read.gaps, read.torn_end),
            Err(_) => (None, Vec::new(), None),
        };
        let has_records =
            high_watermark > start || segments.as_ref().is_some_and(|stored| !stored.is_empty());
        // A valid log start is at most the log end, and Kafka advances the first epoch with it (`4.4:storage/…/log/UnifiedLog.java`).
        // Any other checkpointed log start is wrong, and would make Kafka delete the records below it.
        let is_start_wrong = |epochs: &[EpochEntry]| {
            segments.as_ref().is_some_and(|stored| {
                start > stored.end || (start > stored.start && start > epochs[0].start_offset)
            })
        };
        let has_epochs = epochs.as_ref().is_some_and(|epochs| !epochs.is_empty());
        // After all records were deleted on request, the segments stay for a while, and a restart empties the epoch file.
        let is_purged =
            high_watermark <= start && segments.as_ref().is_some_and(|stored| stored.end == start);
        let is_plausible = |epochs: &[EpochEntry]| match epochs {
            [] => is_purged,
            _ => !is_start_wrong(epochs),
        };
        let epochs = epochs.filter(|epochs| !has_records || is_plausible(epochs));
        let known = match read_error {
            Some(reason) => Err(reason),
            None if epochs.is_some() || segments.as_ref().is_some_and(Range::is_empty) => Ok(()),
            None if has_epochs => Err(UnknownReason::WrongLogStart),
            None => Err(UnknownReason::NoLeaderEpochs),
        };
        // Retention advances the start offset of the first epoch, so it does not explain segments that are missing after that offset.
        let first_epoch = epochs.as_ref().and_then(|epochs| epochs.first());
        let retained = first_epoch.map(|entry| entry.start_offset);
        let retained = retained.or(segments.as_ref().map(|stored| stored.start));
        Log {
            start: start.max(retained.unwrap_or(0)),
            gaps,
            torn_end,
            high_watermark,
            ..Log::without_records(epochs, segments, known)
        }
    }

    pub(super) fn with_skipped_offsets(self, skips_offsets: bool) -> Self {
        Log {
            skips_offsets,
            ..self
        }
    }

    pub(super) fn mark_damaged(&mut self, sign: Sign) {
        self.header_damage = Some(sign);
        // A wrong offset would show records that never existed, or hide those after it.
        if matches!(sign, Sign::Misordered | Sign::AfterGap { .. }) {
            (self.segments, self.gaps, self.torn_end) = (None, Vec::new(), None);
            self.known = Err(UnknownReason::Unread(UnreadFolder::WrongHeader));
        }
    }

    /// Whether a batch header is damaged. The checkpoint of a running broker can be older than the copy of its segments.
    pub(super) fn has_damaged_header(&self) -> bool {
        self.header_damage
            .is_some_and(|sign| sign != Sign::OtherEpoch || !self.is_live_copy)
    }

    pub(super) fn ensure_known(&self) -> Result<(), UnknownReason> {
        self.known
    }

    pub(super) fn is_known(&self) -> bool {
        self.known.is_ok()
    }

    /// Whether the files were read, but are damaged or leave open where the log ends after the broker has loaded it.
    pub(super) fn is_unreadable(&self) -> bool {
        match self.known {
            Err(UnknownReason::Unread(_)) => true,
            // The files of a running broker can contradict each other without any damage.
            Err(UnknownReason::WrongLogStart) => !self.is_live_copy,
            _ => self.skips_offsets || self.has_damaged_header(),
        }
    }

    /// Whether the replica is known to have every committed record, so that it can lead whatever the other replicas hold.
    pub(super) fn is_intact(&self) -> bool {
        self.is_known() && self.is_in_sync && !self.is_unreadable()
    }

    /// Whether the segments lack records that the replica's own checkpoint shows as committed, or records before its last segment.
    pub(super) fn has_lost_records(&self) -> bool {
        let is_committed = |offsets: &Range<i64>| offsets.start < self.high_watermark;
        self.holes().next().is_some() || self.missing_from(self).iter().any(is_committed)
    }

    pub(super) fn has_epoch_after(&self, epoch: i32) -> bool {
        self.epochs
            .iter()
            .flatten()
            .any(|entry| entry.epoch > epoch)
    }

    pub(super) fn has_segment_offsets(&self) -> bool {
        self.segments.is_some()
    }

    pub(super) fn is_end_unknown(&self) -> bool {
        self.end().is_none()
    }

    /// Whether some file shows a record that retention has not deleted.
    pub(super) fn has_records(&self) -> bool {
        self.max_known_offset() > self.start
    }

    /// Whether Kafka deletes all segments at its start (`4.4:storage/…/log/LogLoader.java`, `deleteSegmentsIfLogStartGreaterThanLogEnd`).
    pub(super) fn starts_after_its_end(&self) -> bool {
        self.segments
            .as_ref()
            .is_some_and(|stored| self.start > stored.end)
    }

    /// Whether no segment has a readable record, although the files do not show an empty partition: even that has a segment.
    pub(super) fn lacks_segments(&self) -> bool {
        self.segments == Some(0..0) && self.torn_end.is_some() && !self.is_live_copy
    }

    /// Whether the absence of any segment is the only sign of a record.
    pub(super) fn only_assumes_a_record(&self) -> bool {
        self.lacks_segments() && self.max_known_offset() == END_WITHOUT_SEGMENT
    }

    pub(super) fn is_empty(&self) -> bool {
        self.end() == Some(0)
    }

    pub(super) fn is_equivalent(&self, other: &Log) -> bool {
        (&self.segments, &self.gaps, &self.epochs) == (&other.segments, &other.gaps, &other.epochs)
    }

    /// Whether the segments contain any of these offsets. `true` if the segments are not in the input.
    pub(super) fn holds(&self, offsets: &Range<i64>) -> bool {
        let stored = self.segments.as_ref();
        stored.is_none_or(|stored| {
            let common = stored.start.max(offsets.start)..stored.end.min(offsets.end);
            let covers = |gap: &Range<i64>| gap.start <= common.start && common.end <= gap.end;
            !common.is_empty() && !self.gaps.iter().any(covers)
        })
    }

    /// Whether the segments contain records that `other` lacks.
    pub(super) fn holds_more_than(&self, other: &Log) -> bool {
        let missing = self.missing_from(other);
        missing.iter().any(|offsets| self.holds(offsets))
    }

    /// The offsets at which its segments begin, break off and end, and its high watermark.
    pub(super) fn bounds(&self) -> impl Iterator<Item = i64> {
        let ranges = self.segments.iter().chain(&self.gaps);
        ranges
            .flat_map(|range| [range.start, range.end])
            .chain([self.high_watermark])
    }

    /// The sort key of the log: whether it is non-empty, its last epoch with records, its end, and the negated size of its holes.
    pub(super) fn position(&self) -> (bool, Option<i32>, i64, i64) {
        let end = self.end().unwrap_or(self.max_known_offset());
        let mut epochs = self.epochs.iter().flatten();
        let last = epochs.rfind(|entry| entry.start_offset < end);
        let missing: i64 = self.holes().map(|hole| hole.end - hole.start).sum();
        let last_epoch = last.map(|entry| entry.epoch);
        (!self.is_empty(), last_epoch, end, -missing)
    }

    /// The offsets that the log lacks before its last segment. A follower fetches only from its end, so these stay missing.
    pub(super) fn holes(&self) -> impl Iterator<Item = Range<i64>> {
        let first = self.segments.as_ref().map_or(0, |stored| stored.start);
        let all = std::iter::once(0..first).chain(self.gaps.iter().cloned());
        let retained = all.map(|hole| hole.start.max(self.start)..hole.end);
        retained.filter(|hole| !hole.is_empty())
    }

    fn end(&self) -> Option<i64> {
        let without_epochs = self.epochs.as_ref().is_some_and(Vec::is_empty);
        let end = self.segments.as_ref().map(|stored| stored.end);
        end.or(without_epochs.then_some(self.start))
    }

    /// The offset that the log is known to have reached, even if its segments are gone.
    pub(super) fn max_known_offset(&self) -> i64 {
        let last_epoch = self.epochs.iter().flatten().last();
        let known = [
            self.end(),
            self.torn_end.filter(|_| !self.is_live_copy),
            last_epoch.map(|entry| entry.start_offset),
        ];
        known
            .into_iter()
            .flatten()
            .fold(self.high_watermark, i64::max)
    }

    /// The offset to which this replica truncates when it follows `leader`: the end of the last epoch that both have
    /// (`4.4:core/…/server/AbstractFetcherThread.scala`, `getOffsetTruncationState`).
    fn truncation_offset(&self, leader: &Log) -> i64 {
        let leader_end = leader.end().unwrap_or(i64::MAX);
        let (Some(local), Some(peer)) = (&self.epochs, &leader.epochs) else {
            return leader_end;
        };
        let end_of = |epochs: &[EpochEntry], index: usize, end: i64| {
            epochs.get(index + 1).map_or(end, |next| next.start_offset)
        };
        let common = local.iter().enumerate().rev().find_map(|(index, entry)| {
            let peer_index = peer.iter().position(|other| other.epoch == entry.epoch)?;
            let end = end_of(local, index, self.max_known_offset())
                .min(end_of(peer, peer_index, leader_end));
            // A shared epoch without records does not prove that the earlier records match.
            (end.min(leader_end) > entry.start_offset).then_some(end)
        });
        common.unwrap_or(self.start).min(leader_end)
    }

    /// The records that this replica has or had, and that `leader` lacks. Records that retention deleted on either side do not count.
    pub(super) fn missing_from(&self, leader: &Log) -> Vec<Range<i64>> {
        let (start, max_known_offset) = (self.start.max(leader.start), self.max_known_offset());
        let truncation = self.truncation_offset(leader).max(start);
        let missing = leader
            .holes()
            .map(|hole| hole.start.max(start)..hole.end.min(truncation).min(max_known_offset));
        let all = missing.chain(std::iter::once(truncation..max_known_offset));
        all.filter(|range| !range.is_empty()).collect()
    }

    /// Whether the segments contain every offset that the replica's checkpoint files refer to.
    pub(super) fn is_undamaged(&self) -> bool {
        self.holes().next().is_none() && self.missing_from(self).is_empty()
    }

    /// Whether `leader` lacks only records above the high watermark, and has begun a later epoch in their place.
    pub(super) fn has_tail_replaced_in(&self, leader: &Log) -> bool {
        let (truncation, (_, last_epoch, ..)) = (self.truncation_offset(leader), self.position());
        let mut epochs = leader.epochs.iter().flatten();
        let first_missing = self.missing_from(leader).first().map(|first| first.start);
        truncation >= self.high_watermark.max(1)
            && first_missing == Some(truncation)
            && epochs.any(|entry| {
                entry.start_offset == truncation
                    && last_epoch.is_some_and(|last| entry.epoch > last)
            })
    }
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeSet;

    use determinism::Rng;

    use super::*;

    /// Builds a log from the epoch of each record.
    fn summary(records: &[i32], start: usize) -> Log {
        let begins = |index: &usize| *index == start || records[*index] != records[*index - 1];
        let entry = |index: usize| EpochEntry {
            epoch: records[index],
            start_offset: index as i64,
        };
        let epochs = (start..records.len()).filter(begins).map(entry).collect();
        let start = start as i64;
        let offsets = start..records.len() as i64;
        Log::new(Some(epochs), Ok(offsets.into()), start, 0)
    }

    /// Three random logs. In each epoch, a random leader appends records, and a random follower copies a prefix of its log.
    fn replicas(rng: &mut Rng) -> [Vec<i32>; 3] {
        let mut logs: [Vec<i32>; 3] = Default::default();
        for epoch in 0..rng.below(7) as i32 {
            let leader = rng.below(3) as usize;
            logs[leader].extend((0..rng.below(4)).map(|_| epoch));
            let (follower, whole) = (rng.below(3) as usize, logs[leader].clone());
            if follower != leader {
                logs[follower] = whole[..rng.below(whole.len() as u64 + 1) as usize].to_vec();
            }
        }
        logs
    }

    #[test]
    fn epoch_comparison_agrees_with_record_comparison() {
        let mut lossy_count = 0;
        for seed in 0..3_000 {
            let mut rng = Rng::from_seed(seed);
            let [local, peer, _] = replicas(&mut rng);
            let [local_start, peer_start] =
                [&local, &peer].map(|log| rng.below(log.len() as u64 / 2 + 1) as usize);
            let offsets = local_start.max(peer_start)..local.len();
            let expected = offsets.filter(|index| peer.get(*index) != Some(&local[*index]));
            let expected: BTreeSet<i64> = expected.map(|index| index as i64).collect();
            let missing = summary(&local, local_start).missing_from(&summary(&peer, peer_start));
            let actual: BTreeSet<i64> = missing.into_iter().flatten().collect();
            assert_eq!(actual, expected, "seed {seed}: {local:?} {peer:?}");
            lossy_count += usize::from(!actual.is_empty());
        }
        assert!((500..2_500).contains(&lossy_count), "{lossy_count}");
    }

    #[test]
    fn a_tail_is_replaced_only_above_the_high_watermark_and_by_a_later_epoch() {
        let is_replaced = |high_watermark, leader: &[i32]| {
            let local = Log {
                high_watermark,
                ..summary(&[0, 0, 2, 2], 0)
            };
            local.has_tail_replaced_in(&summary(leader, 0))
        };
        assert!(is_replaced(3, &[0, 0, 2, 3]));
        assert!(!is_replaced(4, &[0, 0, 2, 3]));
        for leader in [&[0, 0, 2][..], &[0, 0, 1, 1], &[0, 0, 2, 2, 3], &[3, 3]] {
            assert!(!is_replaced(0, leader), "{leader:?}");
        }
    }

    #[test]
    fn deleted_segments_are_detected_and_unknown_ends_are_not_guessed() {
        let whole = summary(&[0; 10], 0);
        let log_with = |segments: Option<Range<i64>>, high_watermark| {
            let segments = segments.ok_or(UnknownReason::SegmentsNotGiven);
            Log::new(
                whole.epochs.clone(),
                segments.map(Into::into),
                0,
                high_watermark,
            )
        };
        let missing_count =
            |local: &Log, leader: &Log| local.missing_from(leader).into_iter().flatten().count();
        assert_eq!(missing_count(&whole, &log_with(Some(4..10), 10)), 4);
        assert_eq!(
            missing_count(&log_with(Some(0..0), 10), &log_with(Some(0..0), 10)),
            10
        );
        assert_eq!(missing_count(&log_with(None, 7), &EMPTY), 7);
        assert_eq!(log_with(None, 9).missing_from(&log_with(None, 7)), []);
        assert!(!log_with(None, 9).is_known() && whole.is_known());
        let starting_at = |start| Log::new(whole.epochs.clone(), Ok((0..10).into()), start, 10);
        assert_eq!(
            [0, 4, 10, 11].map(|start| starting_at(start).is_known()),
            [true, false, false, false]
        );
        let after_delete_records = Log::new(summary(&[0; 10], 4).epochs, Ok((0..10).into()), 4, 10);
        assert!(after_delete_records.is_known());
        assert_eq!(missing_count(&log_with(None, 0), &EMPTY), 0);
    }
}
