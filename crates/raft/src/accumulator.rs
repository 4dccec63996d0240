use std::collections::VecDeque;

use listener::AppendError;
use raft_log::batch::{BATCH_OVERHEAD, Batch, BatchBuilder, MAX_BATCH_SIZE_BYTES};
use records::EncodeError;
use records::control::ControlRecord;
use records::metadata::{RECORD_BUFFER_CAPACITY, VersionedRecord};
use releases::raft::BatchDrain;

use crate::buffer_pool::{BufferId, BufferPool};
use crate::{SharedBatches, control_batch};

/// Maximum number of completed batches that may wait to be drained, under `BatchDrain::WhenComplete`.
const MAX_NUMBER_OF_BATCHES: usize = 10;

/// The batches that the leader of an epoch has yet to write to the log: one open batch, and the completed ones.
///
/// All records of one append go into the same batch. If they do not fit into the open batch, it is completed and a
/// new one begins. A control batch always completes the open batch. The linger time begins with the first append.
/// Appended records stay in the accumulator until the caller allows them to be drained.
///
/// Source: `4.4:raft/…/internals/BatchAccumulator.java`.
#[derive(Clone, Debug)]
pub(crate) struct Accumulator {
    epoch: i32,
    linger_ms: i64,
    shared_batches: SharedBatches,
    drain_rule: BatchDrain,
    next_offset: i64,
    current: Option<OpenBatch>,
    completed: VecDeque<CompletedBatch>,
    /// Batches with a record at or after this offset cannot be drained yet; `i64::MAX` if no batch is held back.
    drain_offset: i64,
    linger_deadline_ms: Option<i64>,
    drain_state: DrainState,
}

#[derive(Clone, Debug)]
struct OpenBatch {
    builder: BatchBuilder,
    buffer: BufferId,
}

/// Whether the next drain must complete the open batch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum DrainState {
    CompletesOpenBatch,
    /// Appending a control batch already completed it. Records appended since then wait for their own linger time.
    AlreadyCompleted,
}

/// A batch that is ready to be appended to the log.
#[derive(Clone, Debug)]
pub(crate) struct CompletedBatch {
    pub(crate) batch: Batch,
    pub(crate) origin: BatchOrigin,
    /// Released once the batch is in the log.
    pub(crate) buffer: BufferId,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum BatchOrigin {
    /// The state machine (a raft listener), such as the controller. After the commit, the listener receives the batch from memory.
    Listener,
    /// Control records that raft itself writes.
    Control,
}

impl CompletedBatch {
    fn is_drainable(&self, drain_offset: i64) -> bool {
        self.batch.last_offset() < drain_offset
    }
}

impl Accumulator {
    pub(crate) fn new(
        epoch: i32,
        base_offset: i64,
        linger_ms: i32,
        shared_batches: SharedBatches,
        drain_rule: BatchDrain,
    ) -> Self {
        Accumulator {
            epoch,
            linger_ms: i64::from(linger_ms),
            shared_batches,
            drain_rule,
            next_offset: base_offset,
            current: None,
            completed: VecDeque::new(),
            drain_offset: i64::MAX,
            linger_deadline_ms: None,
            drain_state: DrainState::CompletesOpenBatch,
        }
    }

    pub(crate) fn next_offset(&self) -> i64 {
        self.next_offset
    }

    /// Adds the records of one append to the open batch. They cannot be drained before [`Accumulator::allow_drain`].
    /// Returns the offset of the last record.
    pub(crate) fn append(
        &mut self,
        now_ms: i64,
        epoch: i32,
        records: &[VersionedRecord],
        buffers: &mut BufferPool,
    ) -> Result<i64, AppendError> {
        if epoch < self.epoch {
            return Err(AppendError::NotLeader { epoch });
        }
        if epoch > self.epoch {
            return Err(AppendError::FutureEpoch {
                epoch,
                current: self.epoch,
            });
        }
        if self.drain_rule == BatchDrain::WhenComplete
            && self.completed.len() >= MAX_NUMBER_OF_BATCHES
        {
            return Err(AppendError::TooManyBatches {
                waiting: self.completed.len(),
            });
        }
        if self.shared_batches == SharedBatches::Never {
            self.complete_current(buffers);
        }
        self.ensure_open(now_ms, buffers);
        let values = encode(records)?;
        self.ensure_capacity(now_ms, &values, buffers)?;
        if self.drain_offset == i64::MAX {
            self.drain_offset = self.next_offset;
        }
        let open = self
            .current
            .as_mut()
            .expect("ensure_capacity leaves an open batch");
        for value in &values {
            open.builder.append_value(value);
        }
        if self.linger_deadline_ms.is_none() {
            self.linger_deadline_ms = Some(now_ms.saturating_add(self.linger_ms));
        }
        self.next_offset += values.len() as i64;
        Ok(self.next_offset - 1)
    }

    fn ensure_open(&mut self, now_ms: i64, buffers: &mut BufferPool) {
        let (next_offset, epoch) = (self.next_offset, self.epoch);
        self.current.get_or_insert_with(|| OpenBatch {
            builder: BatchBuilder::data(next_offset, epoch, now_ms),
            buffer: buffers.take(),
        });
    }

    /// Starts a new batch if `values` do not fit into the open one. Fails if they exceed the maximum batch size.
    fn ensure_capacity(
        &mut self,
        now_ms: i64,
        values: &[Vec<u8>],
        buffers: &mut BufferPool,
    ) -> Result<(), AppendError> {
        let size_from_index = |first_index: i32| -> usize {
            let indexed = (first_index..).zip(values);
            indexed
                .map(|(index, value)| BatchBuilder::record_size(index, value.len()))
                .sum()
        };
        let open = self.current.as_ref().map(|open| &open.builder);
        let Some((used, bytes)) = open.map(|open| (open.size(), size_from_index(open.count())))
        else {
            return Ok(());
        };
        if MAX_BATCH_SIZE_BYTES.saturating_sub(used) >= bytes {
            return Ok(());
        }
        if BATCH_OVERHEAD + bytes > MAX_BATCH_SIZE_BYTES {
            return Err(AppendError::BatchTooLarge {
                bytes: (BATCH_OVERHEAD + bytes) as u64,
                max_bytes: MAX_BATCH_SIZE_BYTES as u64,
            });
        }
        self.complete_current(buffers);
        self.ensure_open(now_ms, buffers);
        Ok(())
    }

    fn complete_current(&mut self, buffers: &mut BufferPool) {
        if let Some(open) = self.current.take_if(|open| open.builder.count() > 0) {
            let (batch, buffer) = (open.builder.finish(), open.buffer);
            buffers.record_batch_size(buffer, &batch);
            let origin = BatchOrigin::Listener;
            self.completed.push_back(CompletedBatch {
                batch,
                origin,
                buffer,
            });
        }
    }

    pub(crate) fn allow_drain(&mut self) {
        self.drain_offset = i64::MAX;
    }

    /// Completes the open batch and adds a control batch with `records`. Returns the offset of the last record.
    pub(crate) fn append_control(
        &mut self,
        now_ms: i64,
        buffers: &mut BufferPool,
        records: &[ControlRecord],
    ) -> i64 {
        let buffer = buffers.take();
        self.complete_current_and_stop_linger(buffers);
        self.drain_state = DrainState::AlreadyCompleted;
        let batch = control_batch::build(self.next_offset, self.epoch, now_ms, records);
        self.next_offset = batch.last_offset() + 1;
        buffers.record_batch_size(buffer, &batch);
        let origin = BatchOrigin::Control;
        self.completed.push_back(CompletedBatch {
            batch,
            origin,
            buffer,
        });
        self.next_offset - 1
    }

    fn complete_current_and_stop_linger(&mut self, buffers: &mut BufferPool) {
        self.complete_current(buffers);
        self.linger_deadline_ms = None;
    }

    /// Milliseconds until a batch can be drained; `i64::MAX` if there is nothing to drain.
    pub(crate) fn time_until_drain_ms(&self, now_ms: i64) -> i64 {
        let first_completed = self.completed.front();
        let is_due = match self.drain_rule {
            BatchDrain::AfterLinger => self.drain_state == DrainState::AlreadyCompleted,
            BatchDrain::WhenComplete => {
                first_completed.is_some_and(|batch| batch.is_drainable(self.drain_offset))
            }
        };
        if is_due {
            return 0;
        }
        self.linger_deadline_ms
            .map_or(i64::MAX, |deadline| (deadline - now_ms).max(0))
    }

    pub(crate) fn needs_drain(&self, now_ms: i64) -> bool {
        self.time_until_drain_ms(now_ms) == 0
    }

    /// Completes the open batch, unless a control batch was added since the last drain, and returns all batches that can be drained.
    pub(crate) fn drain(&mut self, buffers: &mut BufferPool) -> Vec<CompletedBatch> {
        match std::mem::replace(&mut self.drain_state, DrainState::CompletesOpenBatch) {
            DrainState::CompletesOpenBatch => self.complete_current_and_stop_linger(buffers),
            DrainState::AlreadyCompleted => {}
        }
        let is_drainable = |batch: &mut CompletedBatch| batch.is_drainable(self.drain_offset);
        std::iter::from_fn(|| self.completed.pop_front_if(is_drainable)).collect()
    }

    /// Closes the accumulator at the end of the epoch. Batches that were not written to the log are lost.
    pub(crate) fn close(&mut self, buffers: &mut BufferPool) {
        self.allow_drain();
        for batch in self.drain(buffers) {
            buffers.release(batch.buffer);
        }
    }

    /// Whether the linger timer is stopped, which is how Kafka defines an empty accumulator. Completed batches may still wait.
    pub(crate) fn is_empty(&self) -> bool {
        self.linger_deadline_ms.is_none()
    }
}

fn to_append_error(index: usize, error: &EncodeError) -> AppendError {
    let reason = error.to_string();
    match error {
        EncodeError::StringTooLong { .. } | EncodeError::TooLong { .. } => {
            AppendError::TooLong { index, reason }
        }
        _ => AppendError::Unwritable { index, reason },
    }
}

fn encode(records: &[VersionedRecord]) -> Result<Vec<Vec<u8>>, AppendError> {
    let mut values = Vec::with_capacity(records.len());
    for (index, record) in records.iter().enumerate() {
        let mut value = Vec::with_capacity(RECORD_BUFFER_CAPACITY);
        record
            .encode(&mut value)
            .map_err(|error| to_append_error(index, &error))?;
        values.push(value);
    }
    Ok(values)
}
