//! Handles Raft listener events on the controller's thread (`QuorumMetaLogListener` in `4.4:…/QuorumController.java`).

use determinism::Time;
use image::{SnapshotRecords, shared_metadata_records};
use listener::{CommittedBatches, LeaderAndEpoch, RaftClient, SnapshotReader};
use raft_log::batch::Batch;
use raft_log::checkpoint::BOOTSTRAP_SNAPSHOT_ID;
use records::metadata::VersionedRecord;
use releases::{Safeguard, mutant}; // `mutant!` is true if a test has injected that bug.

use super::Controller;
use super::event::ControllerEvent;
use crate::bootstrap::{
    self, BootstrapMetadata, BootstrapSource, Callback, Choice, Handling, ZeroCheckpoint,
};
use crate::fault::{CheckpointError, FatalFault};
use crate::heartbeats::Heartbeats;
use crate::request::RequestError;
use crate::sessions::BrokerIdAndEpoch;

/// Why the controller cannot handle a committed batch.
#[derive(Clone, Debug)]
pub(super) enum CommitError {
    /// The process continues, but an active controller renounces leadership.
    NonFatal(String),
    Fatal(FatalFault),
}

impl Controller {
    pub(super) fn handle_commit(
        &mut self,
        now: Time,
        commit: &CommittedBatches,
        raft: &mut impl RaftClient,
    ) -> Result<(), FatalFault> {
        let outcome = self.commit_through_cache(now, &commit.batches);
        // As in Kafka, the reader of the committed batches is closed even after an error.
        raft.close_reader(self.config.listener, commit.next_offset());
        match outcome {
            Ok(()) => Ok(()),
            Err(CommitError::Fatal(fault)) => Err(fault),
            Err(CommitError::NonFatal(text)) => {
                self.record_non_fatal_fault("handleCommit", text);
                if self.is_active() {
                    self.renounce(raft)
                } else {
                    Ok(())
                }
            }
        }
    }

    pub(super) fn commit_batches(
        &mut self,
        now: Time,
        batches: &[Batch],
    ) -> Result<(), CommitError> {
        let is_active = self.is_active();
        batches
            .iter()
            .try_for_each(|batch| self.commit_batch(now, batch, is_active))
    }

    fn commit_batch(
        &mut self,
        now: Time,
        batch: &Batch,
        is_active: bool,
    ) -> Result<(), CommitError> {
        let records = shared_metadata_records(batch)
            .map_err(|error| CommitError::NonFatal(error.to_string()))?;
        let safeguards = &self.rules.safeguards;
        let is_replay_error_fatal = safeguards.standby_ends_at_bad_record.is_present();
        // Control batches must not advance the offsets, because no in-memory snapshot exists for them (KAFKA-17608).
        if records.is_empty() && safeguards.control_batches_are_skipped.is_present() {
            return Ok(());
        }
        if !is_active {
            for (index, record) in records.iter().enumerate() {
                let offset = batch.base_offset() + index as i64;
                if let Err(reason) = self.replay(now, record, offset)
                    && is_replay_error_fatal
                {
                    return Err(CommitError::Fatal(FatalFault::CommittedRecord {
                        record: record.record.name(),
                        offset,
                        base_offset: batch.base_offset(),
                        reason,
                    }));
                }
            }
        }
        self.offsets
            .handle_commit_batch(batch.last_offset(), batch.leader_epoch())
            .map_err(|error| CommitError::NonFatal(error.to_string()))?;
        if is_active {
            let completed = self
                .deferred
                .complete_up_to(self.offsets.last_stable_offset());
            for (request, response) in completed.into_iter().flatten() {
                self.reply(request, response);
            }
        }
        Ok(())
    }

    pub(super) fn handle_load_snapshot(
        &mut self,
        now: Time,
        reader: &SnapshotReader,
    ) -> Result<(), FatalFault> {
        if reader.snapshot_id == BOOTSTRAP_SNAPSHOT_ID
            && bootstrap::handling(&self.rules.bootstrap, Callback::LoadSnapshot) == Handling::Read
        {
            return self.load_bootstrap(reader);
        }
        self.ensure_standby(reader)?;
        self.load_through_cache(now, reader)
    }

    pub(super) fn replay_snapshot(
        &mut self,
        now: Time,
        reader: &SnapshotReader,
    ) -> Result<(), FatalFault> {
        let snapshot = reader.snapshot_id;
        let to_fault = |reason: CheckpointError| FatalFault::Checkpoint { snapshot, reason };
        self.offsets
            .begin_load_snapshot(snapshot)
            .map_err(|error| to_fault(error.into()))?;
        let mut batches = SnapshotRecords::new(reader, &self.rules.safeguards);
        for batch in batches.by_ref() {
            let (batch, records) =
                batch.map_err(|error| to_fault(CheckpointError::Unreadable(error.to_string())))?;
            for (index, record) in records.iter().enumerate() {
                self.replay(now, record, reader.last_contained_log_offset())
                    .map_err(|reason| FatalFault::SnapshotRecord {
                        record: record.record.name(),
                        snapshot,
                        index: index + 1,
                        count: records.len(),
                        base_offset: batch.base_offset(),
                        reason,
                    })?;
            }
        }
        // Kafka reads the timestamp of the last record from the snapshot header, so a snapshot without one fails.
        if batches.last_contained_log_time_ms().is_none() {
            let reason = "it holds no batch, and so no header".to_owned();
            return Err(to_fault(CheckpointError::Unreadable(reason)));
        }
        self.offsets
            .end_load_snapshot(self.rules.controller.checkpoint_state)
            .map_err(|error| to_fault(error.into()))
    }

    /// Uses the zero checkpoint as the source of bootstrap records. It replays no records and changes no offsets.
    pub(super) fn load_bootstrap(&mut self, reader: &SnapshotReader) -> Result<(), FatalFault> {
        self.ensure_standby(reader)?;
        let to_fault = |reason| FatalFault::Checkpoint {
            snapshot: reader.snapshot_id,
            reason,
        };
        let records = read_all_records(SnapshotRecords::new(reader, &self.rules.safeguards))
            .map_err(|text| to_fault(CheckpointError::Unreadable(text)))?;
        if records.is_empty() || mutant!(self.rules, ZeroCheckpointIgnored) {
            return Ok(());
        }
        let source = self.bootstrap.source();
        let warning = match (
            bootstrap::choose(
                &self.rules.bootstrap,
                source.legacy_file(),
                ZeroCheckpoint::WithMetadata,
            ),
            source,
        ) {
            (
                Choice::LegacyFile
                | Choice::Default
                | Choice::ExitAtActivation
                | Choice::RefuseMissingFile,
                _,
            ) => return Ok(()),
            (Choice::ZeroCheckpointWithWarning, BootstrapSource::LegacyFile(path)) => {
                Some(format!(
                    "both the zero checkpoint and {path} hold bootstrap records; those of the zero \
                 checkpoint are used, although formatting never leaves both"
                ))
            }
            // The last two arise only if a caller of this crate delivers the file where a node would not.
            (
                Choice::ZeroCheckpoint
                | Choice::ZeroCheckpointWithWarning
                | Choice::NothingToWrite
                | Choice::RefuseBothFiles,
                _,
            ) => None,
        };
        self.bootstrap = BootstrapMetadata::from_records(records, BootstrapSource::ZeroCheckpoint)
            .map_err(|error| to_fault(error.into()))?;
        self.warnings.extend(warning);
        Ok(())
    }

    fn ensure_standby(&self, reader: &SnapshotReader) -> Result<(), FatalFault> {
        match self.claim_epoch {
            Some(epoch) => Err(FatalFault::CheckpointWhileActive {
                snapshot: reader.snapshot_id,
                epoch,
            }),
            None => Ok(()),
        }
    }

    pub(super) fn handle_leader_change(
        &mut self,
        now: Time,
        new_leader: LeaderAndEpoch,
        raft: &mut impl RaftClient,
    ) -> Result<(), FatalFault> {
        let is_leader = new_leader.is_leader(self.config.node_id);
        match (self.is_active(), is_leader) {
            (true, true) => {
                self.claim_epoch = Some(new_leader.epoch);
                Ok(())
            }
            (true, false) => self.renounce(raft),
            (false, true) => self.claim(now, new_leader.epoch, raft.log_end_offset()),
            (false, false) => Ok(()),
        }
    }

    /// Claims leadership. With the fix for KAFKA-13966, the activation runs before all queued requests, so none sees uninitialized state.
    fn claim(&mut self, now: Time, epoch: i32, next_write_offset: i64) -> Result<(), FatalFault> {
        tracing::info!(epoch, next_write_offset, "claims leadership");
        self.cache.detach();
        self.claim_epoch = Some(epoch);
        self.offsets
            .activate(next_write_offset)
            .map_err(FatalFault::Claim)?;
        self.init_heartbeats(now);
        // The queue refuses the event only if the node is shutting down. Then the activation is not needed.
        let _ = match self.rules.safeguards.activation_is_first {
            Safeguard::Present => self.queue.prepend(now, ControllerEvent::CompleteActivation),
            Safeguard::Missing => self.queue.append(now, ControllerEvent::CompleteActivation),
        };
        Ok(())
    }

    /// Renounces leadership. Raft resigns, pending requests fail, and the state reverts to the last stable offset.
    pub(super) fn renounce(&mut self, raft: &mut impl RaftClient) -> Result<(), FatalFault> {
        let Some(epoch) = self.claim_epoch else {
            return Err(FatalFault::Renounce(
                "this is not the active controller".to_owned(),
            ));
        };
        if self.rules.safeguards.raft_resigns_too.is_present() {
            raft.resign(epoch)
                .map_err(|error| FatalFault::Renounce(error.to_string()))?;
        }
        tracing::info!(epoch, "renounces leadership");
        self.claim_epoch = None;
        for (request, _) in self.deferred.drain().into_iter().flatten() {
            self.reply(request, Err(RequestError::NotController { active: None }));
        }
        let skips_revert = mutant!(self.rules, RenouncedStateStays);
        let unreverted_state = skips_revert.then(|| self.offsets.state().clone());
        self.offsets
            .deactivate()
            .map_err(|error| FatalFault::Renounce(error.to_string()))?;
        if let Some(state) = unreverted_state {
            *self.offsets.state_mut() = state;
        }
        if mutant!(self.rules, RenounceForgetsBootstrap) {
            let first = self.bootstrap.records().iter().take(1).cloned().collect();
            if let Ok(rest) =
                BootstrapMetadata::from_records(first, self.bootstrap.source().clone())
            {
                self.bootstrap = rest;
            }
        }
        self.heartbeats = None;
        self.cancel_periodic_tasks();
        Ok(())
    }

    fn init_heartbeats(&mut self, now: Time) {
        let mut heartbeats = Heartbeats::new(&self.rules.replication, self.config.session_timeout);
        for (id, _) in self.offsets.state().registration_offsets.in_order() {
            if let Some(registration) = self.image().cluster().broker(*id) {
                let broker = BrokerIdAndEpoch {
                    id: *id,
                    epoch: registration.broker_epoch,
                };
                heartbeats.add_existing(now, broker, registration.fenced);
            }
        }
        self.heartbeats = Some(heartbeats);
    }
}

fn read_all_records(batches: SnapshotRecords) -> Result<Vec<VersionedRecord>, String> {
    let mut records = Vec::new();
    for batch in batches {
        records.extend(batch.map_err(|error| error.to_string())?.1);
    }
    Ok(records)
}
