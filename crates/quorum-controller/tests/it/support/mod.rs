//! Test helpers: a fake Raft client with an in-memory log, and an environment that runs a controller on that client.

use std::sync::Arc;

use bytes::{Bytes, BytesMut};
use determinism::Time;
use image::feature_record;
use listener::{
    AppendError, CommittedBatches, Event, LeaderAndEpoch, ListenerId, RaftClient, ResignError,
    SnapshotReader, UpgradeError, UpgradeMode,
};
use quorum_controller::{
    ActivationError, BootstrapMetadata, Controller, ControllerConfig, ControllerRequest, EventKind,
    FatalFault, LegacyBootstrap, RequestId,
};
use raft_log::batch::{Batch, BatchBuilder};
use raft_log::checkpoint::{CheckpointWriter, KRaftRecords, snapshot_file_name};
use records::control::{ControlRecord, LeaderChangeMessage};
use records::metadata::{BeginTransactionRecord, VersionedRecord};
use records::{NodeId, OffsetAndEpoch};
use releases::{Release, Rules};

pub(crate) const NODE: NodeId = NodeId(1);
pub(crate) const BOOTSTRAP_PATH: &str = "data/bootstrap.checkpoint";

/// A raft client that stores all appends. The test controls leadership and commits.
#[derive(Clone, Debug)]
pub(crate) struct FakeRaft {
    pub leader_and_epoch: LeaderAndEpoch,
    pub log: Vec<Batch>,
    prepared: Option<Batch>,
    /// Number of batches that were committed and passed to the controller.
    delivered_count: usize,
    /// The epoch of each `resign` call.
    pub resigned_epochs: Vec<i32>,
    /// The `next_offset` of each `close_reader` call.
    pub reader_close_offsets: Vec<i64>,
    /// The next append fails with this error.
    pub next_append_error: Option<AppendError>,
    pub kraft_version: i16,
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
        }
    }

    /// Becomes the leader, and appends the first control batch of the epoch.
    pub(crate) fn become_leader(&mut self, epoch: i32) {
        self.leader_and_epoch = LeaderAndEpoch::new(Some(NODE), epoch);
        let mut builder = BatchBuilder::control(self.log_end_offset(), epoch, 0);
        builder
            .append_control(&ControlRecord::from(LeaderChangeMessage::default()))
            .unwrap();
        self.log.push(builder.finish());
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
        let batches = self.log[from..to].to_vec();
        let base_offset = batches.first()?.base_offset();
        Some(Event::Commit(CommittedBatches {
            base_offset,
            batches,
            source: listener::CommitSource::Log,
        }))
    }

    /// All metadata records of the log with their offsets.
    pub(crate) fn records(&self) -> Vec<(i64, VersionedRecord)> {
        self.log
            .iter()
            .filter(|batch| !batch.is_control())
            .flat_map(records_of)
            .collect()
    }

    pub(crate) fn record_names(&self) -> Vec<&'static str> {
        self.records()
            .iter()
            .map(|(_, record)| record.record.name())
            .collect()
    }
}

pub(crate) fn records_of(batch: &Batch) -> Vec<(i64, VersionedRecord)> {
    let records = batch.data_records().unwrap();
    (batch.base_offset()..).zip(records).collect()
}

pub(crate) fn data_batch(base_offset: i64, epoch: i32, records: &[VersionedRecord]) -> Batch {
    let mut builder = BatchBuilder::data(base_offset, epoch, 0);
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
        Some(self.log_end_offset())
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

#[derive(Clone, Debug)]
pub(crate) struct TestEnv {
    pub controller: Controller,
    pub raft: FakeRaft,
    pub now: Time,
}

pub(crate) fn config() -> ControllerConfig {
    // Disables the periodic `NoOpRecord`s.
    ControllerConfig {
        max_idle_interval: None,
        ..ControllerConfig::new(NODE, ListenerId(1), vec![NODE])
    }
}

pub(crate) fn legacy_file(records: Vec<VersionedRecord>) -> LegacyBootstrap {
    LegacyBootstrap {
        path: BOOTSTRAP_PATH.to_owned(),
        records,
    }
}

/// A record that sets metadata.version to `level`.
pub(crate) fn version(level: i16) -> VersionedRecord {
    feature_record("metadata.version", level)
}

pub(crate) fn begin_transaction() -> VersionedRecord {
    VersionedRecord::new(0, BeginTransactionRecord::default())
}

pub(crate) fn elr_feature_record() -> VersionedRecord {
    feature_record("eligible.leader.replicas.version", 1)
}

/// The record names of a minimal bootstrap transaction.
pub(crate) const BOOTSTRAP_TXN: [&str; 3] = [
    "BeginTransactionRecord",
    "FeatureLevelRecord",
    "EndTransactionRecord",
];

/// An active controller whose bootstrap at this metadata.version level is committed.
pub(crate) fn active_env(release: Release, level: i16) -> TestEnv {
    let mut env = TestEnv::new(release, vec![version(level)]);
    env.become_leader(1).unwrap();
    env.commit_all().unwrap();
    env
}

pub(crate) fn activation_error(env: &mut TestEnv) -> ActivationError {
    match env.become_leader(1).unwrap_err() {
        FatalFault::Activation(error) => error,
        other => panic!("{other}"),
    }
}

impl TestEnv {
    /// A controller whose `bootstrap.checkpoint` (the legacy file) contains `records`.
    pub(crate) fn new(release: Release, records: Vec<VersionedRecord>) -> Self {
        Self::with_config(&release.rules(), config(), records)
    }

    pub(crate) fn with_config(
        rules: &Rules,
        config: ControllerConfig,
        records: Vec<VersionedRecord>,
    ) -> Self {
        let bootstrap =
            BootstrapMetadata::at_start(rules, Some(legacy_file(records)), None).unwrap();
        let controller = Controller::new(config, rules.clone(), bootstrap);
        TestEnv {
            controller,
            raft: FakeRaft::new(),
            now: Time::ZERO,
        }
    }

    pub(crate) fn submit(&mut self, request: ControllerRequest) -> RequestId {
        let result = self.controller.handle_request(self.now, request);
        result.expect("only heartbeats are refused before they are queued")
    }

    /// Submits a request and processes the due events, without committing anything.
    pub(crate) fn process(&mut self, request: ControllerRequest) -> RequestId {
        let id = self.submit(request);
        self.run().unwrap();
        id
    }

    pub(crate) fn deliver(&mut self, event: Event) {
        self.controller.handle_listener_event(self.now, event);
    }

    /// Processes the controller's due events, and returns their kinds.
    pub(crate) fn run(&mut self) -> Result<Vec<EventKind>, FatalFault> {
        let mut events = Vec::new();
        while let Some(kind) = self.controller.poll_event(self.now, &mut self.raft)? {
            events.push(kind);
        }
        Ok(events)
    }

    pub(crate) fn commit(&mut self, batch_count: usize) -> Result<(), FatalFault> {
        if let Some(event) = self.raft.commit(batch_count) {
            self.deliver(event);
        }
        self.run().map(|_| ())
    }

    pub(crate) fn commit_all(&mut self) -> Result<(), FatalFault> {
        self.commit(usize::MAX)
    }

    /// Becomes the leader of an epoch: appends the control batch, commits it, reports the leadership and activates.
    pub(crate) fn become_leader(&mut self, epoch: i32) -> Result<(), FatalFault> {
        self.raft.become_leader(epoch);
        self.commit_all()?;
        self.deliver(Event::LeaderChange(self.raft.leader_and_epoch));
        self.run().map(|_| ())
    }

    pub(crate) fn become_follower(&mut self, epoch: i32) -> Result<(), FatalFault> {
        self.raft.leader_and_epoch = LeaderAndEpoch::new(Some(NodeId(2)), epoch);
        self.deliver(Event::LeaderChange(self.raft.leader_and_epoch));
        self.run().map(|_| ())
    }

    pub(crate) fn metadata_level(&self) -> Option<i16> {
        self.controller.metadata_version().map(|version| version.0)
    }

    pub(crate) fn activation_message(&self) -> &str {
        &self
            .controller
            .activations()
            .last()
            .expect("there was an activation")
            .message
    }
}

/// A snapshot (checkpoint file) with these metadata records.
pub(crate) fn checkpoint(id: OffsetAndEpoch, records: &[VersionedRecord]) -> SnapshotReader {
    let mut writer = CheckpointWriter::new(id, 77, KRaftRecords::Absent, 5).unwrap();
    let mut bytes = BytesMut::new();
    let data_batches = if records.is_empty() {
        Vec::new()
    } else {
        writer.append(records, 5).unwrap()
    };
    for batch in data_batches.into_iter().chain(writer.finish(5).unwrap()) {
        bytes.extend_from_slice(batch.bytes());
    }
    let file = Arc::from(snapshot_file_name(id));
    SnapshotReader {
        snapshot_id: id,
        file,
        bytes: Bytes::from(bytes),
    }
}

pub(crate) fn zero_checkpoint(records: &[VersionedRecord]) -> SnapshotReader {
    checkpoint(OffsetAndEpoch::new(0, 0), records)
}
