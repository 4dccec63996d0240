//! A fake Raft client with an in-memory log, and builders for what it delivers. The tests of `quorum-controller` include this file too.
#![allow(dead_code, reason = "each crate uses a part")]

use determinism::Time;
use image::feature_record;
use listener::{
    AppendError, CommitSource, CommittedBatches, Event, LeaderAndEpoch, ListenerId, RaftClient,
    ResignError, SnapshotReader, UpgradeError, UpgradeMode,
};
use raft_log::batch::{Batch, BatchBuilder};
use raft_log::checkpoint::{CheckpointWriter, KRaftRecords, snapshot_file_name};
use records::control::LeaderChangeMessage;
use records::metadata::{
    AbortTransactionRecord, BeginTransactionRecord, EndTransactionRecord, NoOpRecord,
    VersionedRecord,
};
use records::{NodeId, OffsetAndEpoch};

pub(crate) const NODE: NodeId = NodeId(1);

/// A raft client that stores all appends. The test controls leadership and commits.
#[derive(Clone, Debug)]
pub(crate) struct FakeRaft {
    pub leader_and_epoch: LeaderAndEpoch,
    pub log: Vec<Batch>,
    prepared: Option<Batch>,
    /// Number of batches that were committed and passed to the controller.
    pub delivered_count: usize,
    /// The epoch of each `resign` call.
    pub resigned_epochs: Vec<i32>,
    /// The `next_offset` of each `close_reader` call.
    pub reader_close_offsets: Vec<i64>,
    /// The next append fails with this error.
    pub next_append_error: Option<AppendError>,
    pub kraft_version: i16,
    pub high_watermark: Option<i64>,
}

impl FakeRaft {
    pub(crate) fn new() -> Self {
        FakeRaft {
            leader_and_epoch: LeaderAndEpoch::UNKNOWN,
            log: Vec::new(),
            prepared: None,
            delivered_count: 0,
            resigned_epochs: Vec::new(),
            reader_close_offsets: Vec::new(),
            next_append_error: None,
            kraft_version: 0,
            high_watermark: None,
        }
    }

    /// Becomes the leader, and appends the first control batch of the epoch.
    pub(crate) fn become_leader(&mut self, epoch: i32) {
        self.leader_and_epoch = LeaderAndEpoch::new(Some(NODE), epoch);
        self.log.push(control_batch(self.log_end_offset(), epoch));
    }

    /// Appends a batch of another leader.
    pub(crate) fn replicate(&mut self, epoch: i32, records: &[VersionedRecord]) {
        let batch = data_batch(self.log_end_offset(), epoch, records);
        self.log.push(batch);
    }

    /// Truncates the uncommitted batches, like a follower with a diverging log.
    pub(crate) fn truncate(&mut self) {
        self.log.truncate(self.delivered_count);
    }

    /// Commits the next `count` batches, and returns their event; `None` if no batch is left.
    pub(crate) fn commit(&mut self, count: usize) -> Option<Event> {
        let from = self.delivered_count;
        let to = self.log.len().min(from.saturating_add(count));
        self.delivered_count = to;
        (from < to).then(|| commit(self.log[from..to].to_vec()))
    }

    /// All metadata records of the log.
    pub(crate) fn records(&self) -> Vec<VersionedRecord> {
        records_of(&self.log)
    }

    pub(crate) fn record_names(&self) -> Vec<&'static str> {
        self.records()
            .iter()
            .map(|entry| entry.record.name())
            .collect()
    }
}

pub(crate) fn records_of(batches: &[Batch]) -> Vec<VersionedRecord> {
    let batches = batches.iter().filter(|batch| !batch.is_control());
    batches
        .flat_map(|batch| batch.data_records().unwrap())
        .collect()
}

pub(crate) fn data_batch(base_offset: i64, epoch: i32, records: &[VersionedRecord]) -> Batch {
    let mut builder = BatchBuilder::data(base_offset, epoch, 1000 + base_offset);
    for record in records {
        builder.append_data(record).unwrap();
    }
    builder.finish()
}

impl RaftClient for FakeRaft {
    fn node_id(&self) -> NodeId {
        NODE
    }
    fn leader_and_epoch(&self) -> LeaderAndEpoch {
        self.leader_and_epoch
    }
    fn prepare_append(
        &mut self,
        _now: Time,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<i64, AppendError> {
        if let Some(error) = self.next_append_error.take() {
            return Err(error);
        }
        if self.leader_and_epoch != LeaderAndEpoch::new(Some(NODE), epoch) {
            return Err(AppendError::NotLeader { epoch });
        }
        if records.is_empty() {
            return Err(AppendError::NoRecords);
        }
        let batch = data_batch(self.log_end_offset(), epoch, records);
        let last_offset = batch.last_offset();
        self.prepared = Some(batch);
        Ok(last_offset)
    }
    fn schedule_prepared_append(&mut self, _now: Time) -> Result<(), AppendError> {
        self.log.extend(self.prepared.take());
        Ok(())
    }
    fn resign(&mut self, epoch: i32) -> Result<(), ResignError> {
        self.resigned_epochs.push(epoch);
        Ok(())
    }
    fn log_end_offset(&self) -> i64 {
        self.log.last().map_or(0, |batch| batch.last_offset() + 1)
    }
    fn high_watermark(&self) -> Option<i64> {
        self.high_watermark
    }
    fn latest_snapshot_id(&self) -> Option<OffsetAndEpoch> {
        None
    }
    fn kraft_version(&self) -> i16 {
        self.kraft_version
    }
    fn upgrade_kraft_version(
        &mut self,
        _now: Time,
        _epoch: i32,
        version: i16,
        mode: UpgradeMode,
    ) -> Result<(), UpgradeError> {
        if mode == UpgradeMode::Apply {
            self.kraft_version = version;
        }
        Ok(())
    }
    fn voter_ids(&self) -> Vec<NodeId> {
        vec![NODE]
    }
    fn close_reader(&mut self, _listener: ListenerId, next_offset: i64) {
        self.reader_close_offsets.push(next_offset);
    }
}

/// A record that sets metadata.version to `level`.
pub(crate) fn version(level: i16) -> VersionedRecord {
    feature_record("metadata.version", level)
}

pub(crate) fn begin() -> VersionedRecord {
    VersionedRecord::new(0, BeginTransactionRecord::default())
}

pub(crate) fn end() -> VersionedRecord {
    VersionedRecord::new(0, EndTransactionRecord::default())
}

pub(crate) fn abort() -> VersionedRecord {
    VersionedRecord::new(0, AbortTransactionRecord::default())
}

pub(crate) fn no_op() -> VersionedRecord {
    VersionedRecord::new(0, NoOpRecord::default())
}

pub(crate) fn control_batch(base_offset: i64, epoch: i32) -> Batch {
    let mut builder = BatchBuilder::control(base_offset, epoch, 1000);
    builder
        .append_control(&LeaderChangeMessage::default().into())
        .unwrap();
    builder.finish()
}

pub(crate) fn commit(batches: Vec<Batch>) -> Event {
    Event::Commit(CommittedBatches {
        base_offset: batches[0].base_offset(),
        batches,
        source: CommitSource::Log,
    })
}

/// A snapshot (checkpoint file) with these metadata records.
pub(crate) fn snapshot(id: OffsetAndEpoch, records: &[VersionedRecord]) -> SnapshotReader {
    let mut writer = CheckpointWriter::new(id, 77, KRaftRecords::Absent, 5).unwrap();
    let mut batches = Vec::new();
    if !records.is_empty() {
        batches = writer.append(records, 5).unwrap();
    }
    batches.extend(writer.finish(5).unwrap());
    SnapshotReader {
        snapshot_id: id,
        file: snapshot_file_name(id).into(),
        bytes: batches.iter().flat_map(Batch::bytes).copied().collect(),
    }
}
