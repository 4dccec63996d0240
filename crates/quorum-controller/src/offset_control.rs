//! Tracks the controller's committed and stable offsets, and the states to which the controller can revert
//! (`4.4:metadata/…/controller/OffsetControlManager.java`).

use records::OffsetAndEpoch;
use releases::controller::{CheckpointState, TransactionAfterLeadership};

use crate::timeline::{Revert, Timeline, TimelineError};

/// An invalid offset operation, which indicates a bug in the caller or a corrupt log.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum OffsetError {
    #[error("the offsets are active already")]
    AlreadyActive,
    /// The controller was deactivated without being active.
    #[error("the offsets are not active")]
    NotActive,
    #[error("the next write offset {0} is negative")]
    NegativeNextWriteOffset(i64),
    #[error("snapshot {new} begins while {current} is being read")]
    NestedSnapshot {
        new: OffsetAndEpoch,
        /// Id of the snapshot that is being loaded.
        current: OffsetAndEpoch,
    },
    /// A snapshot load was ended, but none was in progress.
    #[error("no snapshot is being read")]
    NoSnapshot,
    /// A snapshot contains a transaction record.
    #[error("a {0} cannot stand in a snapshot")]
    TransactionInSnapshot(&'static str),
    #[error("a transaction begins at {offset} while the one at {open} is open")]
    NestedTransaction {
        offset: i64,
        /// Start offset of the open transaction.
        open: i64,
    },
    /// A record ends or aborts a transaction, but there is no open transaction.
    #[error("a {record} at offset {offset} without an open transaction")]
    NoOpenTransaction { record: &'static str, offset: i64 },
    /// An operation on the saved in-memory states failed, such as a revert to an offset that has no saved state.
    #[error(transparent)]
    Timeline(#[from] TimelineError),
}

/// The offsets of one controller, and its state with the earlier versions that a revert may need.
///
/// The start offset of the open transaction is tracked outside the state `S`, so reverting `S` does not restore it.
#[derive(Clone, Debug)]
pub struct OffsetControl<S> {
    timeline: Timeline<S>,
    /// Which begin, end and abort markers decide if a transaction is open: committed ones (`AsCommitted`), or all (`AsWritten`).
    failover_rule: TransactionAfterLeadership,
    loading_snapshot: Option<OffsetAndEpoch>,
    last_committed_offset: i64,
    last_committed_epoch: i32,
    last_stable_offset: i64,
    transaction_start_offset: Option<i64>,
    /// For each transaction marker: its offset, and the start offset of the transaction that is open after the marker.
    /// Of the committed markers, only the latest is kept.
    markers: Vec<(i64, Option<i64>)>,
    next_write_offset: Option<i64>,
}

impl<S: Revert> OffsetControl<S> {
    /// Creates a standby that has replayed nothing. `failover_rule` selects which transaction markers count after a failover.
    pub fn new(initial: S, failover_rule: TransactionAfterLeadership) -> Self {
        OffsetControl {
            timeline: Timeline::new(initial),
            failover_rule,
            loading_snapshot: None,
            last_committed_offset: -1,
            last_committed_epoch: -1,
            last_stable_offset: -1,
            transaction_start_offset: None,
            markers: Vec::new(),
            next_write_offset: None,
        }
    }

    pub fn state(&self) -> &S {
        self.timeline.current()
    }

    pub fn state_mut(&mut self) -> &mut S {
        self.timeline.current_mut()
    }

    pub fn timeline(&self) -> &Timeline<S> {
        &self.timeline
    }

    /// Offset of the last committed data record; −1 if there is none.
    pub fn last_committed_offset(&self) -> i64 {
        self.last_committed_offset
    }

    /// Epoch of the last committed data record; −1 if there is none.
    pub fn last_committed_epoch(&self) -> i32 {
        self.last_committed_epoch
    }

    /// The offset up to which the state is safe to read: committed, and not inside an open transaction.
    pub fn last_stable_offset(&self) -> i64 {
        self.last_stable_offset
    }

    pub fn transaction_start_offset(&self) -> Option<i64> {
        self.transaction_start_offset
    }

    /// The offset at which the active controller writes next; `None` on a standby.
    pub fn next_write_offset(&self) -> Option<i64> {
        self.next_write_offset
    }

    /// Switches to active mode, and saves a state to which the controller can revert.
    pub fn activate(&mut self, next_write_offset: i64) -> Result<(), OffsetError> {
        if self.next_write_offset.is_some() {
            return Err(OffsetError::AlreadyActive);
        }
        if next_write_offset < 0 {
            return Err(OffsetError::NegativeNextWriteOffset(next_write_offset));
        }
        self.timeline.create_snapshot(self.revert_offset())?;
        self.next_write_offset = Some(next_write_offset);
        Ok(())
    }

    /// Switches to standby mode, and reverts to the state that a standby controller would have.
    pub fn deactivate(&mut self) -> Result<(), OffsetError> {
        if self.next_write_offset.take().is_none() {
            return Err(OffsetError::NotActive);
        }
        if self.failover_rule == TransactionAfterLeadership::AsCommitted {
            self.transaction_start_offset = self.open_transaction_at_committed_offset();
            let committed = self.last_committed_offset;
            self.markers.retain(|(offset, _)| *offset <= committed);
        }
        let mut offset = self.revert_offset();
        // Aborting a transaction drops the saved states inside that transaction. Reverting to the stable offset instead is safe,
        // because the next active controller aborts the transaction too.
        if self.timeline.state_at(offset).is_none() {
            offset = self.last_stable_offset;
        }
        Ok(self.timeline.revert_to(offset)?)
    }

    /// Start offset of the transaction that is open after the last committed record.
    fn open_transaction_at_committed_offset(&self) -> Option<i64> {
        let first = self.markers.first();
        let (_, open) = first.filter(|(offset, _)| *offset <= self.last_committed_offset)?;
        *open
    }

    /// The offset to which the state reverts when the leadership is lost.
    fn revert_offset(&self) -> i64 {
        match self.failover_rule {
            TransactionAfterLeadership::AsCommitted => {
                self.last_stable_offset.max(self.last_committed_offset)
            }
            TransactionAfterLeadership::AsWritten => self.last_stable_offset,
        }
    }

    /// Advances the committed and stable offsets after the commit of a data batch.
    pub fn handle_commit_batch(&mut self, last_offset: i64, epoch: i32) -> Result<(), OffsetError> {
        self.last_committed_offset = last_offset;
        self.last_committed_epoch = epoch;
        let committed_count = self
            .markers
            .partition_point(|(offset, _)| *offset <= last_offset);
        self.markers.drain(..committed_count.saturating_sub(1));
        let open_start = match self.failover_rule {
            TransactionAfterLeadership::AsCommitted => self.open_transaction_at_committed_offset(),
            TransactionAfterLeadership::AsWritten => self.transaction_start_offset,
        };
        let stable_offset = match open_start {
            None => last_offset,
            Some(start) => last_offset.min(start - 1),
        };
        if self.last_stable_offset < stable_offset {
            self.last_stable_offset = stable_offset;
            self.timeline.delete_below(stable_offset);
            if self.next_write_offset.is_none() {
                self.timeline.create_snapshot(stable_offset)?;
            }
        }
        Ok(())
    }

    /// Advances the next write offset and saves the state, after the active controller has appended records.
    pub fn handle_schedule_append(&mut self, last_offset: i64) -> Result<(), OffsetError> {
        self.next_write_offset = Some(last_offset + 1);
        Ok(self.timeline.create_snapshot(last_offset)?)
    }

    /// Begins to load a snapshot, which replaces the whole state.
    pub fn begin_load_snapshot(&mut self, id: OffsetAndEpoch) -> Result<(), OffsetError> {
        if let Some(current) = self.loading_snapshot {
            return Err(OffsetError::NestedSnapshot { new: id, current });
        }
        self.loading_snapshot = Some(id);
        self.timeline.reset();
        self.last_committed_offset = -1;
        self.last_committed_epoch = -1;
        self.last_stable_offset = -1;
        self.transaction_start_offset = None;
        self.markers.clear();
        self.next_write_offset = None;
        Ok(())
    }

    /// Completes loading a snapshot. `rule` selects the offset that becomes committed and stable: that of the snapshot's last
    /// record, or, as in Kafka, its *exclusive* end offset.
    pub fn end_load_snapshot(&mut self, rule: CheckpointState) -> Result<(), OffsetError> {
        let id = self
            .loading_snapshot
            .take()
            .ok_or(OffsetError::NoSnapshot)?;
        let last_offset = match rule {
            CheckpointState::AtLastRecord => id.offset - 1,
            CheckpointState::AtNextRecord => id.offset,
        };
        self.timeline.create_snapshot(last_offset)?;
        self.last_committed_offset = last_offset;
        self.last_committed_epoch = id.epoch;
        self.last_stable_offset = last_offset;
        self.transaction_start_offset = None;
        self.next_write_offset = None;
        Ok(())
    }

    /// Begins a transaction, and saves the state before it.
    pub fn begin_transaction(&mut self, offset: i64) -> Result<(), OffsetError> {
        if self.loading_snapshot.is_some() {
            return Err(OffsetError::TransactionInSnapshot("BeginTransactionRecord"));
        }
        if let Some(open) = self.transaction_start_offset {
            return Err(OffsetError::NestedTransaction { offset, open });
        }
        self.timeline.create_snapshot(offset - 1)?;
        self.transaction_start_offset = Some(offset);
        self.markers.push((offset, Some(offset)));
        Ok(())
    }

    /// Ends the open transaction and keeps its changes.
    pub fn end_transaction(&mut self, offset: i64) -> Result<(), OffsetError> {
        self.close_transaction("EndTransactionRecord", offset)
            .map(|_| ())
    }

    /// Aborts the open transaction, and reverts to the state before it.
    pub fn abort_transaction(&mut self, offset: i64) -> Result<(), OffsetError> {
        let start = self.close_transaction("AbortTransactionRecord", offset)?;
        Ok(self.timeline.revert_to(start - 1)?)
    }

    /// Clears the open transaction and returns its start offset. `record` names the marker for error messages.
    fn close_transaction(&mut self, record: &'static str, offset: i64) -> Result<i64, OffsetError> {
        if self.loading_snapshot.is_some() {
            return Err(OffsetError::TransactionInSnapshot(record));
        }
        let open = self.transaction_start_offset.take();
        self.markers.push((offset, None));
        open.ok_or(OffsetError::NoOpenTransaction { record, offset })
    }
}
