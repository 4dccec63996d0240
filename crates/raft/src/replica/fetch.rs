//! FETCH: the requests of followers and the responses of the leader.

use bytes::Bytes;
use disk::DiskError;
use raft_log::batch::Batch;
use raft_log::checkpoint::BOOTSTRAP_SNAPSHOT_ID;
use raft_log::log::{LogAppendError, Validity};
use records::digest_text::Text as _;
use records::{NodeId, OffsetAndEpoch, ReplicaKey};
use releases::mutant; // `mutant!` is true if a test has injected that bug.
use releases::raft::{
    FetchLimit, HighWatermarkPropagation, SnapshotAlignment, ZeroCheckpointOffer,
};

use super::Replica;
use super::request_context::RequestContext;
use super::shared::{Cx, Shared, leader_endpoint, leader_id_or_sentinel};
use super::waiting_fetch::WaitingFetch;
use crate::message::{
    DivergingEpoch, Errors, FetchPartitionResponse, FetchRequest, FetchResponse, Response,
};
use crate::request_manager::ResponseOutcome;
use crate::role::{EpochState, Follower, Leader};
use crate::{RaftFault, VoterAbility};

/// Maximum number of bytes that a leader reads, in releases where the request does not set this limit.
const FIXED_MAX_READ_BYTES: u64 = 8 * 1024 * 1024;
const FIRST_VERSION_WITH_ENDPOINTS: i16 = 17;

impl Replica {
    /// Handles FETCH. The result is `None` if the request waits in the purgatory for new records.
    pub(super) fn handle_fetch_request(
        &mut self,
        cx: &mut Cx<'_>,
        context: RequestContext,
        request: FetchRequest,
    ) -> Result<Option<FetchResponse>, RaftFault> {
        if !self.has_valid_cluster_id(request.cluster_id.as_deref()) {
            return Ok(Some(FetchResponse::failed(Errors::INCONSISTENT_CLUSTER_ID)));
        }
        let is_valid = request.max_wait_ms >= 0
            && request.fetch_offset >= 0
            && (0..=request.current_leader_epoch).contains(&request.last_fetched_epoch);
        let rejects_old_version = mutant!(self.shared.rules, OldFetchRefused)
            && super::mutants::fetch_lacks_directory_id(self, context.api_version);
        let leader = if is_valid && !rejects_old_version {
            self.leader_for_epoch(request.current_leader_epoch)
        } else {
            Err(Errors::INVALID_REQUEST)
        };
        match leader {
            Ok((leader, shared)) => leader.handle_fetch(shared, cx, context, request),
            Err(error) => {
                let response = self
                    .shared
                    .empty_fetch_response(&*self.role, &context, error);
                Ok(Some(response))
            }
        }
    }

    pub(super) fn handle_fetch_response(
        &mut self,
        cx: &mut Cx<'_>,
        response: FetchResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        if response.error_code != Errors::NONE {
            return Self::handle_top_level_error(response.error_code);
        }
        let Some(partition) = response.partition else {
            return Ok(ResponseOutcome::Failed);
        };
        let endpoint = response.node_endpoint.as_ref();
        let hint = self
            .shared
            .leader_hint(partition.leader_id, partition.leader_epoch, endpoint);
        let error = partition.error_code;
        if let Some(outcome) = self.maybe_handle_common_response(cx, error, &hint)? {
            return Ok(outcome);
        }
        let (follower, shared) = self.follower_mut()?;
        if error != Errors::NONE {
            return Ok(ResponseOutcome::Failed);
        }
        follower.handle_fetch_response(shared, cx, &partition)
    }
}

impl Leader {
    fn handle_fetch(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        context: RequestContext,
        request: FetchRequest,
    ) -> Result<Option<FetchResponse>, RaftFault> {
        let response = self.try_complete_fetch(shared, cx, &context, &request)?;
        if request.max_wait_ms == 0 || shared.should_respond_now(&request, &response) {
            return Ok(Some(response));
        }
        let deadline_ms = cx.now_ms.saturating_add(i64::from(request.max_wait_ms));
        let threshold = request.fetch_offset;
        let fetch = WaitingFetch {
            context,
            request,
            response,
        };
        shared.waiting_fetches.insert(threshold, deadline_ms, fetch);
        Ok(None)
    }

    /// Builds the fetch response. As in Kafka, a fault becomes `UNKNOWN_SERVER_ERROR`; only `RaftFault::Disk` is propagated.
    fn try_complete_fetch(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        context: &RequestContext,
        request: &FetchRequest,
    ) -> Result<FetchResponse, RaftFault> {
        match self.build_fetch_response(shared, cx, context, request) {
            Ok(response) => Ok(response),
            Err(fault @ RaftFault::Disk(_)) => Err(fault),
            Err(_) => Ok(shared.empty_fetch_response(self, context, Errors::UNKNOWN_SERVER_ERROR)),
        }
    }

    fn build_fetch_response(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        context: &RequestContext,
        request: &FetchRequest,
    ) -> Result<FetchResponse, RaftFault> {
        if let Err(error) = self.check_request(shared, request.current_leader_epoch) {
            return Ok(shared.empty_fetch_response(self, context, error));
        }
        let latest_snapshot = shared
            .log
            .latest_snapshot_id()
            .filter(|id| shared.is_snapshot_fetchable(*id));
        let prefers_snapshot = shared.rules.safeguards.snapshot_for_empty_log.is_present();
        let validity = match latest_snapshot {
            // An empty replica catches up faster from a snapshot.
            Some(id) if request.fetch_offset == 0 && prefers_snapshot => Validity::Snapshot(id),
            _ => {
                let (offset, epoch) = (request.fetch_offset, request.last_fetched_epoch);
                shared.log.validate_offset_and_epoch(offset, epoch)?
            }
        };
        let mut response = shared.empty_fetch_response(self, context, Errors::NONE);
        let (mut records, mut partial_batch) = (Vec::new(), Bytes::new());
        if validity == Validity::Valid {
            match shared.log.check_readable(cx.disk, request.fetch_offset) {
                Ok(()) => {}
                Err(crash @ DiskError::Crash) => return Err(crash.into()),
                // Kafka catches the exception. The leader keeps running until its next append fails (`tryCompleteFetchRequest`).
                Err(_) => {
                    let error = Errors::UNKNOWN_SERVER_ERROR;
                    return Ok(shared.empty_fetch_response(self, context, error));
                }
            }
            let max_bytes = shared.max_bytes_to_read(request)?;
            (records, partial_batch) = shared.log.read_bytes(request.fetch_offset, max_bytes)?;
            let key = ReplicaKey::new(NodeId(request.replica_id), request.replica_directory_id);
            let end_offset = match (shared.rules.raft.snapshot_alignment, records.first()) {
                // Some releases round a fetch offset inside a batch down to the base offset of that batch.
                (SnapshotAlignment::BatchBoundary, Some(batch)) => batch.base_offset(),
                _ => request.fetch_offset,
            };
            let position = shared.log.position(request.fetch_offset);
            let new_high_watermark =
                self.update_replica_state(key, cx.now_ms, end_offset, position)?;
            if let Some(high_watermark) = new_high_watermark {
                self.on_high_watermark(shared, cx, high_watermark)?;
            }
        }
        let high_watermark = self.high_watermark().unwrap_or(-1);
        if let Some(partition) = &mut response.partition {
            partition.high_watermark = high_watermark;
            match validity {
                Validity::Valid => (partition.records, partition.cut) = (records, partial_batch),
                Validity::Diverging(end) => {
                    let (epoch, end_offset) = (end.epoch, end.offset);
                    partition.diverging_epoch = Some(DivergingEpoch { epoch, end_offset });
                }
                Validity::Snapshot(id) => partition.snapshot_id = Some(id),
            }
        }
        Ok(response)
    }

    /// Completes the waiting fetches whose offset the log now reaches.
    pub(super) fn complete_fetches_up_to(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        end_offset: i64,
    ) -> Result<(), RaftFault> {
        while let Some(fetch) = shared.waiting_fetches.pop_reached(end_offset) {
            let response = self.try_complete_fetch(shared, cx, &fetch.context, &fetch.request)?;
            shared.send_response(fetch.context.token, Response::Fetch(response));
        }
        Ok(())
    }
}

impl Shared {
    /// Whether other replicas can fetch this snapshot. Only some releases serve the bootstrap snapshot (the "zero checkpoint").
    pub(super) fn is_snapshot_fetchable(&self, id: OffsetAndEpoch) -> bool {
        id != BOOTSTRAP_SNAPSHOT_ID
            || self.rules.raft.zero_checkpoint_offer == ZeroCheckpointOffer::Offered
    }

    fn should_respond_now(&self, request: &FetchRequest, response: &FetchResponse) -> bool {
        let Some(partition) = &response.partition else {
            return true;
        };
        let has_newer_high_watermark = match self.rules.raft.high_watermark_news {
            HighWatermarkPropagation::Pushed => request.high_watermark < partition.high_watermark,
            HighWatermarkPropagation::WithNextData => false,
        };
        partition.error_code != Errors::NONE
            || !partition.records.is_empty()
            || partition.diverging_epoch.is_some()
            || partition.snapshot_id.is_some()
            || has_newer_high_watermark
    }

    fn max_bytes_to_read(&self, request: &FetchRequest) -> Result<u64, RaftFault> {
        match (
            self.rules.raft.fetch_limit,
            u64::try_from(request.max_bytes),
        ) {
            (FetchLimit::EightMebibytes, _) => Ok(FIXED_MAX_READ_BYTES),
            (FetchLimit::Configured, Ok(max_bytes)) => Ok(max_bytes),
            // At the end of the log there is nothing to read (`4.4:storage/…/log/LocalLog.java`).
            (FetchLimit::Configured, Err(_)) if request.fetch_offset == self.log.end_offset() => {
                Ok(0)
            }
            (FetchLimit::Configured, Err(_)) => Err(RaftFault::illegal(format!(
                "a fetch of at most {} bytes",
                request.max_bytes
            ))),
        }
    }

    fn empty_fetch_response(
        &self,
        state: &dyn EpochState,
        context: &RequestContext,
        error_code: Errors,
    ) -> FetchResponse {
        let partition = FetchPartitionResponse {
            error_code,
            high_watermark: -1,
            log_start_offset: self.log.start_offset(),
            diverging_epoch: None,
            leader_id: leader_id_or_sentinel(state),
            leader_epoch: state.epoch(),
            snapshot_id: None,
            records: Vec::new(),
            cut: Bytes::new(), // No trailing partial batch.
        };
        FetchResponse {
            error_code: Errors::NONE,
            partition: Some(partition),
            node_endpoint: leader_endpoint(state, context, FIRST_VERSION_WITH_ENDPOINTS),
        }
    }

    pub(super) fn fail_waiting_fetches(&mut self, state: &dyn EpochState, error: Errors) {
        while let Some(fetch) = self.waiting_fetches.pop_first() {
            let response = self.empty_fetch_response(state, &fetch.context, error);
            self.send_response(fetch.context.token, Response::Fetch(response));
        }
    }

    /// Completes the timed-out fetches with the responses that were built when they arrived.
    pub(super) fn expire_fetches(&mut self, now_ms: i64) {
        while let Some(fetch) = self.waiting_fetches.pop_expired(now_ms) {
            self.send_response(fetch.context.token, Response::Fetch(fetch.response));
        }
    }
}

impl Follower {
    fn handle_fetch_response(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        partition: &FetchPartitionResponse,
    ) -> Result<ResponseOutcome, RaftFault> {
        let skips_truncation = mutant!(shared.rules, DivergingLogStays);
        if let Some(diverging) = partition
            .diverging_epoch
            .filter(|end| end.epoch >= 0 && !skips_truncation)
        {
            self.truncate_to_diverging(shared, cx, diverging)?;
            if mutant!(shared.rules, CommitAfterTruncation) {
                self.on_high_watermark(shared, cx, partition.high_watermark)?;
            }
        } else if let Some(id) = partition.snapshot_id {
            if id.epoch < 0 || id.offset < 0 {
                return Ok(ResponseOutcome::Failed);
            }
            self.begin_fetching_snapshot(shared, cx, id)?;
        } else {
            self.append(shared, cx, &partition.records)?;
            self.on_high_watermark(shared, cx, partition.high_watermark)?;
        }
        self.on_leader_response(cx.now_ms);
        Ok(ResponseOutcome::Handled)
    }

    /// Truncates the local log to the end of the diverging epoch. Fails if the leader asks to remove committed records.
    ///
    /// Source: `truncateToEndOffset` in `4.4:raft/…/RaftLog.java`.
    fn truncate_to_diverging(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        diverging: DivergingEpoch,
    ) -> Result<(), RaftFault> {
        if Some(diverging.end_offset) < self.high_watermark {
            return Err(RaftFault::illegal(format!(
                "the leader asks for truncation to {}, below the high watermark {}",
                diverging.end_offset,
                self.high_watermark.to_text()
            )));
        }
        let offset = if diverging.epoch == 0 {
            diverging.end_offset.min(shared.log.end_offset())
        } else {
            let local_end = shared.log.end_offset_for_epoch(diverging.epoch)?;
            if local_end.epoch == diverging.epoch {
                local_end.offset.min(diverging.end_offset)
            } else {
                local_end.offset
            }
        };
        shared.log.truncate_to(cx.disk, offset, cx.now_ms)?;
        tracing::info!(
            epoch = diverging.epoch,
            end_offset = offset,
            "truncates its log"
        );
        let rule = shared.rules.raft.voters_after_truncation;
        if mutant!(shared.rules, TruncatedUpgradeStays) {
            shared.partition.truncate_only_voters(offset, rule);
        } else {
            shared.partition.truncate_new_entries(offset, rule);
        }
        Ok(())
    }

    fn begin_fetching_snapshot(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        id: OffsetAndEpoch,
    ) -> Result<(), RaftFault> {
        tracing::info!(epoch = id.epoch, offset = id.offset, "fetches a snapshot");
        let part_number = shared.next_part_number();
        let writer = shared.log.create_new_snapshot(cx.disk, id, part_number)?;
        if let Some(previous) = std::mem::replace(&mut self.fetching_snapshot, writer) {
            previous.abandon(cx.disk)?;
        }
        Ok(())
    }

    fn append(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        batches: &[Batch],
    ) -> Result<(), RaftFault> {
        if batches.is_empty() {
            return Ok(());
        }
        let epoch = self.epoch;
        match shared
            .log
            .append_as_follower(cx.disk, batches, epoch, cx.now_ms)
        {
            Ok(()) => {
                let end_offset = shared.log.end_offset();
                tracing::debug!(epoch, end_offset, "appends fetched batches");
            }
            // Nothing was appended, because all batches have a later epoch than this follower. Kafka fetches them again.
            Err(LogAppendError::Empty) => {}
            Err(error) => return Err(error.into()),
        }
        let safeguards = &shared.rules.safeguards;
        let observer_syncs = shared.config.voter_ability == VoterAbility::CanBecomeVoter
            && safeguards.observer_controller_syncs.is_present();
        let skips_sync = mutant!(shared.rules, FollowerDoesNotSync);
        if (shared.is_voter() || observer_syncs) && !skips_sync {
            // The next fetch acknowledges these batches to the leader, so they must be synced before it.
            shared.log.flush(cx.disk)?;
        }
        shared.partition.update_state(&mut shared.log, cx.disk)
    }

    pub(super) fn on_high_watermark(
        &mut self,
        shared: &mut Shared,
        cx: &mut Cx<'_>,
        high_watermark: i64,
    ) -> Result<(), RaftFault> {
        if high_watermark < 0 {
            return Ok(());
        }
        let mut offset = high_watermark.min(shared.log.end_offset());
        if mutant!(shared.rules, FollowerCommitsAll) {
            offset = shared.log.end_offset();
        }
        if self.update_high_watermark(offset)? {
            let epoch = self.epoch;
            tracing::debug!(epoch, high_watermark = offset, "hears what is committed");
            shared.log.update_high_watermark(offset);
            shared.update_listeners_progress(cx, offset)?;
        }
        Ok(())
    }
}
