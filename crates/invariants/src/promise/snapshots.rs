//! SNAP-5 and SNAP-6: nodes start from existing snapshots, keep writing new ones, and delete old ones.

use std::collections::BTreeMap;

use determinism::Time;
use node::{Callback, Thread};
use records::{NodeId, OffsetAndEpoch};

use super::{Check, Fact, Process, Promise};
use crate::inspection::{LogFiles, PERIOD};
use crate::replica_log::ReplicaLog;
use crate::{Breach, Context, Coverage, Skip};

/// The number of inspection [`PERIOD`]s after which deleting an old snapshot is overdue. Raft applies retention once a minute.
const MAX_DELETION_PERIODS: u64 = 130;

#[derive(Clone, Debug, Default)]
pub(crate) struct SnapshotsAreUsed(BTreeMap<NodeId, ReaderState>);

#[derive(Clone, Copy, Debug, Default)]
struct ReaderState {
    /// The time since which the disk has had a snapshot other than the bootstrap snapshot at offset 0.
    snapshot_since: Option<Time>,
    first_event_at: Option<Time>,
    has_empty_log: bool,
}

impl Promise for SnapshotsAreUsed {
    const CHECK: Check = Check {
        id: "SNAP-5",
        statement: "If there is a snapshot, a new listener and a replica with an empty log begin with it.",
        details: "",
        source: "KIP-630",
        input: "a snapshot",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        match *fact {
            Fact::DiskReplaced | Fact::SyncInterrupted { .. } => _ = self.0.remove(&cx.node),
            Fact::Started => {
                let reader = self.0.entry(cx.node).or_default();
                (reader.first_event_at, reader.has_empty_log) = (None, false);
            }
            Fact::Event {
                now,
                process,
                snapshot,
                ..
            } => return self.on_event(cx, now, process, snapshot),
            _ => {}
        }
        Ok(())
    }
}

impl SnapshotsAreUsed {
    #[inline]
    fn on_event(
        &mut self,
        cx: &mut Context<'_>,
        now: Time,
        process: Process<'_>,
        snapshot: Option<OffsetAndEpoch>,
    ) -> Result<(), Breach> {
        let reader = self.0.entry(cx.node).or_default();
        let first_event_at = *reader.first_event_at.get_or_insert(now);
        let was_empty = std::mem::replace(&mut reader.has_empty_log, process.log_end_offset() == 0);
        if let Some(snapshot) = snapshot.filter(|snapshot| snapshot.offset > 0) {
            reader.snapshot_since.get_or_insert(now);
            cx.coverage.mark_if(!process.callbacks().is_empty());
            let mut callbacks = process.callbacks().iter();
            if callbacks.any(|(_, callback)| matches!(callback, Callback::Commit(0, _))) {
                let end = snapshot.offset;
                return Err(Breach::ListenerSkipsSnapshot { end });
            }
        }
        if was_empty
            && process.log_end_offset() > 0
            && process.log_start_offset() == 0
            && let Some(leader) = process.leader().filter(|leader| *leader != cx.node)
            && let Some(since) = self.0.get(&leader).and_then(|reader| reader.snapshot_since)
            && since < first_event_at
        {
            return Err(Breach::ReplicaSkipsSnapshot { leader });
        }
        Ok(())
    }
}

#[derive(Clone, Debug, Default)]
pub(crate) struct SnapshotsContinue(BTreeMap<NodeId, WriterState>);

#[derive(Clone, Copy, Debug, Default)]
struct WriterState {
    /// The metadata loader's offset one inspection [`PERIOD`] ago.
    previous_offset: i64,
    /// The latest snapshot, the loader's offset when that snapshot was first seen, and the number of periods since then.
    since_snapshot: Option<(Option<OffsetAndEpoch>, i64, u64)>,
    /// The offset up to which the batches since that snapshot were counted, and their size.
    counted: (i64, u64),
    /// The earliest snapshot, and the number of periods for which its deletion has been due.
    pending_deletion: Option<(OffsetAndEpoch, u64)>,
}

impl Promise for SnapshotsContinue {
    const CHECK: Check = Check {
        id: "SNAP-6",
        statement: "A process writes a snapshot within twice the configured bytes or time, and deletes old ones if its log is \
            larger than the retention.",
        details: "The bytes are counted once a second, before a kill, and when the run ends. The time limit is not checked \
            while the process or one of its threads is paused.",
        source: "KIP-630; KIP-876",
        input: "a process that has loaded metadata",
    };

    #[inline]
    fn check(&mut self, cx: &mut Context<'_>, fact: &Fact<'_>) -> Result<(), Breach> {
        if matches!(*fact, Fact::Started | Fact::DiskReplaced) {
            self.0.remove(&cx.node);
        }
        let Fact::Periodic { process, files, .. } = *fact else {
            return Ok(());
        };
        let writer = self.0.entry(cx.node).or_default();
        let result = cx.logs.replica(cx.node).map_or(Ok(()), |log| {
            writer.check_snapshotting(process, files, log, cx.coverage)
        });
        result.and(writer.check_retention(process, files))
    }
}

impl SnapshotsContinue {
    /// A copy for a check between two periods, which must not count as one. It finds only that too many bytes lack a snapshot.
    pub(crate) fn without_elapsed_time(&self) -> Self {
        let mut copy = self.clone();
        for writer in copy.0.values_mut() {
            writer.pending_deletion = None;
            if let Some((_, _, periods)) = &mut writer.since_snapshot {
                *periods = 0;
            }
        }
        copy
    }
}

impl WriterState {
    fn check_snapshotting(
        &mut self,
        process: Process<'_>,
        files: LogFiles,
        log: &ReplicaLog,
        coverage: &mut Coverage,
    ) -> Result<(), Breach> {
        let Some(loader) = process.loader().filter(|loader| !loader.is_catching_up) else {
            return Ok(());
        };
        // After a fault of its loader, a broker writes no snapshot by design (`metadataLoaderFaultHandler` in `core/…/SharedServer.scala`).
        let has_failed = !loader.is_complete && !process.has_controller();
        if coverage.excuse_if(has_failed, Skip::FailedLoader) {
            return Ok(());
        }
        coverage.mark();
        let (loader_offset, latest) = (loader.offset, files.latest_snapshot);
        let previous_offset = std::mem::replace(&mut self.previous_offset, loader_offset);
        let progress = self.since_snapshot.filter(|(id, ..)| *id == latest);
        let (_, start_offset, periods) = progress.unwrap_or((latest, loader_offset, 0));
        if progress.is_none() {
            self.counted = (start_offset, 0);
        }
        self.since_snapshot = Some((latest, start_offset, periods + 1));
        let settings = process.log_config();
        let max_bytes = settings.max_record_bytes_between_snapshots.unsigned_abs();
        let max_ms = settings.max_snapshot_interval_ms.unsigned_abs();
        let millis = periods * PERIOD.as_millis();
        let is_past_interval = max_ms > 0 && millis > 2 * max_ms;
        let is_snapshot_pending = process.next_at(Thread::Snapshots) != Time::MAX;
        if is_snapshot_pending || (!is_past_interval && files.bytes <= 2 * max_bytes) {
            return Ok(());
        }
        let (counted_offset, counted_bytes) = self.counted;
        let batch_at = |offset| log.batch_at(offset).map(|stored| &stored.batch);
        let mut new_batches = std::iter::successors(batch_at(loader_offset), |batch| {
            batch_at(batch.base_offset() - 1)
        })
        .take_while(|batch| batch.base_offset() > counted_offset)
        .filter(|batch| batch.last_offset() <= loader_offset && !batch.is_control())
        .peekable();
        let last_offset = new_batches.peek().map(|batch| batch.last_offset());
        // Only a new record triggers a snapshot.
        let has_new_records = last_offset > Some(previous_offset);
        let bytes = counted_bytes + new_batches.map(|batch| batch.size() as u64).sum::<u64>();
        self.counted = (last_offset.unwrap_or(counted_offset), bytes);
        if bytes > 2 * max_bytes || (is_past_interval && has_new_records) {
            return Err(Breach::SnapshotOverdue { bytes, millis });
        }
        Ok(())
    }

    fn check_retention(&mut self, process: Process<'_>, files: LogFiles) -> Result<(), Breach> {
        let retention = u64::try_from(process.log_config().max_retention_bytes);
        let is_due = retention.is_ok_and(|max| files.bytes > max)
            && files.earliest_snapshot != files.latest_snapshot
            && process.high_watermark().is_some();
        let previous = self.pending_deletion;
        self.pending_deletion = files.earliest_snapshot.filter(|_| is_due).map(|id| {
            let unchanged_entry = previous.filter(|(old, _)| *old == id);
            (id, unchanged_entry.map_or(0, |(_, periods)| periods + 1))
        });
        match self.pending_deletion {
            Some((id, MAX_DELETION_PERIODS)) => Err(Breach::CleaningOverdue { end: id.offset }),
            _ => Ok(()),
        }
    }
}
