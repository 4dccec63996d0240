//! [`CheckpointWriter`]: builds the batches of a checkpoint (snapshot).

use records::control::{
    ControlRecord, KRaftVersionRecord, SnapshotFooterRecord, SnapshotHeaderRecord, VotersRecord,
};
use records::metadata::{RECORD_BUFFER_CAPACITY, VersionedRecord};
use records::{EncodeError, OffsetAndEpoch};

use crate::batch::{BATCH_OVERHEAD, Batch, BatchBuilder, MAX_BATCH_SIZE_BYTES};

/// The `KRaftVersionRecord` and `VotersRecord` control records of a checkpoint.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum KRaftRecords {
    /// No records: kraft.version is 0, or the file is a `bootstrap.checkpoint`.
    Absent,
    /// From kraft.version 1 on: the version, and the voters if they are known.
    Present {
        version: KRaftVersionRecord,
        voters: Option<VotersRecord>,
    },
}

/// Why records cannot be appended.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
pub enum WriteError {
    #[error(transparent)]
    Encode(#[from] EncodeError),
    /// Records that are appended together must fit into one batch.
    #[error(
        "the records take {size} bytes, more than the {MAX_BATCH_SIZE_BYTES} bytes that a batch may have"
    )]
    TooLarge {
        /// Size of a batch with only these records, in bytes.
        size: usize,
    },
}

/// An operation on the pool of batch buffers. A batch is identified by its sequence number in the checkpoint.
///
/// Kafka's snapshot writer shares this pool with the leader's accumulator, so the raft client replays these operations on its pool.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum BufferStep {
    /// A buffer is allocated for the batch.
    Taken(usize),
    /// The batch with the sequence number `batch` is complete, and has a size of `bytes`.
    Built { batch: usize, bytes: usize },
    /// The batch was written, so its buffer is free.
    Released(usize),
}

#[derive(Clone, Debug)]
struct OpenBatch {
    number: usize,
    builder: BatchBuilder,
}

/// Builds the batches of a checkpoint like Kafka's `RecordsSnapshotWriter`: one control batch, data batches of up to 8
/// MiB, and one control batch with the footer. Each method returns the batches that the caller must write now.
#[derive(Clone, Debug)]
pub struct CheckpointWriter {
    epoch: i32,
    next_offset: i64,
    current: Option<OpenBatch>,
    /// The batches that are ready to be written, with their numbers.
    completed: Vec<(usize, Batch)>,
    batch_count: usize,
    buffer_steps: Vec<BufferStep>,
}

impl CheckpointWriter {
    /// Begins the checkpoint `id`. `last_contained_log_timestamp` is the append time of the last record that the
    /// checkpoint covers. `now_ms` is the timestamp of the batch with the header.
    pub fn new(
        id: OffsetAndEpoch,
        last_contained_log_timestamp: i64,
        kraft_records: KRaftRecords,
        now_ms: i64,
    ) -> Result<CheckpointWriter, EncodeError> {
        let header = SnapshotHeaderRecord {
            last_contained_log_timestamp,
            ..Default::default()
        };
        let mut first_records = vec![ControlRecord::from(header)];
        if let KRaftRecords::Present { version, voters } = kraft_records {
            first_records.push(version.into());
            first_records.extend(voters.map(ControlRecord::from));
        }
        let (epoch, next_offset) = (id.epoch, 0);
        let mut writer = CheckpointWriter {
            epoch,
            next_offset,
            current: None,
            completed: Vec::new(),
            batch_count: 0,
            buffer_steps: Vec::new(),
        };
        writer.push_control(&first_records, now_ms)?;
        Ok(writer)
    }

    /// Completes the open batch and adds a control batch. As in Kafka, the control batch's buffer is allocated first.
    fn push_control(&mut self, records: &[ControlRecord], now_ms: i64) -> Result<(), EncodeError> {
        let number = self.allocate_buffer();
        self.complete_current();
        let mut builder = BatchBuilder::control(self.next_offset, self.epoch, now_ms);
        for record in records {
            builder.append_control(record)?;
        }
        self.next_offset = builder.next_offset();
        self.complete(OpenBatch { number, builder });
        Ok(())
    }

    fn allocate_buffer(&mut self) -> usize {
        let number = self.batch_count;
        self.batch_count += 1;
        self.buffer_steps.push(BufferStep::Taken(number));
        number
    }

    fn complete_current(&mut self) {
        let open = self.current.take();
        if let Some(open) = open.filter(|open| open.builder.count() > 0) {
            self.complete(open);
        }
    }

    fn complete(&mut self, open: OpenBatch) {
        let (batch, bytes) = (open.number, open.builder.size());
        self.buffer_steps.push(BufferStep::Built { batch, bytes });
        self.completed.push((batch, open.builder.finish()));
    }

    fn begin_batch(&mut self, now_ms: i64) {
        self.current = Some(OpenBatch {
            number: self.allocate_buffer(),
            builder: BatchBuilder::data(self.next_offset, self.epoch, now_ms),
        });
    }

    fn take_completed(&mut self) -> Vec<Batch> {
        let completed = std::mem::take(&mut self.completed);
        let numbers = completed.iter().map(|(number, _)| *number);
        self.buffer_steps.extend(numbers.map(BufferStep::Released));
        completed.into_iter().map(|(_, batch)| batch).collect()
    }

    /// The buffer operations since the last call.
    pub(super) fn take_buffer_steps(&mut self) -> Vec<BufferStep> {
        std::mem::take(&mut self.buffer_steps)
    }

    /// Appends records that must be in the same batch. If they begin a new batch, `now_ms` is its timestamp.
    ///
    /// If the records do not fit into the open batch, that batch ends, and a new batch begins with them. Kafka then
    /// drains its accumulator, which completes the new batch too (4.4:raft/…/internals/BatchAccumulator.java, `drain`).
    pub fn append(
        &mut self,
        records: &[VersionedRecord],
        now_ms: i64,
    ) -> Result<Vec<Batch>, WriteError> {
        if self.current.is_none() {
            self.begin_batch(now_ms);
        }
        let mut encoded = Vec::with_capacity(records.len() * RECORD_BUFFER_CAPACITY);
        let mut values = Vec::with_capacity(records.len());
        for record in records {
            let start = encoded.len();
            record.encode(&mut encoded)?;
            values.push(start..encoded.len());
        }
        // The size of a record depends on its index in the batch, which is stored as a varint.
        let size_from_index = |first: i32| -> usize {
            let indexed = (first..).zip(&values);
            indexed
                .map(|(index, value)| BatchBuilder::record_size(index, value.len()))
                .sum()
        };
        let was_drained = self.completed.is_empty();
        let has_room = self
            .current
            .as_ref()
            .is_some_and(|OpenBatch { builder, .. }| {
                builder.size() + size_from_index(builder.count()) <= MAX_BATCH_SIZE_BYTES
            });
        if !has_room {
            let size = BATCH_OVERHEAD + size_from_index(0);
            if size > MAX_BATCH_SIZE_BYTES {
                return Err(WriteError::TooLarge { size });
            }
            self.complete_current();
            self.begin_batch(now_ms);
        }
        if let Some(OpenBatch { builder, .. }) = &mut self.current {
            for value in values {
                builder.append_value(&encoded[value]);
            }
            self.next_offset = builder.next_offset();
        }
        // If this call completed the previous batch, the new batch is completed and returned with it.
        if was_drained && !self.completed.is_empty() {
            self.complete_current();
        }
        Ok(self.take_completed())
    }

    /// Ends the checkpoint with the footer. `now_ms` is the timestamp of the last batch.
    pub fn finish(mut self, now_ms: i64) -> Result<Vec<Batch>, EncodeError> {
        self.append_footer(now_ms)
    }

    pub(super) fn append_footer(&mut self, now_ms: i64) -> Result<Vec<Batch>, EncodeError> {
        self.push_control(&[SnapshotFooterRecord::default().into()], now_ms)?;
        Ok(self.take_completed())
    }
}
