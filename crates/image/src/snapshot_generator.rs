//! [`SnapshotGenerator`]: decides when a process writes a snapshot of its metadata
//! (`4.4:metadata/…/image/publisher/SnapshotGenerator.java`).

use determinism::Time;
use releases::LoaderRules;
use releases::loader::{BatchAlignment, SnapshotCounters};

use crate::{Alignment, Manifest, Publication};

/// The thresholds that trigger a snapshot.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SnapshotTriggers {
    /// `metadata.log.max.record.bytes.between.snapshots`.
    pub max_bytes_between_snapshots: u64,
    /// `metadata.log.max.snapshot.interval.ms`; `None` for 0, which means no limit.
    pub max_interval: Option<Time>,
}

/// Why a snapshot is due.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotReason {
    /// Enough bytes were published since the last snapshot.
    Bytes,
    /// Enough time has passed since the last snapshot.
    Interval,
}

/// Whether to write a snapshot of a newly published image, and if not, why.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SnapshotDecision {
    NotDue,
    /// A snapshot must be written. The caller must then call `writing_started` and `writing_ended`.
    Schedule(SnapshotReason),
    /// A snapshot is due, but the previous one is still being written.
    StillWriting(SnapshotReason),
    /// A snapshot is due, but the image ends inside a batch.
    NotBatchAligned(SnapshotReason),
}

/// Counts the published bytes since the last snapshot, and decides when to write the next one.
#[derive(Clone, Debug)]
pub struct SnapshotGenerator {
    triggers: SnapshotTriggers,
    rules: LoaderRules,
    bytes_since_snapshot: u64,
    last_snapshot_at: Time,
    writing: bool,
}

impl SnapshotGenerator {
    /// Creates a generator whose first snapshot interval starts at `now`.
    pub fn new(now: Time, triggers: SnapshotTriggers, rules: &LoaderRules) -> Self {
        let rules = rules.clone();
        SnapshotGenerator {
            triggers,
            rules,
            bytes_since_snapshot: 0,
            last_snapshot_at: now,
            writing: false,
        }
    }

    /// Counts the log bytes that a publication adds, and decides whether to write a snapshot of its image.
    pub fn on_publication(&mut self, now: Time, publication: &Publication) -> SnapshotDecision {
        let Manifest::LogDelta { bytes, .. } = publication.manifest else {
            self.reset(now);
            return SnapshotDecision::NotDue;
        };
        self.bytes_since_snapshot += bytes;
        let elapsed = now - self.last_snapshot_at;
        let reason = if self.bytes_since_snapshot >= self.triggers.max_bytes_between_snapshots {
            SnapshotReason::Bytes
        } else if self
            .triggers
            .max_interval
            .is_some_and(|interval| elapsed >= interval)
        {
            SnapshotReason::Interval
        } else {
            return SnapshotDecision::NotDue;
        };
        self.decide(now, reason, publication.provenance.alignment)
    }

    fn decide(
        &mut self,
        now: Time,
        reason: SnapshotReason,
        alignment: Alignment,
    ) -> SnapshotDecision {
        if self.writing {
            return SnapshotDecision::StillWriting(reason);
        }
        if self.rules.snapshot_counters == SnapshotCounters::ResetWhenScheduled {
            self.reset(now);
        }
        let requires_alignment = self.rules.batch_alignment == BatchAlignment::Tracked;
        if requires_alignment && alignment == Alignment::WithinBatch {
            return SnapshotDecision::NotBatchAligned(reason);
        }
        self.writing = true;
        SnapshotDecision::Schedule(reason)
    }

    /// Records that the generator's thread has started to write the scheduled snapshot.
    pub fn writing_started(&mut self, now: Time) {
        if self.rules.snapshot_counters == SnapshotCounters::ResetWhenStarted {
            self.reset(now);
        }
    }

    /// Records that the scheduled snapshot was written or cancelled.
    pub fn writing_ended(&mut self) {
        self.writing = false;
    }

    /// Resets only the byte counter, to reproduce KAFKA-14300, in which a controller loses the count when it resigns.
    pub fn reset_byte_count(&mut self) {
        self.bytes_since_snapshot = 0;
    }

    fn reset(&mut self, now: Time) {
        self.bytes_since_snapshot = 0;
        self.last_snapshot_at = now;
    }
}
