//! Appends and commits the leader's batches, and implements [`RaftClient`] for [`Replica`].

use determinism::Time;
use listener::{
    AppendError, LeaderAndEpoch, ListenerId, RaftClient, ResignError, UpgradeError, UpgradeMode,
};
use records::metadata::VersionedRecord;
use records::{NodeId, OffsetAndEpoch};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::{
    BatchDrain, EmptyAppend, HighWatermarkPropagation, KRaftVersionUpgrade as UpgradeRule,
};

use super::Replica;
use super::shared::{Cx, Shared};
use crate::RaftFault;
use crate::accumulator::BatchOrigin;
use crate::role::{EpochState, Leader, State};

impl Leader {
    /// Drains the accumulator into the log if a drain is due. Returns the time until the next drain, in ms.
    pub(super) fn maybe_append_batches(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
    ) -> Result<i64, RaftFault> {
        if self.accumulator.needs_drain(cx.now_ms) {
            let epoch = self.epoch();
            for completed in self.accumulator.drain(&mut shared.buffers) {
                let batch = std::slice::from_ref(&completed.batch);
                tracing::debug!(
                    epoch,
                    base_offset = completed.batch.base_offset(),
                    last_offset = completed.batch.last_offset(),
                    "appends a batch as the leader"
                );
                shared
                    .log
                    .append_as_leader(cx.disk, batch, epoch, cx.now_ms)?;
                shared.partition.update_state(&mut shared.log, cx.disk)?;
                shared.buffers.release(completed.buffer);
                shared
                    .uncommitted
                    .insert(completed.batch.next_offset(), i64::MAX, completed);
            }
            let syncs = !mutant!(shared.rules, LeaderDoesNotSync);
            let has_fix = shared.rules.safeguards.sole_voter_syncs_first.is_present();
            if syncs && has_fix && shared.voters().len() == 1 {
                shared.log.flush(cx.disk)?;
            }
            // As in Kafka, the leader updates its own end offset and completes waiting fetches before it flushes.
            self.update_end_offset(shared, cx)?;
            if syncs {
                shared.log.flush(cx.disk)?;
            }
            if shared.rules.raft.batch_drain == BatchDrain::AfterLinger {
                return Ok(0);
            }
        }
        Ok(self.accumulator.time_until_drain_ms(cx.now_ms))
    }

    fn update_end_offset(&mut self, shared: &mut Shared, cx: &mut Cx<'_>) -> Result<(), RaftFault> {
        let end_offset = shared.log.end_offset();
        let position = shared.log.position(end_offset);
        let voters = shared.voters();
        if let Some(high_watermark) = self.update_local_state(end_offset, position, voters)? {
            self.on_high_watermark(shared, cx, high_watermark)?;
        }
        self.complete_fetches_up_to(shared, cx, end_offset)
    }

    /// Completes the voter changes, appends and fetches that waited for the high watermark to advance, and updates the listeners.
    ///
    /// Source: `onUpdateLeaderHighWatermark` in `4.4:raft/…/KafkaRaftClient.java`.
    pub(super) fn on_high_watermark(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        high_watermark: i64,
    ) -> Result<(), RaftFault> {
        let epoch = self.epoch();
        tracing::debug!(epoch, high_watermark, "commits as the leader");
        shared.log.update_high_watermark(high_watermark);
        self.complete_committed_voter_changes(shared, high_watermark);
        while let Some(completed) = shared.uncommitted.pop_reached(high_watermark) {
            let is_buffer_intact = shared.buffers.is_intact(completed.buffer, &completed.batch);
            if completed.origin == BatchOrigin::Listener && is_buffer_intact {
                shared.commit_from_memory(&completed.batch);
            }
        }
        // Newer releases complete waiting fetches as soon as the high watermark advances.
        match shared.rules.raft.high_watermark_news {
            HighWatermarkPropagation::Pushed => {
                self.complete_fetches_up_to(shared, cx, i64::MAX)?;
            }
            HighWatermarkPropagation::WithNextData => {}
        }
        shared.update_listeners_progress(cx, high_watermark)
    }
}

impl RaftClient for Replica {
    fn node_id(&self) -> NodeId {
        self.shared.config.node_id
    }

    fn leader_and_epoch(&self) -> LeaderAndEpoch {
        self.role.leader_and_epoch()
    }

    fn prepare_append(
        &mut self,
        now: Time,
        epoch: i32,
        records: &[VersionedRecord],
    ) -> Result<i64, AppendError> {
        let now_ms = self.shared.config.clock.millis(now);
        let State::Leader(leader) = &mut self.role else {
            return Err(AppendError::NotLeader { epoch });
        };
        if records.is_empty() && self.shared.rules.raft.empty_append == EmptyAppend::Refused {
            return Err(AppendError::NoRecords);
        }
        let is_first_append = leader.accumulator.is_empty();
        let last_offset =
            leader
                .accumulator
                .append(now_ms, epoch, records, &mut self.shared.buffers)?;
        // The raft thread must wake up if a linger time begins or a batch is full.
        if is_first_append || leader.accumulator.needs_drain(now_ms) {
            self.shared.wakeup();
        }
        Ok(last_offset)
    }

    fn prepare_append_at(
        &mut self,
        now: Time,
        epoch: i32,
        base_offset: i64,
        records: &[VersionedRecord],
    ) -> Result<i64, AppendError> {
        if let State::Leader(leader) = &self.role {
            let next = leader.accumulator.next_offset();
            if epoch == self.role.epoch() && next != base_offset {
                return Err(AppendError::UnexpectedBaseOffset {
                    wanted: base_offset,
                    next,
                });
            }
        }
        self.prepare_append(now, epoch, records)
    }

    fn schedule_prepared_append(&mut self, now: Time) -> Result<(), AppendError> {
        let now_ms = self.shared.config.clock.millis(now);
        let State::Leader(leader) = &mut self.role else {
            return Err(AppendError::NotLeader {
                epoch: self.role.epoch(),
            });
        };
        leader.accumulator.allow_drain();
        if leader.accumulator.needs_drain(now_ms) {
            self.shared.wakeup();
        }
        Ok(())
    }

    fn resign(&mut self, epoch: i32) -> Result<(), ResignError> {
        let current = self.role.epoch();
        if epoch < 0 || epoch > current {
            return Err(ResignError::WrongEpoch { epoch, current });
        }
        if epoch < current {
            return Ok(());
        }
        if self.leader() != Some(self.id()) {
            return Err(ResignError::NotLeader { epoch });
        }
        // If the leader has resigned already, there is nothing more to do.
        if let State::Leader(leader) = &mut self.role
            && !mutant!(self.shared.rules, ResignationIgnored)
        {
            leader.request_resign();
            self.shared.wakeup();
        }
        Ok(())
    }

    fn log_end_offset(&self) -> i64 {
        self.shared.log.end_offset()
    }

    fn high_watermark(&self) -> Option<i64> {
        self.role.high_watermark()
    }

    fn latest_snapshot_id(&self) -> Option<OffsetAndEpoch> {
        self.shared.log.latest_snapshot_id()
    }

    fn kraft_version(&self) -> i16 {
        match &self.role {
            State::Leader(leader) => leader.kraft_version_upgrade.requested_version(),
            _ => None,
        }
        .unwrap_or(self.shared.partition.last_kraft_version())
    }

    fn upgrade_kraft_version(
        &mut self,
        now: Time,
        epoch: i32,
        version: i16,
        mode: UpgradeMode,
    ) -> Result<(), UpgradeError> {
        if self.shared.rules.raft.kraft_version_upgrade == UpgradeRule::Absent {
            return Err(UpgradeError::Unsupported);
        }
        let now_ms = self.shared.config.clock.millis(now);
        match &mut self.role {
            State::Leader(leader) if epoch >= leader.epoch() => {
                leader.maybe_append_upgrade(&mut self.shared, now_ms, epoch, version, mode)
            }
            _ => Err(UpgradeError::NotLeader { epoch }),
        }
    }

    fn voter_ids(&self) -> Vec<NodeId> {
        self.shared.voters().voter_ids().collect()
    }

    fn close_reader(&mut self, listener: ListenerId, next_offset: i64) {
        self.shared.close_listener_reader(listener, next_offset);
    }
}
